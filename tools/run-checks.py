#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the stages of `make check`, shows how far they are, and adds their results up.

    run-checks.py all | STAGE...      the stages are listed by --list

Each stage builds what it needs and writes build/logs/<stage>.log. A test is one TAP subtest of
a meson test, one pytest case, or one lint check; a stage that cannot run counts as one failure.
The last line is "N passed, N failed, N skipped", and the exit status is 1 when one failed.
"""
import argparse
import concurrent.futures as futures
import dataclasses
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
import xml.etree.ElementTree as ElementTree

ROOT = pathlib.Path(__file__).resolve().parents[1]
LOGS = ROOT / "build" / "logs"
TERMINAL = sys.stdout.isatty()

SANITIZER_ENV = {
    "ASAN_OPTIONS": "detect_leaks=1:abort_on_error=1:detect_stack_use_after_return=1",
    "UBSAN_OPTIONS": "halt_on_error=1:abort_on_error=1:print_stacktrace=1",
    # GLib itself is not built for it; tools/tsan/glib_order.c tells what its locks order.
    "TSAN_OPTIONS": "halt_on_error=1:abort_on_error=1:second_deadlock_stack=1:"
                    "ignore_noninstrumented_modules=1:atexit_sleep_ms=0",
    # GLib 2.74 hands blocks from thread to thread; malloc() does so where sanitizers see it.
    "G_SLICE": "always-malloc",
}

# Most tests wait for programs that wait; each has directories, ports and a host of its own.
WORKERS = 4
CASE_LIMIT_S = 600
UNIT_LIMITS = 5  # so many times the limit that meson has for a test: sanitizers and others slow it
# Unit tests wait for the disk more than for anything else, and none takes the power away.
IN_MEMORY = {"TMPDIR": "/dev/shm"} if os.access("/dev/shm", os.W_OK) else {}
# So do stages: while one builds, the other waits.
SIDE_BY_SIDE = 2
# Lint only computes: it runs beside them from the start, and takes the time that they leave. Linux
# shares the processors among sessions first, where that is turned on.
IN_SPARE_TIME = "lint"
NICELY = ["sh", "-c", '(echo 19 >/proc/self/autogroup) 2>/dev/null; exec nice -n 19 "$@"', "nicely"]


# How far meson test ("12/90 name"), ninja ("[12/90]") and pytest ("[ 12%]") are, in their output.
PROGRESS = re.compile(r"^\s*(\d+/\d+) |\[(\d+/\d+)\]|\[\s*(\d+%)\]", re.MULTILINE)
# So many lines of what a failed test said last are shown, for the first tests of a stage that fail.
LAST_LINES = 15
TOLD_AT_LENGTH = 10


@dataclasses.dataclass
class Counts:
    """Results of a stage; what failed, each with the end of what it said; why what was skipped."""
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    failures: list = dataclasses.field(default_factory=list)
    why_skipped: set = dataclasses.field(default_factory=set)

    def add(self, other):
        """Adds another stage's results."""
        self.passed += other.passed
        self.failed += other.failed
        self.skipped += other.skipped

    def fail(self, name, *outputs):
        """One more failure, with the end of each output."""
        self.failed += 1
        self.failures.append((name, [line for output in outputs
                                     for line in output.rstrip().splitlines()[-LAST_LINES:]]))


class StageError(Exception):
    """A stage that could not run to its end."""


