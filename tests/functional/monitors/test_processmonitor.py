# SPDX-License-Identifier: Apache-2.0
"""The process monitor with real processes: what it restarts, when, and what it reports."""
import contextlib
import os
import pathlib
import shutil
import signal
import stat
import subprocess
import time

import pytest

from kit.host import kill_and_wait, wait_until
from kit.product.monitoring import Monitoring
from kit.services import Rest, free_port, program

KEYS = ("start_command", "pre_start_command", "post_start_command", "restart_command",
        "pre_restart_command", "post_restart_command")


class Place:
    """A monitor, its list, and programs for the list: each notes when it was run."""

    def __init__(self, it):
        self.it = it
        self.dir = it.dir
        self.list = it.dir / "process_list.yaml"
        self.name = f"victim{os.getpid()}-{time.monotonic_ns()}"  # one that no other test looks for
        self.victim = self.dir / "bin" / self.name
        self.victim.parent.mkdir()
        shutil.copy("/usr/bin/sleep", self.victim)
        it.options["process"] = {"process_list_path": self.list, "check_interval": 1,
                                 "restart_interval": 3, "restart_retries": 1}

    def script(self, name, does="true"):
        """A command that notes when it was run, then does something. Returns its path."""
        path = self.dir / "bin" / name
        path.write_text(f"#!/bin/sh\ndate +%s.%N >>{self.dir}/{name}.ran\n{does}\n")
        path.chmod(0o755)
        return path

    def starter(self, name, seconds=1000):
        """A command that starts the process as a daemon."""
        return self.script(name, f"exec setsid -f {self.victim} {seconds} >/dev/null 2>&1")

    def runs(self, name):
        """When a command was run."""
        path = self.dir / f"{name}.ran"
        return [float(line) for line in path.read_text().split()] if path.exists() else []

    def write_list(self, *entries):
        """One entry for each dictionary, whose process is the victim by default."""
        text = ""
        for entry in entries:
            text += f"-\n    process_name: {entry.get('process_name', self.victim)}\n"
            text += "".join(f"    {key}: {entry.get(key, '')}\n" for key in KEYS)
            text += f"    run_as_root: {entry.get('run_as_root', False)}\n"
        self.replace_list(text.encode())

    def replace_list(self, content):
        """In one step: what is half written would be read."""
        new = self.list.with_suffix(".new")
        new.write_bytes(content)
        os.replace(new, self.list)

    def pid(self):
        """The process of the victim, or None."""
        for cmdline in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
            try:
                if cmdline.read_bytes().startswith(bytes(self.victim) + b"\0"):
                    return int(cmdline.parent.name)
            except OSError:
                continue
        return None

    def kill(self):
        """Kills it; returns its number and the time."""
        pid = wait_until(self.pid, 60, "the victim to run")
        now = time.time()
        os.kill(pid, signal.SIGKILL)
        return pid, now


@pytest.fixture(name="place")
def fixture_place():
    with Monitoring(name="masakari-processmonitor") as monitoring:
        monitoring.start_api()
        place = Place(monitoring)
        yield place
        monitoring.stop_cleanly()
        while (pid := place.pid()) is not None:
            kill_and_wait(pid)


@pytest.mark.parametrize("title", ["{name}: {path} -D [listener]", "master of {path} (2 workers)"])
def test_a_daemon_that_rewrites_its_command_line_is_not_restarted(place, title):
    """As sshd: its unit runs `sshd -t` first, which the monitor may take for the program."""
    place.write_list({"restart_command": place.starter("restart")})
    title = title.format(name=place.name, path=place.victim)
    with contextlib.ExitStack() as stack:
        check = stack.enter_context(subprocess.Popen([place.victim, "1000"]))
        stack.callback(check.kill)
        place.it.start_monitor()
        place.it.wait_log(f"is process {check.pid}")
        daemon = stack.enter_context(subprocess.Popen([title, "1000"], executable=place.victim))
        stack.callback(daemon.kill)
        check.kill()
        place.it.wait_log(f"is process {daemon.pid}")
        assert place.runs("restart") == []


def test_a_process_that_never_started_has_its_metric(place):
    port = free_port()
    place.it.options["metrics"] = {"processmonitor_port": port}
    place.write_list({"restart_command": place.script("restart")})
    place.it.start_monitor()
    page = Rest(port, prefix="").call("GET", "/metrics")[2].decode()
    assert f'masakari_monitor_process_up{{process="{place.name}"}} 0' in page


