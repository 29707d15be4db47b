# SPDX-License-Identifier: Apache-2.0
"""Takes a long-lived site through a history of events; see tests/long_lived/README.md.

Exits with 0 if the judge has found no fault. Needs root.
"""
import argparse
import os
import pathlib
import shutil
import subprocess
import sys

from kit.daemon import SYSTEM_PATH
from kit.host import KEEP, KitError, environment, short_directory
from kit.long_lived import history, storage
from kit.long_lived.events import EVENTS
from kit.long_lived.judge import Fault
from kit.long_lived.modes import WITH_CEPH, Mode
from kit.long_lived.site import Site
from kit.long_lived.timeline import Timeline

# All processes, interfaces and mounts of the site end with this process, even after SIGKILL.
IN_NAMESPACES = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "--pid", "--ipc",
                 "--fork", "--kill-child", "--mount-proc"]


def parse_arguments() -> argparse.Namespace:
    """The command line, with `mode` as a Mode and `history` as a History."""
    parser = argparse.ArgumentParser(prog="python3 -m kit.long_lived", description=__doc__)
    parser.add_argument("mode", choices=[mode.value for mode in Mode])
    parser.add_argument("rounds", nargs="*", metavar="EVENT[+EVENT...]", default=[],
                        help="a repair follows each argument; default: the history of the seed")
    parser.add_argument("--seed", type=int, default=1,
                        help="chooses the events, their order and their hosts (default: 1)")
    parser.add_argument("--all", action="store_true", help="all events that the mode can have")
    parser.add_argument("--waiting", action="store_true",
                        help="one instance waits for room during the whole history")
    parser.add_argument("--list", action="store_true", help="only print the events and the history")
    parser.add_argument("--verbose", action="store_true", help="print the whole timeline")
    parser.add_argument("--inside", type=pathlib.Path, help=argparse.SUPPRESS)
    args = parser.parse_intermixed_args()
    args.mode = Mode(args.mode)
    try:
        args.history = (history.parse(args.mode, args.rounds)
                        or history.draw(args.mode, args.seed, args.all))
    except ValueError as error:
        parser.error(str(error))
    return args


def run_inside(args: argparse.Namespace) -> int:
    """Runs as the first process of the site's namespaces."""
    timeline = Timeline(args.inside / "timeline", args.mode.value, args.verbose)
    timeline.progress(f"logs: {args.inside}")
    timeline.progress(f"history: --seed {args.seed}{' --waiting' * args.waiting}"
                      f" {history.spell(args.history)}")
    site = Site(args.mode, args.inside, timeline)
    try:
        history.play(site, args.history, args.seed, args.waiting)
    except (Fault, KitError) as fault:
        timeline.progress(f"FAILED: {fault}")
        if any(machine.is_reachable for machine in site.controls):
            for view in ("hosts", "findings", "monitors", "notifications", "events"):
                site.record(view)
        return 1
    timeline.progress("passed")
    return 0


def main() -> int:
    """Starts itself again in namespaces, and keeps the logs of a run that has failed."""
    args = parse_arguments()
    if args.list:
        for one in EVENTS.values():
            if args.mode in one.modes:
                print(f"{one.name:32}{one.play.__doc__}")
        print(f"\nhistory: {history.spell(args.history)}")
        return 0
    if args.inside and os.getpid() == 1:
        return run_inside(args)
    if args.mode in WITH_CEPH:
        storage.image()
    directory = short_directory(args.mode.value)
    directory.chmod(0o755)  # Pacemaker's daemons log there under their own user
    status = subprocess.call(
        [*IN_NAMESPACES, sys.executable, "-m", "kit.long_lived", *sys.argv[1:], "--inside",
         directory], env=environment(PATH=SYSTEM_PATH, MSK_UNSYNCED="1"))
    if status == 0 and not KEEP:
        shutil.rmtree(directory)
    else:
        print(f"The timeline and all logs are in {directory}")
    return status


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