class Stage:
    """What a running stage needs: its log, its clock, and commands with a time limit."""

    _lock = threading.Lock()
    _trees = {}
    _running = []
    _shown = 0.0
    stopping = threading.Event()

    def __init__(self, name, limit_s):
        self.name = name
        self.log_path = LOGS / f"{name}.log"
        self.started = time.monotonic()
        self.deadline = self.started + limit_s
        self.limit_s = limit_s
        self.log_path.write_bytes(b"")
        with Stage._lock:
            Stage._running.append(self)

    def elapsed(self):
        """Seconds since it began."""
        return time.monotonic() - self.started

    def how_far(self):
        """Its name, its seconds, and how far its present command is by its own count."""
        with open(self.log_path, "rb") as log:
            log.seek(max(0, log.seek(0, os.SEEK_END) - 4000))
            tail = log.read().decode("utf-8", "replace").rpartition("\n$ ")[2]
        counts = [next(filter(None, found)) for found in PROGRESS.findall(tail)]
        return f"{self.name} {counts[-1] if counts else ''} ({self.elapsed():.0f} s)"

    @classmethod
    def progress(cls):
        """What runs now: one line, rewritten in place on a terminal, else every 30 s."""
        with cls._lock:
            if not cls._running or time.monotonic() - cls._shown < (1 if TERMINAL else 30):
                return
            cls._shown = time.monotonic()
            text = ", ".join(stage.how_far() for stage in cls._running)
            if TERMINAL:
                width = shutil.get_terminal_size().columns - 1
                print(f"\r\033[K{f'running: {text}'[:width]}", end="", flush=True)
            else:
                print(f"running: {text}", flush=True)

    def end(self, lines):
        """Its result, and what failed in it; `lines` follow the first one."""
        with Stage._lock:
            Stage._running.remove(self)
            lines[0] = f"{self.name:<14} {lines[0]}  ({self.elapsed():.0f} s)"
            print(("\r\033[K" if TERMINAL else "") + "\n".join(lines), flush=True)

    def run(self, argv, env=None):
        """Runs a command into the log; returns its exit status."""
        with open(self.log_path, "ab") as log:
            log.write(f"\n$ {' '.join(map(str, argv))}\n".encode())
            log.flush()
            process = subprocess.Popen(list(map(str, argv)), cwd=ROOT, stdin=subprocess.DEVNULL,
                                       stdout=log, stderr=log, env={**os.environ, **(env or {})},
                                       start_new_session=True)
        try:
            while process.poll() is None:
                if time.monotonic() > self.deadline:
                    raise StageError(f"still running after {self.limit_s:.0f} s, stopped")
                if Stage.stopping.is_set():
                    raise StageError("interrupted")
                self.progress()
                try:
                    process.wait(timeout=0.2)
                except subprocess.TimeoutExpired:
                    pass
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGTERM)
                try:
                    process.wait(timeout=10)
                except subprocess.TimeoutExpired:
                    os.killpg(process.pid, signal.SIGKILL)
                    process.wait()
        return process.returncode

    def must(self, argv, env=None):
        """Runs a command that has to succeed for the stage to mean anything."""
        status = self.run(argv, env)
        if status != 0:
            raise StageError(f"'{' '.join(map(str, argv[:3]))}' ended with status {status}")

    # -- the ways a stage gets its results

    def build(self, directory, options=(), env=None):
        """Configures a build tree if needed, and builds it; one stage at a time does."""
        path = ROOT / directory
        with Stage._lock:
            tree = Stage._trees.setdefault(directory, threading.Lock())
        with tree:
            self._build(path, options, env)
        return path

    def _build(self, path, options, env):
        if not (path / "build.ninja").exists():
            self.must(["meson", "setup", path, *options], env)
        self.must(["ninja", "-C", path], env)

    def meson(self, build, suite, counts, env=None):
        """Runs a suite of meson tests and counts their TAP subtests."""
        result = build / "meson-logs" / f"{self.name}.json"
        result.unlink(missing_ok=True)
        status = self.run(["meson", "test", "-C", build, "--no-rebuild", "--suite", suite,
                           "--print-errorlogs", "--timeout-multiplier", UNIT_LIMITS,
                           "--num-processes", WORKERS, "--logbase", self.name],
                          {**IN_MEMORY, **(env or {})})
        if not result.exists():
            raise StageError(f"meson test ended with status {status} and no results")
        with open(result, encoding="utf-8") as lines:
            for line in lines:
                count_meson_test(json.loads(line), counts)
        if status != 0 and counts.failed == 0:
            counts.fail(f"meson test ended with status {status}")

    def pytest(self, build, paths, counts, env=None):
        """Runs pytest and counts its cases."""
        report = LOGS / f"{self.name}.{counts.passed}.xml"
        report.unlink(missing_ok=True)
        status = self.run([sys.executable, "-m", "pytest", "-v", "-rs", "-p", "no:cacheprovider",
                           "-n", WORKERS, "--dist", "loadgroup", "--timeout", CASE_LIMIT_S,
                           "--durations", "20", "-o", "junit_logging=system-out",
                           "-o", "junit_log_passing_tests=false",
                           f"--junitxml={report}", *paths],
                          {"MSK_BUILD": str(build), "PYTHONUNBUFFERED": "1", **(env or {})})
        if not report.exists():
            raise StageError(f"pytest ended with status {status} and no results")
        for case in ElementTree.parse(report).getroot().iter("testcase"):
            count_pytest_case(case, counts)
        if status != 0 and counts.failed == 0:
            counts.fail(f"pytest ended with status {status}")