def test_a_process_that_dies_is_restarted_at_once(place):
    place.write_list({"start_command": place.starter("start"),
                      "restart_command": place.starter("restart"),
                      "pre_restart_command": place.script("before"),
                      "post_restart_command": place.script("after")})
    place.it.start_monitor()
    place.it.wait_log(f"{place.victim} is process")
    pid, killed = place.kill()
    wait_until(lambda: place.pid() not in (None, pid), 60, "the new process")
    place.it.wait_log(f"{place.victim} is process", count=2)
    assert killed < place.runs("before")[0] <= place.runs("restart")[0] <= place.runs("after")[0]
    assert [len(place.runs(name)) for name in ("start", "before", "restart", "after")] == [1] * 4
    assert place.it.events() == []


def test_one_that_stays_dead_is_reported_once_and_its_return_too(place):
    place.write_list({"start_command": place.starter("start"),
                      "restart_command": place.script("restart", "echo no such unit; exit 5")})
    place.it.start_monitor()
    place.it.wait_log(f"{place.victim} is process")
    place.kill()
    notification = place.it.wait_posts(1)[0]["body"]["notification"]
    assert notification.pop("generated_time")
    assert notification == {"type": "PROCESS", "hostname": "h1",
                            "payload": {"event": "STOPPED", "process_name": place.name}}
    assert len(place.runs("restart")) == 2  # the first, and one retry
    place.it.wait_log("it ended with status 5: no such unit")
    place.it.wait_idle(2.5)  # some checks later
    assert len(place.runs("restart")) == 2 and place.it.events() == ["STOPPED"]
    os.spawnl(os.P_WAIT, place.dir / "bin" / "start", "start")
    place.it.wait_posts(2)
    assert place.it.events() == ["STOPPED", "STARTED"]


def stays_dead(place, mode):
    """The process dies and cannot be restarted; the API has answered its notification."""
    place.it.mode(mode)
    place.write_list({"start_command": place.starter("start"),
                      "restart_command": place.script("restart", "exit 1")})
    place.it.start_monitor()
    place.it.wait_log(f"{place.victim} is process")
    place.kill()
    place.it.wait_posts(1)


def test_a_duplicate_is_not_reported_again(place):
    stays_dead(place, "409")
    wait_until(lambda: not place.it.spooled(), 60, "the end of the report")
    assert place.it.events() == ["STOPPED"]


def test_what_is_still_dead_after_a_maintenance_is_reported(place):
    stays_dead(place, "maintenance 202")
    refused, accepted = place.it.wait_posts(2)
    assert (accepted["status"], accepted["body"]) == ("202", refused["body"])


@pytest.mark.full
def test_what_runs_again_after_a_maintenance_is_not_reported_as_dead(place):
    stays_dead(place, "maintenance 202")
    os.spawnl(os.P_WAIT, place.dir / "bin" / "start", "start")
    wait_until(lambda: len(place.it.posts()) > 1 and not place.it.spooled(), 60, "the reports")
    assert place.it.events() == ["STOPPED", "STARTED"]


def test_a_crash_loop_ends(place):
    """Each restart succeeds, and the process dies a moment later."""
    place.write_list({"start_command": place.starter("start"),
                      "restart_command": place.starter("restart", 0.3)})
    place.it.start_monitor()
    place.it.wait_log(f"{place.victim} is process")
    place.kill()
    place.it.wait_posts(1)
    assert len(place.runs("restart")) == 2
    assert place.it.events() == ["STOPPED"]


def test_what_was_never_there_is_said_and_no_death(place):
    place.write_list({"start_command": place.script("start"),
                      "restart_command": place.script("restart")})
    place.it.start_monitor()
    place.it.wait_log("there is no such process yet")
    place.it.wait_idle(2.5)
    assert place.it.log().count("there is no such process yet") == 1
    assert place.runs("restart") == [] and place.it.events() == []
    os.spawnl(os.P_WAIT, place.starter("later"), "later")  # from now on it is watched
    place.it.wait_log(f"{place.victim} is process")
    place.kill()
    wait_until(lambda: place.runs("restart"), 60, "the restart")


@contextlib.contextmanager
def shell(script, *arguments):
    """A shell that waits for a line, and then does what the script says."""
    with subprocess.Popen(["sh", "-c", f"read line; {script}", *arguments],
                          stdin=subprocess.PIPE) as process:
        try:
            yield process
        finally:
            process.kill()


