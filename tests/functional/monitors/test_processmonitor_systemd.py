# SPDX-License-Identifier: Apache-2.0
"""The process monitor beside a real systemd, which restarts and stops services as well."""
import os
import shutil
import time

import pytest

from kit.host import wait_until
from kit.machines.systemd import Systemd
from kit.product.monitoring import Monitoring
from kit.services import program

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
CHECK_S = 8  # so long systemd may take to restart a service itself


class Service:
    """"victim.service", whose starts are counted, and a monitor for it; both are units."""

    def __init__(self, host, systemd, it):
        self.systemd = systemd
        self.it = it
        self.starts = host.dir / "starts"
        self.restarts = host.dir / "restarts"
        self.victim = host.dir / "victim"
        shutil.copy("/usr/bin/sleep", self.victim)
        restart = host.dir / "restart"
        restart.write_text(f"#!/bin/sh\necho x >>{self.restarts}\nsystemctl restart victim\n")
        restart.chmod(0o755)
        process_list = host.dir / "process_list.yaml"
        process_list.write_text(f"- process_name: {self.victim}\n  restart_command: {restart}\n"
                                "  start_command: systemctl start victim\n")
        it.options["process"] = {"process_list_path": process_list, "check_interval": CHECK_S}

    def begin(self, restart):
        """Starts the monitor, which starts the service."""
        self.systemd.unit("victim.service", "[Unit]\nDefaultDependencies=no\n[Service]\n"
                                            f"ExecStartPre=/bin/sh -c 'echo x >>{self.starts}'\n"
                                            f"ExecStart={self.victim} 1000\nRestart={restart}\n")
        self.systemd.unit("monitor.service", f"""
[Unit]
DefaultDependencies=no
[Service]
Type=notify
ExecStart={program("masakari-processmonitor")} --config-file {self.it.services.config_file(True)}
StandardError=append:{self.it.dir}/log/masakari-processmonitor.log
""")
        self.systemd.ctl("start", "monitor")
        self.wait_watched(1)

    def wait_watched(self, count):
        """Until its process was found so many times."""
        self.it.wait_log(f"{self.victim} is process", count=count)

    def count(self, path):
        """How often it was started, or restarted by the monitor."""
        return path.read_text().count("x") if path.exists() else 0


@pytest.fixture(name="service")
def fixture_service(host):
    with Systemd(host) as systemd, Monitoring(host, "masakari-processmonitor") as it:
        it.start_api()
        service = Service(host, systemd, it)
        yield service
        systemd.ctl("stop", "monitor")


def test_a_service_that_failed_is_restarted_at_once(service):
    service.begin(restart="no")
    killed = time.monotonic()
    service.systemd.ctl("kill", "--signal=KILL", "victim")
    wait_until(lambda: service.count(service.restarts), 60, "the restart")
    service.wait_watched(2)
    assert service.count(service.starts) == 2
    assert time.monotonic() > killed


def test_what_systemd_restarts_itself_is_left_to_it(service):
    service.begin(restart="always")
    service.systemd.ctl("kill", "--signal=KILL", "victim")
    service.wait_watched(2)
    assert service.count(service.starts) == 2 and service.count(service.restarts) == 0


def test_an_operator_restarts_it(service):
    service.begin(restart="no")
    service.systemd.ctl("restart", "victim")
    service.wait_watched(2)
    assert service.count(service.starts) == 2 and service.count(service.restarts) == 0


def test_one_that_was_stopped_is_started_again_a_moment_later(service):
    """As by the Python monitor, which takes as long to notice."""
    service.begin(restart="no")
    stopped = time.monotonic()
    service.systemd.ctl("stop", "victim")
    service.wait_watched(2)
    assert time.monotonic() - stopped >= CHECK_S
    assert service.count(service.restarts) == 1
