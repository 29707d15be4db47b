# SPDX-License-Identifier: Apache-2.0
"""A running stage: its log, and the commands whose results it counts."""
import collections
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import threading
import time
import uuid
from collections.abc import Callable, Mapping, Sequence

from checks import leftovers, results
from checks.console import Console

TOOLS = pathlib.Path(__file__).resolve().parents[1]

# Most tests wait for programs that wait; each has directories, ports and a host of its own.
WORKERS = 4
# Ends a case that hangs. The first case of a group also waits for its servers, or a whole cloud.
CASE_LIMIT_S = 1200
# Ends a stage that hangs outside of a case. A limit on its whole time would also end a stage that
# is only slow, on a busy machine. This one is longer than the limit of any case.
SILENCE_LIMIT_S = 4000
# Sanitizers and other stages slow a unit test down.
MESON_TIMEOUT_MULTIPLIER = 5
# Unit tests wait for the disk more than for anything else, and none takes the power away.
IN_MEMORY = {"TMPDIR": "/dev/shm"} if os.access("/dev/shm", os.W_OK) else {}
# Later failures of a stage are printed without their output, which is in the log.
FAILURES_WITH_OUTPUT = 10

# How far meson test ("12/90 name"), ninja ("[12/90]") and pytest ("[ 12%]") are, in their output.
PROGRESS = re.compile(r"^\s*(\d+/\d+) |\[(\d+/\d+)\]|\[\s*(\d+%)\]", re.MULTILINE)
MESON_FAILURE = re.compile(r"\s*\d+/\d+ (.*?) +(?:FAIL|ERROR|TIMEOUT) +[\d.]+s")

Arguments = Sequence[object]
Environment = Mapping[str, str] | None


class StageError(Exception):
    """A stage could not run to its end."""


class Run:
    """What the stages of one run share."""

    def __init__(self, root: pathlib.Path, silence_limit_s: float = SILENCE_LIMIT_S) -> None:
        self.root = root
        self.silence_limit_s = silence_limit_s
        self.logs = root / "build" / "logs"
        self.console = Console()
        self.stopping = threading.Event()
        self.build_locks: dict[str, threading.Lock] = collections.defaultdict(threading.Lock)


class GrowingFile:
    """Reads what another process appends to a file from now on."""

    def __init__(self, path: pathlib.Path) -> None:
        self._path = path
        self._offset = path.stat().st_size

    def new_text(self) -> str:
        """The complete lines that were added since the last call."""
        with open(self._path, "rb") as file:
            file.seek(self._offset)
            added = file.read()
        added = added[:added.rfind(b"\n") + 1]
        self._offset += len(added)
        return added.decode("utf-8", "replace")


def stop_process_group(process: subprocess.Popen[bytes]) -> None:
    """Ends a command and its children."""
    os.killpg(process.pid, signal.SIGTERM)
    try:
        process.wait(timeout=10)
    except subprocess.TimeoutExpired:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()