def test_a_process_that_is_found_before_its_exec(place):
    """Another one that only has its name in the command line is not taken for it later."""
    place.write_list({"restart_command": place.script("restart")})
    with shell(f"exec {place.victim} 1000") as victim:
        place.it.start_monitor()
        place.it.wait_log(f"{place.victim} is process {victim.pid}")
        victim.stdin.write(b"\n")
        victim.stdin.flush()
        place.it.wait_log(f"process {victim.pid} runs the program by now")
        with shell("true", place.victim):
            victim.kill()
            wait_until(lambda: place.runs("restart"), 60, "the restart")


def test_a_process_that_is_found_after_another_with_its_name(place):
    """Such as an editor of its configuration."""
    place.write_list({"restart_command": place.script("restart")})
    with shell("true", place.victim) as other:
        place.it.start_monitor()
        place.it.wait_log(f"{place.victim} is process {other.pid}")
        os.spawnl(os.P_WAIT, place.starter("start"), "start")
        pid = wait_until(place.pid, 60, "the program")
        place.it.wait_log(f"{place.victim} is process {pid}")
        place.kill()
        wait_until(lambda: place.runs("restart"), 60, "the restart")


@pytest.mark.threads
def test_a_command_that_hangs_delays_no_other(place):
    other = place.dir / "bin" / f"other-{place.name}"  # in whose command line the victim's is not
    shutil.copy("/usr/bin/sleep", other)
    place.it.options["process"]["command_timeout"] = 10
    place.write_list({"start_command": place.starter("start"),
                      "restart_command": place.script("hang", "exec sleep 1000")},
                     {"process_name": other, "restart_command": place.script("restart"),
                      "start_command": place.script(
                          "start2", f"exec setsid -f {other} 1000 >/dev/null 2>&1")})
    place.it.start_monitor()
    place.it.wait_log(f"{other} is process")
    place.kill()
    wait_until(lambda: place.runs("hang"), 60, "the command that hangs")
    os.kill(int(place.it.log().rpartition(f"{other} is process ")[2].split()[0]), signal.SIGKILL)
    wait_until(lambda: place.runs("restart"), 60, "the other command")
    place.it.wait_log("it had not ended after 10 s, and was killed")


def test_the_list_is_read_again(place):
    place.replace_list(b"[]\n")
    place.it.start_monitor()
    os.spawnl(os.P_WAIT, place.starter("start"), "start")
    place.replace_list(b"- process_name: x\n\trestart_command: y\n")
    place.it.wait_log("process_list.yaml:2: this is no YAML")
    place.write_list({"restart_command": place.starter("restart")})
    place.it.wait_log(f"{place.victim} is process")
    place.kill()
    wait_until(lambda: place.runs("restart"), 60, "the restart")


@pytest.mark.parametrize("spoil, message", [
    (lambda text: text.encode("utf-16"), "process_list.yaml is in UTF-16; save it as UTF-8"),
    (lambda text: text.replace("restart_", "restat_").encode(),
     ":6: 'restat_command' is not a valid key"),
    (lambda text: text[:text.index("restart_") + 4].encode(), ":7: this is no YAML"),
], ids=["another encoding", "a wrong key", "cut short"])
def test_a_list_that_is_spoilt_stops_no_monitoring(place, spoil, message):
    """What was in the list before is watched until the new one can be read."""
    place.write_list({"start_command": place.starter("start"),
                      "restart_command": place.starter("restart")})
    place.it.start_monitor()
    place.it.wait_log(f"{place.victim} is process")
    place.replace_list(spoil(place.list.read_text()))
    place.it.wait_log(message)
    place.kill()
    wait_until(lambda: place.runs("restart"), 60, "the restart")
    assert place.it.log().count(message) == 1


def test_check_prints_which_process_is_meant(place):
    other = place.dir / "bin" / f"other-{place.name}"
    place.write_list({"start_command": place.starter("start"), "restart_command": "/bin/true"},
                     {"process_name": other, "start_command": place.script("start2"),
                      "restart_command": "/bin/true"})
    os.spawnl(os.P_WAIT, place.dir / "bin" / "start", "start")
    pid = wait_until(place.pid, 60, "the victim to run")
    done = subprocess.run([program("masakari-processmonitor"), "--config-file",
                           place.it.services.config_file(monitor=True), "--check"],
                          capture_output=True, text=True, timeout=60, check=False)
    assert f"{place.victim} is process {pid}" in done.stdout
    assert f"{other} does not run. At its start the monitor runs '{place.dir}" in done.stdout
    assert place.runs("start2") == [] and not place.it.state.exists()


