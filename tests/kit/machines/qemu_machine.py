# SPDX-License-Identifier: Apache-2.0
"""QEMU machines with Debian's kernel, for what this machine's kernel lacks or must not do.

The root of a machine is a file system of this one, read-only below an overlay in memory, so it has
the same programs. It runs the script `start` of its directory, whose parent it can write to.
"""
import fcntl
import json
import lzma
import pathlib
import re
import shutil
import subprocess
import tempfile
import typing

from kit.host import wait_until, whole_lines
from kit.kvm import guest
from kit.kvm.agent_guest import CACHE, guest_image

# The cloud kernel of the other guests lacks 9p.
KERNEL_PACKAGE = "linux-image-amd64"
MODULES = ("virtio_pci", "9pnet_virtio", "9p", "overlay")
BOOT_S = 600

INIT = """\
#!/bin/busybox sh
/bin/busybox --install -s /bin
for module in {modules}; do insmod /$module.ko; done
mkdir /lower /memory /new
mount -t 9p -o trans=virtio,ro,cache=loose,msize=512000 root /lower
mount -t tmpfs memory /memory
mkdir /memory/upper /memory/work
mount -t overlay -o lowerdir=/lower,upperdir=/memory/upper,workdir=/memory/work root /new
mount -t devtmpfs dev /new/dev
mount -t proc proc /new/proc
mount -t sysfs sys /new/sys
mkdir /new/dev/shm /new/dev/pts
mount -t devpts pts /new/dev/pts
mount -t tmpfs shm /new/dev/shm
mount -t tmpfs run /new/run
mkdir -p /new$shared
mount -t 9p -o trans=virtio,msize=512000 shared /new$shared
exec switch_root /new /bin/sh $shared/$host/start
"""
# Runs the scripts that Machine.run() writes.
SERVE = """\
echo ready >>boots
while sleep 1; do
    [ ! -e command ] || { mv command /run/command; sh /run/command >out 2>&1; mv out answer; }
done
"""


def _unpack(package: str, directory: pathlib.Path) -> None:
    subprocess.run(["sh", "-ec", 'apt-get -q -o APT::Sandbox::User=root download "$0"\n'
                    'dpkg-deb -x "$0"_*.deb .', package], cwd=directory, capture_output=True,
                   check=True, timeout=600)


def _take_module(name: str, unpacked: pathlib.Path, target: pathlib.Path, order: list[str]) -> None:
    """Copies a module after those that it depends on. One that is built in has no file."""
    file = next(unpacked.rglob(f"{name}.ko*"), None)
    if file is not None and name not in order:
        data = lzma.decompress(file.read_bytes()) if file.suffix == ".xz" else file.read_bytes()
        for other in re.findall(rb"depends=([^\0]*)", data)[0].decode().split(","):
            if other:
                _take_module(other, unpacked, target, order)
        (target / f"{name}.ko").write_bytes(data)
        order.append(name)


def _download(target: pathlib.Path, modules: typing.Iterable[str],
              programs: dict[str, list[str]]) -> None:
    depends = subprocess.run(["apt-cache", "depends", KERNEL_PACKAGE], capture_output=True,
                             text=True, check=True).stdout
    with tempfile.TemporaryDirectory(dir=CACHE) as scratch:
        unpacked, made = pathlib.Path(scratch, "unpacked"), pathlib.Path(scratch, "made")
        unpacked.mkdir()
        made.mkdir()
        _unpack(re.findall(r"Depends: (linux-image-\S+)", depends)[0], unpacked)
        shutil.copyfile(next(unpacked.glob("boot/vmlinuz-*")), made / "vmlinuz")
        for package, patterns in programs.items():
            _unpack(package, unpacked)
            for file in (file for pattern in patterns for file in unpacked.glob(pattern)):
                shutil.copyfile(file, made / file.name)
        order: list[str] = []
        for name in (*MODULES, *modules):
            _take_module(name, unpacked, made, order)
        (made / "order").write_text(" ".join(order), encoding="ascii")
        made.rename(target)


def image(name: str, initramfs: pathlib.Path, modules: typing.Iterable[str],
          programs: dict[str, list[str]]) -> tuple[pathlib.Path, str]:
    """Writes the initramfs; returns the directory of the kernel, and the accelerator. `programs`
    are files of packages. They are put beside the kernel, without the right to execute."""
    target = CACHE / name
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / f"{name}.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not target.exists():
            _download(target, modules, programs)
        guest_image.write_initramfs(initramfs, target)  # the guest that tells whether KVM works
        has_kvm = guest_image.kvm_boots(target / "vmlinuz", initramfs, target, 20)
    guest_image.write_initramfs(initramfs, target, INIT.format(
        modules=(target / "order").read_text(encoding="ascii")))
    return target, "kvm" if has_kvm else "tcg"


def qemu_command(directory: pathlib.Path, files: pathlib.Path, accelerator: str,
                 root: pathlib.Path = pathlib.Path("/")) -> list[str]:
    """Of a machine without a network."""
    return ["qemu-system-x86_64", "-machine", f"pc,accel={accelerator}", "-m", "1024",
            "-nodefaults", "-display", "none", "-serial", f"file:{directory}/console",
            "-virtfs", f"local,path={root},mount_tag=root,security_model=none,"
            "readonly=on,multidevs=remap",
            "-virtfs", f"local,path={directory.parent},mount_tag=shared,security_model=none",
            "-kernel", str(files / "vmlinuz"), "-initrd", str(directory / "initramfs"),
            "-append", f"{guest.LINUX_OPTIONS} mitigations=off tsc=reliable "
            f"shared={directory.parent} host={directory.name}"]


class Machine:
    """One QEMU machine. `dir` is shared with it, and outlives its resets."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.dir = directory
        directory.mkdir()
        (directory / "handshake").write_text('{"execute": "qmp_capabilities"}\n', encoding="ascii")

    def boots(self, word: str = "boot") -> int:
        """How often it has booted; with "ready", how often it has started all its programs."""
        return whole_lines(self.dir / "boots").count(word)

    def resets(self) -> list[float]:
        """When it was reset, as time.time()."""
        events = map(json.loads, whole_lines(self.dir / "events").splitlines())
        return [event["timestamp"]["seconds"] + event["timestamp"]["microseconds"] / 1e6
                for event in events if event.get("event") == "RESET"]

    def run(self, script: str, timeout: float = BOOT_S) -> str:
        """Runs a shell script in it; returns the output."""
        answer = self.dir / "answer"
        answer.unlink(missing_ok=True)
        (self.dir / "command.new").write_text(script, encoding="utf-8")
        (self.dir / "command.new").rename(self.dir / "command")
        wait_until(answer.exists, timeout, f"the end of '{script}'", 0.1)
        return answer.read_text(encoding="utf-8")
