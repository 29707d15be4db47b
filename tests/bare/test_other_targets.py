# SPDX-License-Identifier: Apache-2.0
"""The other targets for users work on a Debian that has nothing but make and git. Each gets a
machine of its own, or the packages of one would hide what another has not declared."""
import re

import pytest

from kit.host import release_version
from kit.machines.bare import RELEASES, BareDebian

pytestmark = [pytest.mark.full, pytest.mark.timeout(3600)]


@pytest.fixture(name="machine", params=RELEASES)
def bare_machine(request):
    with BareDebian(request.param) as machine:
        yield machine


def test_quick(machine):
    done = machine.run("make quick")
    assert done.returncode == 0
    assert re.search(r"^\d{4,} passed, 0 failed, \d+ skipped\n\Z", done.stdout, re.MULTILINE)


def test_install(machine):
    assert machine.run("make install").returncode == 0
    for name in ("api", "engine", "hostmonitor", "instancemonitor", "introspectiveinstancemonitor",
                 "manage", "processmonitor", "processmonitor-root", "status"):
        assert machine.run(f"masakari-{name} --version").stdout.strip().endswith(release_version())
    for sample in ("masakari/masakari.conf", "masakarimonitors/masakarimonitors.conf"):
        assert (machine.root / f"etc/{sample}.sample").exists()
    assert (machine.root / "usr/local/share/masakari-c/alerts/mail").stat().st_mode & 0o111

    staged = machine.run("make install DESTDIR=staged PREFIX=/opt/m SYSCONFDIR=/etc/opt")
    assert staged.returncode == 0
    assert (machine.source / "staged/opt/m/bin/masakari-engine").exists()
    assert (machine.source / "staged/etc/opt/masakari/masakari.conf.sample").exists()


def test_docs_site(machine):
    assert machine.run("make docs-site").returncode == 0
    site = machine.source / "build/site"
    assert "masakari-c" in (site / "index.html").read_text(encoding="utf-8")
    assert "fencing" in (site / "searchindex.js").read_text(encoding="utf-8")
