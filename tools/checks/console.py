# SPDX-License-Identifier: Apache-2.0
"""What the runner prints. Stages run in threads, and their lines must not mix."""
import shutil
import sys
import threading
import time
from collections.abc import Callable

TERMINAL = sys.stdout.isatty()
ERASE_LINE = "\r\033[K" if TERMINAL else ""
PROGRESS_INTERVAL_S = 1 if TERMINAL else 30


class Console:
    """Standard output, with a progress line that is rewritten in place on a terminal."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._running: dict[str, Callable[[], str]] = {}
        self._progress_shown = time.monotonic()

    def say(self, *lines: str) -> None:
        """Prints lines that stay together."""
        with self._lock:
            print(ERASE_LINE + "\n".join(lines), flush=True)

    def add_running(self, name: str, describe: Callable[[], str]) -> None:
        """Adds a stage to the progress line."""
        with self._lock:
            self._running[name] = describe

    def remove_running(self, name: str) -> None:
        """Removes a stage from the progress line."""
        with self._lock:
            del self._running[name]

    def show_progress(self) -> None:
        """Prints the progress line, unless that was done a moment ago."""
        with self._lock:
            if time.monotonic() - self._progress_shown < PROGRESS_INTERVAL_S:
                return
            self._progress_shown = time.monotonic()
            text = "running: " + ", ".join(describe() for describe in self._running.values())
            if TERMINAL:
                width = shutil.get_terminal_size().columns - 1
                print(ERASE_LINE + text[:width], end="", flush=True)
            else:
                print(text, flush=True)
