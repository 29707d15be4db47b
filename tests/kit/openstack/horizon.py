# SPDX-License-Identifier: Apache-2.0
"""Horizon with its plugins, Debian's packages under uwsgi, and a user in front of it.

    with Horizon(keystone) as horizon:
        horizon.log_in("admin", "pw")
        page = horizon.open("/project/")                     # an element of lxml.html
        horizon.submit("/project/…/create", name="vm1")      # fills in the form of a page

A form is sent as a browser sends it, with what the page has for the fields that are not named.
"""
import http.cookiejar
import pathlib
import secrets
import shutil
import urllib.error
import urllib.parse
import urllib.request

import lxml.html

from kit import host as kit_host
from kit.daemon import Daemon, answers_http, uwsgi
from kit.host import KitError, tail
from kit.services import free_port

# Those of the package, but without style sheets, which take long to make.
SETTINGS = """\
from openstack_dashboard.settings import *

SECRET_KEY = {secret!r}
ALLOWED_HOSTS = ["127.0.0.1"]
OPENSTACK_KEYSTONE_URL = {keystone!r}
COMPRESS_ENABLED = COMPRESS_OFFLINE = False
COMPRESS_PRECOMPILERS = ()
"""

WSGI = """\
import django.core.wsgi
application = django.core.wsgi.get_wsgi_application()
"""


class Horizon(Daemon):
    """One Horizon, in a directory that is removed at the end."""

    def __init__(self, keystone):
        self.dir = pathlib.Path(kit_host.short_directory("horizon"))
        self.port = free_port()
        self._keystone = keystone
        self._browser = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar()))
        super().__init__(
            "horizon", uwsgi(self.port, self.dir / "wsgi.py"), self.dir,
            lambda: answers_http(self.port, "/auth/login/"),
            {"PYTHONPATH": str(self.dir), "DJANGO_SETTINGS_MODULE": "horizon_settings"})

    def __enter__(self):
        (self.dir / "wsgi.py").write_text(WSGI, encoding="utf-8")
        (self.dir / "horizon_settings.py").write_text(
            SETTINGS.format(secret=secrets.token_hex(), keystone=self._keystone.url),
            encoding="utf-8")
        try:
            return self.start()
        except BaseException:
            self.__exit__()
            raise

    def __exit__(self, *_):
        self.kill()
        shutil.rmtree(self.dir, ignore_errors=True)

    def open(self, path, data=None, headers=None):
        """A page, or what follows when `data` is sent to it. It must not tell of an error."""
        request = urllib.request.Request(
            urllib.parse.urljoin(f"http://127.0.0.1:{self.port}", path), data, headers or {})
        try:
            with self._browser.open(request, timeout=120) as answer:
                page = lxml.html.fromstring(answer.read(), base_url=answer.url)
        except urllib.error.HTTPError as error:
            raise KitError(f"{request.full_url}: {error}; Horizon's log ends:\n"
                           f"{tail(self.log, 40)}") from error
        errors = [" ".join(alert.text_content().split())
                  for alert in page.xpath("//*[contains(@class, 'alert-danger')]"
                                          "[not(ancestor::noscript)]")]
        if errors:
            raise KitError(f"{answer.url} says {errors}; Horizon's log ends:\n{tail(self.log, 40)}")
        return page

    def submit(self, path, button=None, **fields):
        """Fills in the form of a page that has these fields, and sends it with the button
        (name, value). The page that follows."""
        # As Horizon's JavaScript asks for a dialog. Plugins are not tested without it.
        page = self.open(path, headers={"X-Requested-With": "XMLHttpRequest"})
        form = next(form for form in page.forms if set(fields) <= set(form.fields.keys()))
        for name, value in fields.items():
            form.fields[name] = value
        sent = form.form_values() + ([button] if button else [])
        return self.open(urllib.parse.urljoin(page.base_url, form.action or ""),
                         urllib.parse.urlencode(sent).encode())

    def log_in(self, user, password):
        """From now on the pages are this user's."""
        self.submit("/auth/login/", username=user, password=password)
