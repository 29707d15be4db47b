# SPDX-License-Identifier: Apache-2.0
"""The engines delete the history that is older than [DEFAULT] history_retention."""
import contextlib
import sqlite3

from fakes.nova import ModelNova
from kit.host import wait_until
from kit.product.recovery_site import site_with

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