@pytest.mark.full
def test_a_command_that_talks_without_end(place):
    """It is ended, and the log has a little of what it said."""
    place.it.options["process"]["command_timeout"] = 5
    place.write_list({"start_command": place.starter("start"),
                      "restart_command": place.script("restart", "exec yes loud")})
    place.it.start_monitor()
    place.it.wait_log(f"{place.victim} is process")
    place.kill()
    place.it.wait_posts(1)
    assert place.it.events() == ["STOPPED"]
    place.it.wait_log("loud")
    assert place.it.log().count("loud") < 1000


def test_an_api_that_is_away_gets_no_old_news(place):
    """A process that runs again when the API is back is not reported as stopped."""
    place.it.mode("503")
    place.write_list({"start_command": place.starter("start"),
                      "restart_command": place.script("restart", "exit 1")})
    place.it.start_monitor()
    place.it.wait_log(f"{place.victim} is process")
    place.kill()
    place.it.wait_posts(1)
    os.spawnl(os.P_WAIT, place.dir / "bin" / "start", "start")
    place.it.wait_log("is process", count=2)
    posted = len(place.it.posts())
    place.it.mode("202")
    wait_until(lambda: not place.it.spooled(), 60, "the spool to be empty")
    assert "STOPPED" not in place.it.events()[posted + 1:]


@pytest.mark.parametrize("is_back", [False, True])
def test_a_report_that_waits_for_the_api_when_the_monitor_is_restarted(place, is_back):
    """It is delivered, unless the process runs again."""
    place.it.mode("503")
    place.write_list({"start_command": place.starter("start"),
                      "restart_command": place.script("restart", "exit 1")})
    place.it.start_monitor()
    place.it.wait_log(f"{place.victim} is process")
    place.kill()
    wait_until(place.it.spooled, 60, "the report on disk")
    saved = place.it.state / "processes"
    # A monitor that is killed before it has saved this reports the process once more.
    wait_until(lambda: saved.exists() and "\nreported " in saved.read_text(), 60, "the saved state")
    place.it.monitor.kill()
    if not is_back:
        place.script("start", "exit 1")
    place.it.restart_api("202")
    place.it.start_monitor()
    wait_until(lambda: not place.it.spooled(), 60, "the end of the report")
    assert [post["body"]["notification"]["payload"]["event"] for post in place.it.posts()
            if post["status"] == "202"].count("STOPPED") == (0 if is_back else 1)


def test_a_process_that_dies_while_the_monitor_is_away(place):
    """It is no process that was never there: it is restarted, and reported once, over all runs of
    the monitor."""
    place.write_list({"start_command": place.starter("start"),
                      "restart_command": place.script("restart", "exit 1")})
    place.it.start_monitor()
    place.it.wait_log(f"{place.victim} is process")
    place.it.stop_cleanly()
    place.kill()
    place.script("start", "exit 1")
    place.it.start_monitor()
    place.it.wait_posts(1)
    assert len(place.runs("restart")) == 2
    place.it.stop_cleanly()
    place.starter("start")
    place.it.start_monitor()
    place.it.wait_posts(2)
    assert place.it.events() == ["STOPPED", "STARTED"]


@pytest.mark.parametrize("text, message", [
    (None, "process_list.yaml: No such file or directory"),
    ("a: b\n", "process_list.yaml:1: this has to be a list"),
    ("- process_name: a\n  restart: b\n", "process_list.yaml:2: 'restart' is not a valid key"),
])
def test_a_list_that_cannot_be_used_is_an_error_at_the_start(place, text, message):
    if text is not None:
        place.list.write_text(text)
    place.it.monitor = place.it.services.start("masakari-processmonitor", monitor=True, ready=False)
    assert place.it.monitor.popen.wait(timeout=60) != 0
    assert message in place.it.log()


def test_commands_of_root_need_a_list_that_is_roots_own(place):
    if os.geteuid() != 0:
        pytest.skip("needs root")
    place.write_list({"start_command": place.starter("start"), "run_as_root": True,
                      "restart_command": place.script("restart")})
    place.list.chmod(place.list.stat().st_mode | stat.S_IWOTH)
    place.it.start_monitor()
    place.it.wait_log("can be changed by others than root")
    assert place.runs("start") == []
