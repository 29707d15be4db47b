# SPDX-License-Identifier: Apache-2.0
"""Commands with run_as_root: a monitor that is not root, and the helper that systemd starts."""
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import time

import pytest

from kit.host import environment, start, wait_until
from kit.product.monitoring import Monitoring
from kit.services import program

NOBODY = ("/usr/bin/setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--")

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")


class Helper:
    """The helper behind its socket, as masakari-processmonitor-root.socket has it."""

    def __init__(self):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="msk-root-", dir="/tmp"))
        self.dir.chmod(0o755)
        self.list = self.dir / "process_list.yaml"
        self.socket = self.dir / "root.sock"
        self.process = None

    def command(self, name, does):
        """A program for the list."""
        path = self.dir / name
        path.write_text(f"#!/bin/sh\n{does}\n")
        path.chmod(0o755)
        return path

    def serve(self):
        """Starts it."""
        self.process = start("root-helper", [
            "/usr/bin/systemd-socket-activate", "--accept", "--inetd", "--listen", self.socket,
            program("masakari-processmonitor-root"), self.list], self.dir / "helper.log")
        # The file exists a moment before the socket accepts connections.
        wait_until(lambda: "Listening on" in (self.dir / "helper.log").read_text(), 60,
                   "the socket")
        self.socket.chmod(0o666)

    def ask(self, request):
        """The answer to a request."""
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(60)
            connection.connect(str(self.socket))
            connection.sendall(request.encode() + b"\n")
            return connection.makefile().read().strip()


@pytest.fixture(name="helper")
def fixture_helper():
    helper = Helper()
    yield helper
    if helper.process is not None:
        helper.process.kill()
    shutil.rmtree(helper.dir)


def test_only_what_stands_in_the_list_is_run(helper):
    helper.list.write_text(f"""
- process_name: /usr/sbin/one --with blanks
  restart_command: {helper.command("ok", "id -u >$0.ran")}
  start_command: {helper.command("fails", "echo first; echo why >&2; exit 3")}
  run_as_root: True
- process_name: two
  restart_command: {helper.command("not", "true >$0.ran")}
""")
    helper.serve()
    assert helper.ask("restart_command /usr/sbin/one --with blanks") == "ok"
    assert (helper.dir / "ok.ran").read_text() == "0\n"
    assert helper.ask("start_command /usr/sbin/one --with blanks").endswith(
        "it ended with status 3: first why")
    for request in ("restart_command two", "post_start_command /usr/sbin/one --with blanks",
                    "process_name two", "restart_command", "", "/bin/sh -c true"):
        assert helper.ask(request).endswith("has no such command with run_as_root"), request
    assert not (helper.dir / "not.ran").exists()
    helper.list.chmod(0o666)
    assert "can be changed by others than root" in helper.ask("restart_command two")


def test_a_command_ends_with_its_monitor(helper):
    command = helper.command("long", "echo $$ >$0.pid; exec sleep 1000")
    helper.list.write_text(f"- process_name: a\n  restart_command: {command}\n"
                           "  run_as_root: True\n")
    helper.serve()
    pid_file = helper.dir / "long.pid"
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(str(helper.socket))
        connection.sendall(b"restart_command a\n")
        wait_until(lambda: pid_file.exists() and pid_file.read_text(), 60, "the command")
    pid = int(pid_file.read_text())
    wait_until(lambda: not pathlib.Path(f"/proc/{pid}").exists(), 60, "its end")


def test_a_monitor_without_rights_restarts_as_root(helper):
    name = f"root-victim-{time.monotonic_ns()}"
    victim = helper.dir / name
    shutil.copy("/usr/bin/sleep", victim)
    starter = helper.command("starter", f"id -u >>$0.ran; exec setsid -f {victim} 1000 >/dev/null")
    helper.list.write_text(f"- process_name: {victim}\n  start_command: {starter}\n"
                           f"  restart_command: {starter}\n  run_as_root: True\n")
    with Monitoring(name="masakari-processmonitor") as it:
        it.options["process"] = {"process_list_path": helper.list, "root_socket": helper.socket}
        config = it.services.config_file(monitor=True)
        for path in (it.dir, it.dir / "monitor-state"):
            os.chown(path, 65534, 65534)
        log = it.dir / "log" / "masakari-processmonitor.log"
        monitor = start("masakari-processmonitor", [*NOBODY, program("masakari-processmonitor"),
                                                    "--config-file", config], log, environment())
        it.services.started.append(monitor)
        it.wait_log("run_as_root needs the helper at")  # it is not there yet, and is named
        helper.serve()
        subprocess.run([starter], check=True)
        it.wait_log(f"{victim} is process")
        os.kill(int(it.log().rpartition("is process ")[2].split()[0]), 9)
        it.wait_log(f"{victim} is process", count=2)
        assert (helper.dir / "starter.ran").read_text() == "0\n0\n"
        assert monitor.stop() == 0
        os.kill(int(it.log().rpartition("is process ")[2].split()[0]), 9)
