# SPDX-License-Identifier: Apache-2.0
"""masakari-api with more monitors than connections, and beside a slow Keystone or Nova."""
import concurrent.futures
import contextlib
import http.client
import json
import resource
import select
import socket
import threading

import pytest

from fakes.keystone import ModelKeystone, ask, services_of
from fakes.nova import ModelNova
from kit.host import wait_until
from kit.product.recovery_site import Reports, Site
from kit.services import NOAUTH_HEADERS, Services

PATIENCE = 60


@contextlib.contextmanager
def api_with(**wsgi):
    with Services() as services:
        services.options["DEFAULT"]["debug"] = "false"
        services.options["wsgi"] = wsgi
        services.db_sync()
        yield services, services.api()


def request(connection, method, path, body=None):
    """As libcurl does it: a kept connection that the server has closed is opened again."""
    if connection.sock is not None:
        closed = select.poll()
        closed.register(connection.sock, select.POLLIN)
        if closed.poll(0):
            connection.close()
    connection.request(method, path, body and json.dumps(body),
                       {**NOAUTH_HEADERS, "Content-Type": "application/json"})
    response = connection.getresponse()
    response.read()
    return response.status


@pytest.mark.parametrize("n_monitors, wsgi", [
    pytest.param(100, {"default_pool_size": 10}, marks=pytest.mark.threads),
    pytest.param(5000, {}, marks=[pytest.mark.full, pytest.mark.plain_build])])
def test_idle_monitors_make_room_for_others(n_monitors, wsgi):
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    with api_with(**wsgi) as (services, api), contextlib.ExitStack() as stack:
        services.rest.segment_with_host("h1")
        monitors = [stack.enter_context(contextlib.closing(http.client.HTTPConnection(
            "127.0.0.1", services.port, timeout=PATIENCE))) for _ in range(n_monitors)]
        for monitor in monitors:
            assert request(monitor, "GET", "/v1") == 200
        assert services.rest.call("GET", "//healthcheck")[0] == 200
        for number, monitor in enumerate(monitors):
            assert request(monitor, "POST", "/v1/notifications", {"notification": {
                "type": "PROCESS", "hostname": "h1",
                "generated_time": f"{3000 + number}-01-01T00:00",
                "payload": {"event": "STOPPED", "process_name": f"p{number}"}}}) == 202
        assert "refused" not in api.log.read_text("utf-8")


def test_busy_connections_stay_and_a_refusal_is_logged():
    with api_with(default_pool_size=3, request_timeout=600) as (services, api):
        busy = [socket.create_connection(("127.0.0.1", services.port), PATIENCE) for _ in range(3)]
        for connection in busy:
            connection.sendall(b"POST /v1/segments HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n"
                               b"Expect: 100-continue\r\n\r\n")
            assert b" 100 " in connection.recv(4096)
        with pytest.raises(ConnectionError):
            services.rest.call("GET", "//healthcheck")
        api.wait_log("refused 1 connections because all 3 open ones were busy; if this goes on,"
                     " raise [wsgi] default_pool_size")
        for connection in busy:
            with connection:
                connection.sendall(b"{}")
                assert b"HTTP/1.1 400 " in connection.recv(4096)


def test_connections_that_never_send_a_request_make_room():
    def is_healthy():
        with contextlib.suppress(ConnectionError):
            return services.rest.call("GET", "//healthcheck")[0] == 200
        return False

    with api_with(default_pool_size=3, request_timeout=600) as (services, _), \
            contextlib.ExitStack() as stack:
        for _ in range(3):
            stack.enter_context(socket.create_connection(("127.0.0.1", services.port)))
        wait_until(is_healthy, PATIENCE, "a silent connection to be replaced", 0.2)


class SlowKeystone(ModelKeystone):
    """Validates tokens named slow... only once `go` is set."""

    def __init__(self):
        super().__init__()
        self.go = threading.Event()
        self.slow = []

    def answer(self, method, path, headers, body):
        token = headers.get("X-Subject-Token", "")
        if token.startswith("slow"):
            self.slow.append(token)
            self.go.wait()
        return super().answer(method, path, headers, body)


@pytest.mark.threads
def test_a_slow_keystone_delays_only_those_who_need_it():
    tokens = [f"slow{number}" for number in range(20)]
    with SlowKeystone() as keystone, services_of(keystone) as services, \
            concurrent.futures.ThreadPoolExecutor(2 * len(tokens)) as clients:
        def status(token):
            return ask(services, "/v1/segments", {"X-Auth-Token": token})[0]

        services.options["DEFAULT"]["masakari_api_workers"] = 4
        services.options["keystone_authtoken"].update(token_cache_time=3600,
                                                      http_connect_timeout=600)
        services.api()
        for token in ("cached", *tokens):
            keystone.knows(token)
        assert status("cached") == 200
        try:
            waiting = [clients.submit(status, token) for token in tokens * 2]
            wait_until(lambda: len(keystone.slow) >= 16, PATIENCE, "Keystone to be queried")
            assert ask(services, "/healthcheck", {})[0] == 200
            assert status("cached") == 200
            assert len(keystone.slow) == 16  # Keystone is not flooded
        finally:
            keystone.go.set()
        assert {each.result() for each in waiting} == {200}
        assert sorted(keystone.slow) == sorted(tokens)


def test_a_slow_nova_does_not_delay_notifications():
    with ModelNova() as nova, Site(nova, masakari_api_workers=1) as site, \
            concurrent.futures.ThreadPoolExecutor(4) as clients:
        segment = site.segment_of("auto", "cmp1")
        queries = nova.calls["services"]
        nova.fault("services", "hang", times=4)
        adding = [clients.submit(site.rest.call, "POST", f"/segments/{segment}/hosts", {"host": {
            "name": "cmp2", "type": "KVM", "control_attributes": "none"}}) for _ in range(4)]
        wait_until(lambda: nova.calls["services"] == queries + 4, PATIENCE, "Nova to be queried")
        Reports(site.rest).report("cmp1")
        assert nova.calls["services"] == queries + 4 and not any(each.done() for each in adding)
        site.services.started[0].kill()
