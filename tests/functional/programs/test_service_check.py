# SPDX-License-Identifier: Apache-2.0
"""--check finds what would stop the start of a program, also while that program is running."""
import subprocess

import pytest

from kit.host import Host
from kit.services import Services, program

PROGRAMS = ["masakari-api", "masakari-engine"]
MONITORS = [f"masakari-{kind}monitor"
            for kind in ("host", "instance", "introspectiveinstance", "process")]


def run(services, name, *arguments):
    return subprocess.run(
        [program(name), "--config-file", services.config_file(name in MONITORS), *arguments],
        capture_output=True, text=True, timeout=60, check=False)


def check(services, name):
    return run(services, name, "--check")


def assert_refused_alike(services, name, said):
    """--check and a real start end with the same status, for the same reason."""
    checked, started = check(services, name), run(services, name)
    assert checked.returncode == started.returncode not in (0, 64), checked.stderr + started.stderr
    assert said in checked.stderr and said in started.stderr
    assert checked.stdout == ""


def test_what_is_in_use_can_be_used():
    """The ports and files of those that run are taken."""
    with Services() as services:
        services.db_sync()
        services.api()
        services.engine()
        for name in PROGRAMS:
            done = check(services, name)
            assert (done.returncode, done.stdout) == (0, ""), done.stderr
        assert services.rest.get("/segments") == {"segments": []}


@pytest.mark.parametrize("name, group, option, value, said", [
    ("masakari-api", "DEFAULT", "osapi_max_limit", "many", "osapi_max_limit"),
    ("masakari-api", "DEFAULT", "use_ssl", "true", "[wsgi] ssl_cert_file"),
    ("masakari-api", "database", "connection", "db2://x", "[database] connection"),
    ("masakari-api", "DEFAULT", "masakari_api_listen", "192.0.2.1", "cannot listen on 192.0.2.1"),
    ("masakari-api", "DEFAULT", "syslog_log_facility", "LOG_X", "must be a facility"),
    ("masakari-engine", "database", "connection", "db2://x", "[database] connection"),
    ("masakari-engine", "DEFAULT", "transport_url", "carrier://pigeon", "transport_url"),
    ("masakari-engine", "fencing", "devices_file", "/nowhere/devices", "/nowhere/devices"),
    ("masakari-engine", "DEFAULT", "logging_default_format_string", "%(x)s", "format_string"),
])
def test_what_keeps_it_from_starting_is_said(name, group, option, value, said):
    with Services() as services:
        services.db_sync()
        services.options.setdefault(group, {})[option] = value
        assert_refused_alike(services, name, said)


@pytest.mark.parametrize("name", PROGRAMS)
def test_a_database_without_tables_is_found(name):
    with Services() as services:
        assert_refused_alike(services, name, "masakari-manage db sync")


@pytest.mark.parametrize("name", [*PROGRAMS, *MONITORS])
def test_a_metrics_address_of_another_host_is_found(name):
    with Services() as services:
        services.db_sync()
        services.options["metrics"] = services.monitor_options["metrics"] = {
            "listen_address": "192.0.2.1", f"{name.removeprefix('masakari-')}_port": 9999}
        assert_refused_alike(services, name, "[metrics] listen_address")


def test_a_port_of_another_program_is_found():
    """In a host of its own, because a masakari-api anywhere on the machine may own the port."""
    with Host("h1") as host, Services(host.dir, host=host) as services:
        services.db_sync()
        services.options["metrics"] = {"engine_port": services.port}
        services.engine()
        done = host.run([program("masakari-api"), "--config-file", services.config_file(),
                         "--check"], check=False)
        assert done.returncode == 75 and "Address already in use" in done.stderr
