# SPDX-License-Identifier: Apache-2.0
"""The stages, and which of them `make quick`, `make check` and `make check-full` run.

A stage whose name ends in -full also runs the cases that are marked `full`.
"""
import pathlib

from checks.schedule import Plan
from checks.stage import Stage

SANITIZER_ENV = {
    "ASAN_OPTIONS": "detect_leaks=1:abort_on_error=1:detect_stack_use_after_return=1",
    "UBSAN_OPTIONS": "halt_on_error=1:abort_on_error=1:print_stacktrace=1",
    # GLib itself is not built for it; tools/tsan/glib_order.c tells what its locks order.
    "TSAN_OPTIONS": "halt_on_error=1:abort_on_error=1:second_deadlock_stack=1:"
                    "ignore_noninstrumented_modules=1:atexit_sleep_ms=0",
    # GLib 2.74 hands blocks from thread to thread; malloc() does so where sanitizers see it.
    "G_SLICE": "always-malloc",
}
# Linux shares the processors among sessions first, where autogroups are turned on.
LOWEST_PRIORITY = ["sh", "-c", '(echo 19 >/proc/self/autogroup) 2>/dev/null; exec nice -n 19 "$@"',
                   "nicely"]
NOT_FULL = ["-m", "not full"]


def build_plain(stage: Stage) -> pathlib.Path:
    """The build of `make all`."""
    return stage.build("build")


def build_asan(stage: Stage) -> pathlib.Path:
    """The build by clang: its warnings are errors too, and its UBSan sees more than GCC's."""
    return stage.build("build-asan", ["-Db_sanitize=address,undefined", "-Db_lundef=false",
                                      "-Dc_args=-g1"], {"CC": "clang"})


def build_tsan(stage: Stage) -> pathlib.Path:
    """The build for ThreadSanitizer, by GCC."""
    return stage.build("build-tsan", ["-Db_sanitize=thread", "-Dc_args=-g1"])


def lint_changed(stage: Stage) -> None:
    """all lint checks, on the files that have changed"""
    stage.lint(["--build", build_plain(stage), "--changed"])


def lint(stage: Stage) -> None:
    """style, layers, static analysis"""
    build = build_plain(stage)
    stage.meson(build, ["--suite", "lint"])
    stage.lint(["--build", build], LOWEST_PRIORITY)


def unit(stage: Stage) -> None:
    """unit tests and the simulator"""
    stage.meson(build_plain(stage), ["--suite", "unit"])


def model(stage: Stage) -> None:
    """the model of claim, lease and takeover, checked by spin"""
    stage.meson(build_plain(stage), ["--suite", "formal"])


def contract(stage: Stage) -> None:
    """recorded REST calls"""
    stage.pytest(build_plain(stage), ["tests/contract"])


def fuzz(stage: Stage) -> None:
    """every file of the fuzz corpora, under ASan and UBSan"""
    stage.meson(build_asan(stage), ["--suite", "fuzz"], SANITIZER_ENV)


def functional(stage: Stage) -> None:
    """the real programs"""
    stage.pytest(build_plain(stage), ["tests/functional"])


def cloud(stage: Stage) -> None:
    """real MariaDB, RabbitMQ, Keystone, Nova, and Debian's Python services"""
    stage.pytest(build_plain(stage), ["tests/cloud"])


def cluster(stage: Stage) -> None:
    """the host monitor on real hosts with Corosync, Pacemaker and fencing"""
    stage.pytest(build_plain(stage), [*NOT_FULL, "tests/cluster"], workers=2)


def cluster_full(stage: Stage) -> None:
    """the same, with what takes longer"""
    stage.pytest(build_plain(stage), ["tests/cluster"], workers=2)


# The next four build the programs on the hosts that they boot, and share them among their cases.

def role(stage: Stage) -> None:
    """the Ansible role: its checkers, and one deployment on booted hosts"""
    stage.pytest(stage.root / "build", [*NOT_FULL, "tests/role"], workers=0)


def role_full(stage: Stage) -> None:
    """the same, with what takes longer"""
    stage.pytest(stage.root / "build", ["tests/role"], workers=0)


def packages(stage: Stage) -> None:
    """the Debian packages on clean machines"""
    stage.pytest(stage.root / "build", [*NOT_FULL, "tests/packages"], workers=0)


def packages_full(stage: Stage) -> None:
    """the same for all releases of Debian, and RPMs"""
    stage.pytest(stage.root / "build", ["tests/packages"], workers=0)


def sanitized(stage: Stage, build: pathlib.Path, marked: str) -> None:
    """Unit, contract and functional tests of one sanitizer build."""
    stage.meson(build, ["--suite", "unit"], SANITIZER_ENV)
    stage.pytest(build, ["-m", marked, "tests/contract", "tests/functional"], SANITIZER_ENV)


def asan(stage: Stage) -> None:
    """unit and functional tests under ASan and UBSan, built by clang"""
    sanitized(stage, build_asan(stage), "not plain_build")


def tsan(stage: Stage) -> None:
    """unit tests and functional tests of what has threads, under TSan"""
    sanitized(stage, build_tsan(stage), "not plain_build and not one_thread")


STAGES = {
    "lint-changed": Plan(lint_changed, 3600),
    "lint": Plan(lint, 5000, in_background=True),
    "unit": Plan(unit, 900),
    "contract": Plan(contract, 900),
    "model": Plan(model, 900),
    "fuzz": Plan(fuzz, 1200),
    "functional": Plan(functional, 2400),
    "cloud": Plan(cloud, 3600),
    "cluster": Plan(cluster, 1800),
    "cluster-full": Plan(cluster_full, 3600),
    "role": Plan(role, 3600),
    "role-full": Plan(role_full, 7200),
    "packages": Plan(packages, 1800),
    "packages-full": Plan(packages_full, 5400),
    "asan": Plan(asan, 3000),
    "tsan": Plan(tsan, 3000),
}

# Each in the order in which its stages begin.
GROUPS = {
    "quick": ["lint-changed", "unit", "contract"],
    "check": ["lint", "unit", "contract", "model", "cloud", "role", "functional", "cluster",
              "packages", "asan", "tsan", "fuzz"],
}
