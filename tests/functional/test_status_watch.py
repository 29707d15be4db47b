# SPDX-License-Identifier: Apache-2.0
"""masakari-status watch, into a pipe and on a terminal."""
import contextlib
import fcntl
import os
import pathlib
import re
import signal
import sqlite3
import struct
import subprocess
import termios

import pytest

from fakes.nova import ModelNova
from kit.host import wait_until
from kit.recovery_site import site_with
from kit.services import program

pytestmark = pytest.mark.one_thread


class Watcher:
    """The command, and what it has written."""

    def __init__(self, services, out=subprocess.PIPE, **kwargs):
        self.popen = subprocess.Popen(
            [program("masakari-status"), "--config-file", services.config_file(), "watch",
             "--interval", "0.2"], stdout=out, stderr=subprocess.PIPE, **kwargs)
        self.fd = self.popen.stdout.fileno() if out == subprocess.PIPE else None
        self.text = ""
        wait_until(self._reads, 60, "it to open the database")

    def _reads(self):
        files = pathlib.Path(f"/proc/{self.popen.pid}/fd").iterdir()
        return any(os.path.realpath(file).endswith(".sqlite") for file in files)

    def read(self):
        """All that was written up to now."""
        os.set_blocking(self.fd, False)
        with contextlib.suppress(BlockingIOError, OSError):
            while data := os.read(self.fd, 65536):
                self.text += data.decode()
        return self.text

    def wait(self, words):
        """Waits until it has written these."""
        wait_until(lambda: words in self.read(), 60, f"{words!r} in {self.text!r}", 0.1)

    def interrupt(self):
        """Ctrl-C: it ends, with nothing to complain."""
        self.popen.send_signal(signal.SIGINT)
        assert self.popen.wait(60) == 0
        assert self.popen.stderr.read() == b""
        self.popen.stderr.close()


def test_each_change_is_a_line():
    with ModelNova(evacuation_s=1.0) as nova, site_with(nova) as site:
        guests = [nova.boot("cmp1", f"vm{number}\x1b[31m") for number in range(3)]
        engine = site.engine()
        old = site.report("cmp2", nova.boot("cmp2"))
        site.end(old)
        assert engine.stop() == 0
        watcher = Watcher(site.services)
        try:
            report = site.report()
            watcher.wait(f"{report} new")
            site.engine()
            site.end(report)
            watcher.wait(f"{report} finished")
        finally:
            watcher.interrupt()
    lines = watcher.text.splitlines()
    assert old not in watcher.text, "what was over before is no news"
    assert len(lines) == len(set(lines)) and "\x1b" not in watcher.text
    for line in lines:
        assert re.match(rf"\d{{4}}-\d\d-\d\dT\d\d:\d\d:\d\d[+-]\d\d:\d\d {report} \S", line), line
    assert "Host cmp1 failed (event STOPPED" in lines[0]
    assert sum(" is back on host cmp" in line for line in lines) == len(guests)
    assert sum("Evacuation process completed!" in line for line in lines) == 1


def test_no_line_is_lost_when_many_begin_and_end_between_two_looks():
    with ModelNova() as nova, site_with(nova) as site:
        def ended(kind, count):
            return [site.end(site.post("PROCESS", "cmp2", {
                "event": "STARTED", "process_name": f"{kind}{number}"}))["notification_uuid"]
                for number in range(count)]

        engine = site.engine()
        old = ended("old", 25)
        assert engine.stop() == 0
        watcher = Watcher(site.services)
        try:
            watcher.wait(f"{site.report('cmp2', nova.boot('cmp2'))} new")
            with contextlib.closing(sqlite3.connect(site.services.dir / "masakari.sqlite")) as db:
                columns = "created_at, deleted, generated_time, type, payload, source_host_uuid"
                new = [f"new-{number}" for number in range(65)]
                db.executemany(
                    f"INSERT INTO notifications (notification_uuid, status, {columns}) SELECT ?,"
                    f" 'finished', {columns} FROM notifications WHERE id = 1", zip(new))
                db.commit()
            watcher.wait(f"{new[-1]} finished")
        finally:
            watcher.interrupt()
    assert re.findall(r" (new-\d+) finished", watcher.text) == new
    assert not any(uuid in watcher.text for uuid in old)


def test_a_terminal_shows_the_progress():
    master, slave = os.openpty()
    fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", 12, 60, 0, 0))
    with ModelNova(evacuation_s=3.0) as nova, site_with(nova) as site:
        for number in range(20):
            nova.boot("cmp1", f"vm{number}")
        watcher = Watcher(site.services, slave)
        watcher.fd = master
        os.close(slave)
        try:
            watcher.wait("No failure was reported yet.")
            site.engine()
            report = site.report()
            watcher.wait("of 20 instances back")
            watcher.wait(": evacuating for ")
            site.end(report)
            watcher.wait("finished")
        finally:
            watcher.interrupt()
        text = watcher.read()
    os.close(master)
    assert text.startswith("\x1b[2J") and text.rstrip().endswith("\x1b[?25h")
    for frame in text.split("\x1b[H")[1:]:
        shown = re.sub(r"\x1b\[[0-9?]*[A-Za-z]", "", frame).split("\r\n")
        assert len(shown) <= 12 and max(map(len, shown)) <= 60, frame


def test_it_goes_on_when_the_database_is_back_and_ends_with_its_reader():
    with ModelNova() as nova, site_with(nova) as site:
        watcher = Watcher(site.services)
        watcher.wait(site.report())
        database = site.services.dir / "masakari.sqlite"
        away = database.with_suffix(".away")
        database.rename(away)
        watcher.wait("masakari.sqlite")
        away.rename(database)
        watcher.wait(f"{site.report('cmp2')} Host cmp2 failed")
        watcher.popen.stdout.close()
        site.post("PROCESS", "cmp2", {"event": "STOPPED", "process_name": "nova-compute"})
        assert watcher.popen.wait(60) == 0
        assert watcher.popen.stderr.read() == b""
        watcher.popen.stderr.close()