def count_meson_test(test, counts):
    """Adds the TAP subtests of one line of meson's testlog.json."""
    output = (test.get("stdout") or "") + (test.get("stderr") or "")
    seen_failure = False
    before = counts.passed + counts.skipped
    for line in (test.get("stdout") or "").splitlines():
        match = re.match(r"\s*(not ok|ok) \d+(.*)", line)
        if match is None:
            continue
        if "# SKIP" in match[2]:
            counts.skipped += 1
        elif match[1] == "ok":
            counts.passed += 1
        else:
            seen_failure = True
            counts.fail(f"{test['name']}: {match[2].strip(' -')}", output)
    if test["result"] == "SKIP":
        counts.skipped += counts.passed + counts.skipped == before
    elif test["result"] not in ("OK", "EXPECTEDFAIL") and not seen_failure:
        counts.fail(f"{test['name']}: {test['result'].lower()}", output)
    elif not seen_failure and counts.passed + counts.skipped == before:
        counts.fail(f"{test['name']}: no subtest ran")


def count_pytest_case(case, counts):
    """Adds one <testcase> of a junit file."""
    name = f"{case.get('classname', '')}::{case.get('name', '')}"
    tags = {child.tag: child.text or "" for child in case}
    if tags.keys() & {"failure", "error"}:
        counts.fail(name, tags.get("system-out", ""),
                    tags.get("failure") or tags.get("error") or "")
    elif "skipped" in tags:
        counts.skipped += 1
        counts.why_skipped.add(case.find("skipped").get("message", ""))
    else:
        counts.passed += 1


# -- the stages

def unit(stage, counts):
    """unit tests, GCC, and the model of claim, lease and takeover"""
    build = stage.build("build")
    stage.meson(build, "unit", counts)
    stage.meson(build, "formal", counts)


def build_asan(stage):
    """The build by clang: its warnings are errors too, and its UBSan sees more than GCC's."""
    return stage.build("build-asan", ["-Db_sanitize=address,undefined", "-Db_lundef=false",
                                      "-Dc_args=-g1"], {"CC": "clang"})


def build_tsan(stage):
    """The build for ThreadSanitizer, by GCC."""
    return stage.build("build-tsan", ["-Db_sanitize=thread", "-Dc_args=-g1"])


def fuzz(stage, counts):
    """every file of the fuzz corpora, under ASan and UBSan"""
    stage.meson(build_asan(stage), "fuzz", counts, SANITIZER_ENV)


def contract(stage, counts):
    """recorded REST calls"""
    stage.pytest(stage.build("build"), ["tests/contract"], counts)


def functional(stage, counts):
    """the real programs"""
    stage.pytest(stage.build("build"), ["tests/functional"], counts)


def cloud(stage, counts):
    """real MariaDB, RabbitMQ, Keystone, Nova, and Debian's Python services"""
    stage.pytest(stage.build("build"), ["tests/cloud"], counts)


def cluster(stage, counts):
    """the host monitor on real hosts with Corosync, Pacemaker and fencing"""
    stage.pytest(stage.build("build"), ["-n", "2", "-m", "not full", "tests/cluster"], counts)


def cluster_full(stage, counts):
    """the same, with what takes longer"""
    stage.pytest(stage.build("build"), ["-n", "2", "tests/cluster"], counts)


# The next four build the programs on the hosts that they boot.

def role(stage, counts):
    """the Ansible role: its checkers, and one deployment on booted hosts"""
    stage.pytest(ROOT / "build", ["-m", "not full", "tests/role"], counts)


def role_full(stage, counts):
    """the same, with what takes longer"""
    stage.pytest(ROOT / "build", ["tests/role"], counts)


def packages(stage, counts):
    """the Debian packages on clean machines"""
    stage.pytest(ROOT / "build", ["-m", "not full", "tests/packages"], counts)


def packages_full(stage, counts):
    """the same for all releases of Debian, and RPMs"""
    stage.pytest(ROOT / "build", ["tests/packages"], counts)


def sanitized(stage, counts, build, marked):
    """Unit, contract and functional tests of one sanitizer build."""
    stage.meson(build, "unit", counts, SANITIZER_ENV)
    stage.pytest(build, ["-m", marked, "tests/contract", "tests/functional"], counts,
                 SANITIZER_ENV)


def asan(stage, counts):
    """unit and functional tests under ASan and UBSan, built by clang"""
    sanitized(stage, counts, build_asan(stage), "not plain_build")


def tsan(stage, counts):
    """unit tests and functional tests of what has threads, under TSan"""
    sanitized(stage, counts, build_tsan(stage), "not plain_build and not one_thread")


