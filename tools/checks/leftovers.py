# SPDX-License-Identifier: Apache-2.0
"""Ends the processes that a stage leaves behind.

Tests start daemons in sessions of their own, which a signal to the stage's process group misses.
They inherit a variable that names the stage's run, and are found by it.
"""
import contextlib
import os
import pathlib
import signal
import time

VARIABLE = "MSK_STAGE_RUN"
LIMIT_S = 10


def find(mark: str) -> list[int]:
    """The living processes whose environment has the mark."""
    wanted = f"{VARIABLE}={mark}".encode()
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/environ"):
        with contextlib.suppress(OSError):  # it has ended, or belongs to another user
            if wanted in path.read_bytes().split(b"\0"):
                found.append(int(path.parent.name))
    return found


def end(mark: str) -> int:
    """Kills them, also those that they start meanwhile. Returns how many there were."""
    killed: set[int] = set()
    deadline = time.monotonic() + LIMIT_S
    while (pids := find(mark)) and time.monotonic() < deadline:
        for pid in pids:
            with contextlib.suppress(OSError):
                os.kill(pid, signal.SIGKILL)
        killed.update(pids)
        time.sleep(0.05)
    return len(killed)
