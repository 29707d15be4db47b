# SPDX-License-Identifier: Apache-2.0
"""Makes the incident of a site on SQLite older, and fills the time since with crashes."""
import contextlib
import json
import re
import sqlite3
import time
import uuid
from typing import Any, Iterable, Iterator

from kit.services import Services

DAY_S = 86400
COLUMNS = "happened_at, kind, notification_uuid, host_uuid, instance_uuid, details"
MICROSECONDS = re.compile(r"(?<![\w-])\d{16}(?![\w-])")
MEMORY_TIMES = ("start", "sent", "need_sent", "end", "window", "series")

Row = tuple[Any, ...]


def _earlier(event: Row, by_s: float) -> Row:
    by_us = int(by_s * 10**6)
    return (event[0] - by_us, *event[1:-1],
            MICROSECONDS.sub(lambda found: str(int(found[0]) - by_us), event[-1]))


def _copies(crash: list[Row], instance: str, ages_s: Iterable[float]) -> Iterator[Row]:
    for age_s in ages_s:
        other, notification = str(uuid.uuid4()), str(uuid.uuid4())
        for at_us, kind, receipt, host, subject, details in crash:
            yield _earlier((at_us, kind, receipt and notification, host, subject and other,
                            details.replace(instance, other)), age_s)


class OldIncident:
    """Takes the events as they are now. `crashed` is an instance that has been restarted; the
    further crashes are copies of that one. No engine may run during these calls."""

    def __init__(self, services: Services, crashed: str) -> None:
        self._path, self._crashed = services.dir / "masakari.sqlite", crashed
        with contextlib.closing(sqlite3.connect(self._path)) as db:
            self.events = db.execute(
                f"SELECT {COLUMNS} FROM masakari_c_events ORDER BY id").fetchall()
            self._memories = db.execute("SELECT incidents FROM masakari_c_announced").fetchone()[0]
        receipts = {event[2] for event in self.events if event[4] == crashed} - {""}
        self.crash = [event for event in self.events if event[4] == crashed or event[2] in receipts]

    def age(self, age_s: int, crash_ages_s: Iterable[float], lead_s: int = 0) -> None:
        """Moves all events and messages back, and adds a crash of each age. `lead_s` says how much
        earlier than before the first of those makes the incident begin."""
        events = [*(_earlier(event, age_s) for event in self.events),
                  *_copies(self.crash, self._crashed, crash_ages_s)]
        memories = [{**one, **{key: one[key] - age_s for key in MEMORY_TIMES if one[key]},
                     "start": one["start"] - age_s - lead_s}
                    for one in json.loads(self._memories)]
        with contextlib.closing(sqlite3.connect(self._path, timeout=60)) as db, db:
            db.execute("DELETE FROM masakari_c_events")
            db.executemany(f"INSERT INTO masakari_c_events ({COLUMNS}) VALUES (?, ?, ?, ?, ?, ?)",
                           sorted(events, key=lambda event: event[0]))
            db.execute("UPDATE masakari_c_announced SET incidents = ?, since = ?",
                       (json.dumps(memories), int(time.time() - age_s - DAY_S) * 10**6))
