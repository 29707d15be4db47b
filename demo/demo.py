# SPDX-License-Identifier: Apache-2.0
"""`make demo`: real virtual machines lose their QEMU, their host or its network, and come back.

Acts 1 to 3 (acts.py) run on one throw-away host (tests/kit/host.py). The three hosts of acts 4 and
5 (hosts.py, host_acts.py) start meanwhile. Exit status: 0 when every check of the verdict holds, 1
otherwise. MSK_BUILD names the build directory (default: build), DEMO_ACCEL=kvm|qemu settles how
the guests run (default: KVM where it runs Linux, else QEMU's own emulation). With --keep the
three hosts keep running afterwards (explore.py).
"""
import argparse
import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import time

import acts
import explore
import guest_image
import host_acts
from kit.host import BUILD, ROOT, Host, KitError, began, tail
from kit.services import Services
from hosts import NAMES, Hosts
from screen import Screen

LOGS = BUILD / "demo" / "logs"
CACHE = BUILD / "demo" / "cache"
PAGE = BUILD / "demo" / "report.html"

PROGRAMS = ("api", "engine", "hostmonitor", "instancemonitor", "manage", "status")
TARGETS = [*(f"src/cmd/masakari-{name}" for name in PROGRAMS), "tests/kit/hostns"]


class DemoError(Exception):
    """A step that did not work; the message says what to do."""


def build(screen):
    """Builds the programs, with ninja's own count as progress."""
    log = BUILD / "demo" / "build.log"
    log.parent.mkdir(parents=True, exist_ok=True)

    def done():
        counts = re.findall(r"\[(\d+/\d+)\]", tail(log, 3))
        return counts[-1] if counts else ""

    with screen.step("building with meson and ninja", done), open(log, "wb") as output:
        commands = [["ninja", "-C", str(BUILD), *TARGETS]]
        if not (BUILD / "build.ninja").exists():
            commands.insert(0, ["meson", "setup", str(BUILD), str(ROOT)])
        for command in commands:
            status = subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=output,
                                    stderr=output, check=False).returncode
            if status != 0:
                raise DemoError(f"'{' '.join(command)}' ended with status {status};"
                                f" {log} ends:\n{tail(log)}")


def prepare_image(screen):
    """Makes the guests' kernel and initramfs; returns both and how the guest runs."""
    with screen.step("the guest: Debian's kernel and a busybox initramfs"):
        kernel, initramfs = guest_image.prepare(CACHE, screen.note)
    accel = os.environ.get("DEMO_ACCEL")
    if accel not in ("kvm", "qemu"):
        with screen.step("checking for KVM (the fallback is QEMU's emulation)"):
            accel = "kvm" if guest_image.kvm_boots(kernel, initramfs, CACHE) else "qemu"
    return kernel, initramfs, accel


class Background(threading.Thread):
    """Runs a function in a thread; result() waits for it."""

    def __init__(self, function):
        super().__init__(daemon=True)
        self._function = function
        self._error = None
        self.start()

    def run(self):
        try:
            self._function()
        except BaseException as error:  # result() raises it in the calling thread
            self._error = error

    def result(self):
        """Raises what the function has raised."""
        while self.is_alive():
            self.join(0.1)  # a join without a timeout would block Ctrl-C
        if self._error is not None:
            raise self._error


def keep_logs(name, directory):
    """Copies the logs out of a host's directory before that is removed."""
    (LOGS / name).mkdir(parents=True, exist_ok=True)
    for pattern in ("log/*.log", "*.conf", "serial.log"):
        for path in directory.glob(pattern):
            shutil.copy(path, LOGS / name)


def show_logs(screen):
    """The last lines of every log, for a failure."""
    if not LOGS.exists():
        return
    for path in sorted(LOGS.glob("*/masakari-*.log")):
        text = tail(path, 8)
        if text:
            screen.line(f"--- {path.relative_to(LOGS)}")
            screen.line(text)
    screen.line(f"All logs and the configuration are in {LOGS}")


def processes(host):
    """The processes of a host, as (pid, start time)."""
    found = [(pid, began(pid)) for pid in host.pids()]
    return [(pid, when) for pid, when in found if when is not None]


def play_one_host(screen, image):
    """Acts 1 to 3; returns their verdict and the host's processes."""
    host = Host("demo", binds=[CACHE])
    with host, Services(host.dir, host=host) as services:
        try:
            services.options["DEFAULT"]["debug"] = "false"
            services.monitor_options["DEFAULT"]["debug"] = "false"
            stage = acts.Stage(screen, host, services)
            stage.set_up(*image)
            verdict = acts.play(stage)
            verdict.append(acts.stop_services(stage))
            return verdict, processes(host)
        finally:
            keep_logs("one-host", host.dir)


def write_page(site, since_s):
    """Writes the recoveries of acts 4 and 5 as an HTML report."""
    page = site.cluster.dir / PAGE.name
    site.status("report", "--since", f"{since_s:.0f}s", "--output", page)
    shutil.copy(page, PAGE)


def close(site):
    """Keeps the logs of the three hosts, and stops them."""
    for machine in site.machines():
        keep_logs(machine.name, machine.dir)
    site.close()


def play(screen, is_kept):
    """The whole demo; returns whether every check held."""
    screen.title("Preparing")
    build(screen)
    image = prepare_image(screen)
    site = Hosts(CACHE)
    with contextlib.ExitStack() as stack:
        stack.callback(close, site)
        starting = Background(lambda: site.start(*image))
        verdict, there = play_one_host(screen, image)
        screen.title("Three hosts, h1, h2 and h3, and a shared disk")
        with screen.step("Corosync, Pacemaker, libvirtd, masakari-hostmonitor; web runs on h1"):
            starting.result()
        way = stack.enter_context(explore.open_console(screen, site))
        if not is_kept:
            screen.line("  It ends with the demo; 'make demo KEEP=1' keeps it for exploring.")
        started = time.monotonic()
        verdict += host_acts.play(screen, site)
        write_page(site, time.monotonic() - started)
        if is_kept:
            for host in NAMES:
                if not site.cluster.is_on(host):
                    host_acts.returned_host(screen, site, host)
            explore.explore(screen, site, way)
        there += [process for machine in site.machines() for process in processes(machine)]
    left = [pid for pid, when in there if began(pid) == when]
    verdict.append((not left and not site.cluster.dir.exists(),
                    "nothing is left running, and no file outside of the build directory"))
    screen.title("Verdict")
    for passed, text in verdict:
        screen.check(passed, text)
    return all(passed for passed, _ in verdict)


def main():
    """Runs the demo and prints the result."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keep", action="store_true", help="keep the three hosts running")
    args = parser.parse_args()
    screen = Screen()
    started = time.monotonic()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))
    shutil.rmtree(LOGS, ignore_errors=True)
    PAGE.unlink(missing_ok=True)
    try:
        passed = play(screen, args.keep)
    except KeyboardInterrupt:
        screen.line("\ninterrupted; the temporary hosts and their processes were removed")
        return 130
    except (DemoError, KitError, guest_image.ImageError, OSError,
            subprocess.SubprocessError) as error:
        show_logs(screen)
        screen.title(screen.paint("red", "The demo failed"))
        screen.line(str(error))
        return 1
    screen.line()
    if not passed:
        show_logs(screen)
    word = screen.paint("green", "PASSED") if passed else screen.paint("red", "FAILED")
    screen.line(f"{word} in {time.monotonic() - started:.0f} s."
                f" Logs and configuration: {os.path.relpath(LOGS)}")
    if PAGE.exists():
        screen.line(f"Timeline of acts 4 and 5: {os.path.relpath(PAGE)}")
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