class Stage:
    """Runs the commands of one stage, and prints each failure when it is counted."""

    def __init__(self, run: Run, name: str) -> None:
        self.name = name
        self.root = run.root
        self.log_path = run.logs / f"{name}.log"
        self.counts = results.Counts(on_failure=self._print_failure)
        self._run = run
        self._mark = uuid.uuid4().hex
        self._started = time.monotonic()
        self.log_path.write_bytes(b"")

    def elapsed_s(self) -> float:
        """The time since the stage began."""
        return time.monotonic() - self._started

    def describe(self) -> str:
        """Its name, how far its current command is by its own count, and its time."""
        with open(self.log_path, "rb") as log:
            log.seek(max(0, log.seek(0, os.SEEK_END) - 4000))
            tail = log.read().decode("utf-8", "replace").rpartition("\n$ ")[2]
        steps = ["".join(found) for found in PROGRESS.findall(tail)]
        return " ".join([self.name, *steps[-1:], f"({self.elapsed_s():.0f} s)"])

    def _print_failure(self, name: str, lines: list[str]) -> None:
        shown = lines if self.counts.failed <= FAILURES_WITH_OUTPUT else []
        self._run.console.say(f"{self.name}: FAILED {name}", *(f"    | {line}" for line in shown))

    def run(self, argv: Arguments, env: Environment = None,
            poll: Callable[[], None] = lambda: None) -> int:
        """Runs a command into the log and returns its exit status. `poll` is called repeatedly
        while the command runs, and once after its end."""
        words = list(map(str, argv))
        with open(self.log_path, "ab") as log:
            log.write(f"\n$ {' '.join(words)}\n".encode())
            log.flush()
            process = subprocess.Popen(words, cwd=self.root, stdin=subprocess.DEVNULL, stdout=log,
                                       stderr=log, start_new_session=True,
                                       env={**os.environ, leftovers.VARIABLE: self._mark,
                                            **(env or {})})
        log_size, last_output = 0, time.monotonic()
        try:
            while process.poll() is None:
                if (size := self.log_path.stat().st_size) != log_size:
                    log_size, last_output = size, time.monotonic()
                elif time.monotonic() - last_output > self._run.silence_limit_s:
                    raise StageError(f"'{' '.join(words[:3])}' printed nothing for"
                                     f" {self._run.silence_limit_s:.0f} s, and was stopped")
                if self._run.stopping.is_set():
                    raise StageError("interrupted")
                poll()
                self._run.console.show_progress()
                time.sleep(0.2)
        finally:
            if process.poll() is None:
                stop_process_group(process)
        poll()
        return process.returncode

    def end_leftovers(self) -> int:
        """Kills what its commands have left running, and returns how many processes that were."""
        return leftovers.end(self._mark)

    def must(self, argv: Arguments, env: Environment = None) -> None:
        """Runs a command that has to succeed for the stage to mean anything."""
        status = self.run(argv, env)
        if status != 0:
            raise StageError(f"'{' '.join(map(str, argv[:3]))}' ended with status {status}")

    def build(self, directory: str, options: Arguments = (), env: Environment = None,
              targets: Arguments = ()) -> pathlib.Path:
        """Builds in a directory and returns its path. A stage that wants the same one waits."""
        path = self.root / directory
        with self._run.build_locks[directory]:
            if not (path / "build.ninja").exists():
                self.must(["meson", "setup", path, *options], env)
            self.must(["ninja", "-C", path, *targets], env)
        return path

    def _check_outcome(self, program: str, status: int, total_before: int) -> None:
        """A program that ran no test, or failed without a failed test, must not look green."""
        if self.counts.total == total_before:
            raise StageError(f"{program} ended with status {status} and no results")
        if status != 0 and self.counts.failed == 0:
            self.counts.fail(f"{program} ended with status {status}")

    def meson(self, build: pathlib.Path, arguments: Arguments, env: Environment = None) -> None:
        """Runs `meson test` and counts the TAP subtests."""
        report = build / "meson-logs" / f"{self.name}.json"
        report.unlink(missing_ok=True)
        log = GrowingFile(self.log_path)
        named: set[str] = set()

        def name_failures() -> None:
            # meson completes its report only at the end, and repeats these lines in its summary.
            for match in filter(None, map(MESON_FAILURE.match, log.new_text().splitlines())):
                if match[1] not in named:
                    named.add(match[1])
                    self._run.console.say(f"{self.name}: FAILED {match[1]}; its output follows")

        before = self.counts.total
        status = self.run(["meson", "test", "-C", build, "--no-rebuild", "--print-errorlogs",
                           "--timeout-multiplier", MESON_TIMEOUT_MULTIPLIER,
                           "--num-processes", WORKERS, "--logbase", self.name, *arguments],
                          {**IN_MEMORY, **(env or {})}, name_failures)
        if report.exists():
            for line in report.read_text(encoding="utf-8").splitlines():
                results.count_meson_test(json.loads(line), self.counts)
        self._check_outcome("meson test", status, before)

    def pytest(self, build: pathlib.Path, arguments: Arguments, env: Environment = None,
               workers: int = WORKERS) -> None:
        """Runs pytest on the programs of a build and counts its cases. With 0 workers the cases
        run one after the other in pytest's own process."""
        report = self.log_path.with_suffix(".jsonl")
        report.write_bytes(b"")
        lines = GrowingFile(report)

        def count() -> None:
            for line in lines.new_text().splitlines():
                results.count_pytest_result(json.loads(line), self.counts)

        before = self.counts.total
        parallel = ["-n", workers, "--dist", "loadgroup"] if workers else []
        module_path = os.pathsep.join(filter(None, [str(TOOLS), os.environ.get("PYTHONPATH")]))
        status = self.run([sys.executable, "-m", "pytest", "-v", "-rs", "-p", "no:cacheprovider",
                           "-p", "checks.pytest_results", f"--results={report}", *parallel,
                           "--timeout", CASE_LIMIT_S, "--durations", "20", *arguments],
                          {"MSK_BUILD": str(build), "PYTHONPATH": module_path,
                           "PYTHONUNBUFFERED": "1", **(env or {})}, count)
        self._check_outcome("pytest", status, before)

    def draw_histories(self, build: pathlib.Path, n_histories: int) -> None:
        """Runs tools/draw-histories, shows its seed and its sums, and counts its histories."""
        log = GrowingFile(self.log_path)

        def count() -> None:
            for line in log.new_text().splitlines():
                if results.count_drawn_histories(line, self.counts):
                    self._run.console.say(f"{self.name}: {line}")

        before = self.counts.total
        program = build.relative_to(self.root) / "tests/simulator/test-histories"
        status = self.run([TOOLS / "draw-histories", f"--histories={n_histories}", program],
                          poll=count)
        self._check_outcome("tools/draw-histories", status, before)

    def lint(self, arguments: Arguments) -> None:
        """Runs tools/lint/run, and counts its checks."""
        log = GrowingFile(self.log_path)
        before = self.counts.total
        status = self.run(["tools/lint/run", *arguments],
                          poll=lambda: results.count_lint_results(log.new_text(), self.counts))
        self._check_outcome("tools/lint/run", status, before)
