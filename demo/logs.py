# SPDX-License-Identifier: Apache-2.0
"""Searches the programs' logs from the start of an act."""
import dataclasses
import datetime
import pathlib
import re

STAMP = re.compile(r"(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3})(\+0000)?")


@dataclasses.dataclass(frozen=True)
class Line:
    """A matching line: its time in seconds since the epoch, and its log file."""
    at: float
    match: re.Match
    log: pathlib.Path


def _moment(line):
    """Our programs write local time, virsh writes UTC and says so."""
    stamp = STAMP.match(line)
    parsed = datetime.datetime.strptime(stamp[1], "%Y-%m-%d %H:%M:%S.%f")
    return (parsed.replace(tzinfo=datetime.timezone.utc) if stamp[2] else parsed).timestamp()


class Logs:
    """The logs of some hosts from now on. A search is a (program, pattern); the name of the
    program may contain a *."""

    def __init__(self, *hosts):
        self._directories = [host.dir / "log" for host in hosts]
        self._begin = {path: path.stat().st_size for directory in self._directories
                       for path in directory.glob("*.log")}

    def lines(self, source):
        """All such lines, the oldest first."""
        program, pattern = source
        found = []
        for path in (path for each in self._directories for path in each.glob(f"{program}.log")):
            with open(path, encoding="utf-8", errors="replace") as log:
                log.seek(self._begin.get(path, 0))
                matches = [(line, pattern.search(line)) for line in log if STAMP.match(line)]
            found += [Line(_moment(line), match, path) for line, match in matches if match]
        return sorted(found, key=lambda line: line.at)

    def first(self, source):
        """The first such line, or None."""
        return next(iter(self.lines(source)), None)