def lint(stage, counts):
    """style, layers, static analysis"""
    build = stage.build("build")
    stage.meson(build, "lint", counts)
    status = stage.run([*NICELY, "tools/lint/run", "--build", build])
    text = stage.log_path.read_text(encoding="utf-8", errors="replace")
    verdicts = re.findall(r"^(ok|FAILED|skipped) +(\S+) +[\d.]+ s\n((?:    .*\n)*)", text,
                          re.MULTILINE)
    for verdict, name, findings in verdicts:
        if verdict == "ok":
            counts.passed += 1
        elif verdict == "skipped":
            counts.skipped += 1
        else:
            counts.fail(name, findings)
    if not verdicts:
        raise StageError(f"tools/lint/run ended with status {status} and no results")
    if status != 0 and counts.failed == 0:
        counts.fail(f"tools/lint/run ended with status {status}")


# In the order they begin, each with the seconds it may take.
STAGES = {
    # The longest, and one case at a time: the others run beside it.
    "cloud": (cloud, 3600),
    "role": (role, 3600),
    "unit": (unit, 900),
    "contract": (contract, 900),
    "functional": (functional, 2400),
    "cluster": (cluster, 1800),
    "packages": (packages, 1800),
    "lint": (lint, 5000),
    "asan": (asan, 3000),
    "tsan": (tsan, 3000),
    "fuzz": (fuzz, 1200),
    "cluster-full": (cluster_full, 3600),
    "role-full": (role_full, 7200),
    "packages-full": (packages_full, 5400),
}
ON_REQUEST = {"cluster-full", "role-full", "packages-full"}  # not of `all`


def run_stage(name):
    """Runs one stage; whatever goes wrong is a failure with a name."""
    function, limit_s = STAGES[name]
    stage = Stage(name, limit_s)
    counts = Counts()
    try:
        function(stage, counts)
        if counts.passed + counts.failed + counts.skipped == 0:
            raise StageError("it has no tests")
    except (StageError, OSError, ValueError, ElementTree.ParseError) as error:
        counts.fail(f"the stage could not run: {error}",
                    stage.log_path.read_text(encoding="utf-8", errors="replace"))
    lines = [f"{counts.passed:5} passed {counts.failed:4} failed {counts.skipped:4} skipped"]
    lines += [f"    skipped: {reason}" for reason in sorted(counts.why_skipped)]
    for number, (failure, output) in enumerate(counts.failures):
        lines.append(f"    FAILED {failure}")
        if number < TOLD_AT_LENGTH:
            lines += [f"    | {line}" for line in output]
    if counts.failures:
        lines.append(f"    log: {stage.log_path.relative_to(ROOT)}")
    stage.end(lines)
    return counts


def main():
    """Runs the wanted stages."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("stage", nargs="*", help=f"all, or some of: {', '.join(STAGES)}")
    parser.add_argument("--list", action="store_true", help="list the stages")
    options = parser.parse_args()
    if options.list:
        for name, (function, limit_s) in STAGES.items():
            print(f"{name:<14} {function.__doc__.splitlines()[0]} (at most {limit_s} s)")
        return 0
    names = options.stage
    if names in ([], ["all"]):
        names = [name for name in STAGES if name not in ON_REQUEST]
    unknown = [name for name in names if name not in STAGES]
    if unknown:
        parser.error(f"no stage '{unknown[0]}'; the stages are: {', '.join(STAGES)}")
    LOGS.mkdir(parents=True, exist_ok=True)
    print(f"stages: {', '.join(names)}; {SIDE_BY_SIDE} at a time, logs in"
          f" {LOGS.relative_to(ROOT)}", flush=True)
    total = Counts()
    try:
        with futures.ThreadPoolExecutor(SIDE_BY_SIDE) as pool, \
                futures.ThreadPoolExecutor(1) as spare:
            try:
                for job in [(spare if name == IN_SPARE_TIME else pool).submit(run_stage, name)
                            for name in names]:
                    total.add(job.result())
            except BaseException:
                Stage.stopping.set()
                pool.shutdown(wait=False, cancel_futures=True)
                raise
    except KeyboardInterrupt:
        print("\ninterrupted")
        return 130
    print(f"{total.passed} passed, {total.failed} failed, {total.skipped} skipped")
    return 1 if total.failed else 0


def end_once(number, _):
    """A second signal would end the threads that stop what the stages have started."""
    signal.signal(number, signal.SIG_IGN)
    sys.exit(128 + number)


if __name__ == "__main__":
    # A shell's background job ignores SIGINT, and so would the programs whose end by it is tested.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.signal(signal.SIGTERM, end_once)
    sys.exit(main())
