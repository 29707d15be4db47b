# SPDX-License-Identifier: Apache-2.0
"""A pytest plugin that writes each result to a file as soon as it is known, as a line of JSON.

pytest itself prints the reason of a failure, and writes its JUnit file, only after the last case.
"""
import json
import pathlib
from typing import Any


class ResultWriter:
    """Writes one result for each case, and one for each file that cannot be collected."""

    def __init__(self, path: pathlib.Path) -> None:
        self._path = path
        self._written: set[str] = set()
        self._passed: set[str] = set()

    def _write(self, report: Any) -> None:
        if report.nodeid in self._written:
            return
        self._written.add(report.nodeid)
        # The reason of a skip is (file, line, text).
        reason = report.longrepr[2] if isinstance(report.longrepr, tuple) else report.longreprtext
        result = {"name": report.nodeid, "outcome": report.outcome, "reason": reason,
                  "stdout": report.capstdout if report.failed else ""}
        with open(self._path, "a", encoding="utf-8") as results:
            results.write(json.dumps(result) + "\n")

    def pytest_runtest_logreport(self, report: Any) -> None:
        """A case has passed only after its teardown, where fixtures check for sanitizer reports."""
        if not report.passed or (report.when == "teardown" and report.nodeid in self._passed):
            self._write(report)
        elif report.when == "call":
            self._passed.add(report.nodeid)

    def pytest_collectreport(self, report: Any) -> None:
        """A file that cannot be imported is a failure."""
        if not report.passed:
            self._write(report)


def pytest_addoption(parser: Any) -> None:
    """Adds --results."""
    parser.addoption("--results", type=pathlib.Path, help="the file to append results to")


def pytest_configure(config: Any) -> None:
    """The workers of pytest-xdist send their reports to the main process, which writes them."""
    if not hasattr(config, "workerinput"):
        config.pluginmanager.register(ResultWriter(config.getoption("results")))
