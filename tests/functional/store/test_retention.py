# SPDX-License-Identifier: Apache-2.0
"""The engines delete the history that is older than [DEFAULT] history_retention."""
import contextlib
import os
import pathlib
import re
import sqlite3
import subprocess

import pytest

from fakes.nova import ModelNova
from kit.host import wait_until
from kit.product.recovery_site import site_with
from kit.services import Services, program

STARTED = {"event": "STARTED", "process_name": "sshd"}


def test_two_engines_delete_what_is_old_but_not_of_a_host_that_is_down():
    with ModelNova() as nova, site_with(nova) as site:
        guest = nova.boot("cmp1")
        first = site.engine()
        down = site.report()
        old = site.post("PROCESS", "cmp2", STARTED)
        young = site.post("PROCESS", "cmp2", {**STARTED, "process_name": "cron"})
        for uuid in (down, old, young):
            site.end(uuid)
        first.stop()
        with contextlib.closing(sqlite3.connect(site.services.dir / "masakari.sqlite",
                                                timeout=60)) as database, database:
            for uuid, days in ((down, 91), (old, 91), (young, 89)):
                database.execute("UPDATE notifications SET updated_at = datetime('now', ?)"
                                 " WHERE notification_uuid = ?", (f"-{days} days", uuid))
        site.services.options["DEFAULT"]["history_retention"] = 90
        engines = [site.engine(), site.engine()]
        wait_until(lambda: any("history_retention): notifications: 1"
                               in engine.log.read_text(encoding="utf-8") for engine in engines),
                   60, "the purge")
        assert {one["notification_uuid"] for one in site.rest.notifications()} == {down, young}
        assert site.states(down) == {guest: "succeeded"}


def bytes_written_by_purge(n_notifications):
    """The older half is due, and the UUIDs are random."""
    with Services() as services:
        services.db_sync()
        with contextlib.closing(sqlite3.connect(services.dir / "masakari.sqlite")) as db, db:
            db.execute("PRAGMA cache_size = -100000")
            db.execute(
                "WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n LIMIT :n)"
                " INSERT INTO notifications (notification_uuid, type, payload, status, deleted,"
                " source_host_uuid, generated_time, updated_at) SELECT hex(randomblob(18)), 'VM',"
                " '{}', 'finished', 0, '', '2020-01-01',"
                " CASE WHEN 2 * i < :n THEN '2020-01-01' ELSE '2999-01-01' END FROM n",
                {"n": n_notifications})
        with subprocess.Popen([program("masakari-manage"), "--config-file", services.config_file(),
                               "db", "purge"], stderr=subprocess.PIPE, text=True) as purge:
            assert f" {n_notifications // 2} rows removed" in purge.stderr.read()
            os.waitid(os.P_PID, purge.pid, os.WEXITED | os.WNOWAIT)
            counters = pathlib.Path(f"/proc/{purge.pid}/io").read_text("ascii")
        return int(re.search(r"wchar: (\d+)", counters)[1])


@pytest.mark.plain_build
def test_a_purge_of_ten_times_the_history_writes_at_most_twelve_times_as_much():
    """Most of its CPU time goes into writing pages."""
    assert bytes_written_by_purge(200_000) <= 12 * bytes_written_by_purge(20_000)
