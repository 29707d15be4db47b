# SPDX-License-Identifier: Apache-2.0
"""The machine of a new user: a minimal Debian with make, git and a copy of the source tree.

    with BareDebian("bookworm") as machine:
        done = machine.run("make demo")       # as root, in the source tree
        machine.source / "build"              # its files, as seen from outside

A command sees no file, program or variable of this machine, but shares its network, to reach the
Debian mirror. Whatever the command has started ends with it. Needs root.
"""
import pathlib
import shutil
import subprocess
import tempfile

from kit.host import KEEP, ROOT
from kit.machines.debian import IMAGES, Debian
from kit.machines.source_tree import copy_as_repository

RELEASES = ("bookworm", "trixie")  # those that the README names
ENVIRONMENT = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
               "HOME": "/root", "LC_ALL": "C.UTF-8"}

# Not chroot: a process that enters one of the demo's hosts gets the root of the mount namespace.
ENTER = """
mount --bind "$1" "$1"
cd "$1"
mount -t proc proc proc
for shared in sys dev; do mount --rbind /$shared $shared; done
for private in run dev/shm; do mount -t tmpfs tmpfs $private; done
mkdir -p .outside
pivot_root . .outside
cd "$2"
umount --lazy /.outside
sh -ec "$3"
exit  # this shell has to stay as pid 1, which reaps the orphans
"""


class Minimal(Debian):
    """What Debian requires of every system, and what a user needs to clone and to call make."""

    def __init__(self, release: str) -> None:
        super().__init__(release, f"{release}-minimal")

    def _contents(self) -> list[str]:
        return self._options()

    def _options(self) -> list[str]:
        return ["--variant=minbase", "--include=make,git", "--dpkgopt=force-unsafe-io"]


class BareDebian:
    """A fresh copy of the minimal image, which is removed at the end."""

    root: pathlib.Path
    source: pathlib.Path

    def __init__(self, release: str) -> None:
        self._image = Minimal(release)

    def __enter__(self) -> "BareDebian":
        self._image.make()
        # Beside the images, because it grows to some gigabytes and /tmp may be in memory.
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="bare-", dir=IMAGES))
        try:
            subprocess.run(["cp", "-aT", self._image.path, self.root], check=True)
            self.source = copy_as_repository(self.root / ROOT.relative_to("/"))
        except BaseException:
            shutil.rmtree(self.root)
            raise
        return self

    def __exit__(self, *_: object) -> None:
        if not KEEP:
            shutil.rmtree(self.root)

    def take_objects(self) -> None:
        """Copies the object files of this machine's build, which saves compiling them again if
        both have the same release. That hides no missing package: meson still configures the build
        and everything is linked, and ninja compiles a file again if its command differs or one of
        its headers is not there."""
        made = ROOT / "build"
        for path in [*made.glob(".ninja_*"), *made.glob("src/**/*.o")]:
            copy = self.source / path.relative_to(ROOT)
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(path, copy)

    def run(self, script: str) -> subprocess.CompletedProcess[str]:
        """Runs a shell script, and prints its output, which pytest shows with a failure."""
        done = subprocess.run(
            ["unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "-ec", ENTER, "enter",
             self.root, ROOT, script], env=ENVIRONMENT, stdin=subprocess.DEVNULL, check=False,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8", errors="replace")
        print(done.stdout)
        return done
