# SPDX-License-Identifier: Apache-2.0
"""The demo's guest: Debian's own kernel and an initramfs with nothing but busybox.

The kernel package is downloaded and unpacked, not installed; a second run uses what the first
one left in the cache directory. A guest of this image writes to its serial console, five times
a second, "guest alive, boot 1b9d6bcd, up 2.31 s". With the word DISK in its command line it also
counts on its disk, which has to begin with a number, and ends the line with ", wrote 17".
"""
import gzip
import lzma
import os
import pathlib
import re
import shutil
import stat
import subprocess
import tempfile
import time

from kit.kvm import guest

KERNEL_PACKAGE = "linux-image-cloud-amd64"
BUSYBOX = "/bin/busybox"
DISK = "disk"
ALIVE = re.compile(r"^guest alive, boot ([0-9a-f]{8}), up ([0-9.]+) s(?:, wrote (\d+))?\s*$",
                   re.MULTILINE)
# What the kernel needs to see a virtio disk, in this order.
MODULES = ("virtio_ring", "virtio", "virtio_pci_legacy_dev", "virtio_pci_modern_dev", "virtio_pci",
           "virtio_blk")

INIT = f"""\
#!/bin/busybox sh
/bin/busybox mount -t devtmpfs dev /dev
/bin/busybox mount -t proc proc /proc
read -r boot </proc/sys/kernel/random/boot_id
if [ "$1" = {DISK} ]; then
    for module in {' '.join(MODULES)}; do
        [ ! -e /$module.ko ] || /bin/busybox insmod /$module.ko
    done
    read -r count </dev/vda
fi
while :; do
    read -r up idle </proc/uptime
    line="guest alive, boot ${{boot%%-*}}, up $up s"
    if [ "$1" = {DISK} ]; then
        count=$((count + 1))
        echo $count | /bin/busybox dd of=/dev/vda conv=fsync 2>/dev/null
        line="$line, wrote $count"
    fi
    echo "$line" >/dev/ttyS0
    /bin/busybox sleep 0.2
done
"""


class ImageError(Exception):
    """The image cannot be made; the message says why and what helps."""


def _cpio_entry(number, name, mode, data=b"", device=(0, 0)):
    """One entry of a "newc" archive: an ASCII header, the name and the data, padded to 4 bytes."""
    fields = [number, mode, 0, 0, 1, 0, len(data), 0, 0, *device, len(name) + 1, 0]
    entry = b"070701" + b"".join(b"%08X" % field for field in fields) + name.encode() + b"\0"
    entry += b"\0" * (-len(entry) % 4)
    return entry + data + b"\0" * (-len(data) % 4)


def write_initramfs(path, modules, init=INIT):
    """Writes the initramfs: busybox, /init, a console, the mount points and the kernel modules of a
    directory."""
    if not os.access(BUSYBOX, os.X_OK):
        raise ImageError(f"{BUSYBOX} is missing: install the package busybox-static")
    directory, program = stat.S_IFDIR | 0o755, stat.S_IFREG | 0o755
    entries = [(name, directory, b"", (0, 0)) for name in ("bin", "dev", "proc")]
    entries += [("dev/console", stat.S_IFCHR | 0o600, b"", (5, 1)),
                ("bin/busybox", program, pathlib.Path(BUSYBOX).read_bytes(), (0, 0)),
                ("init", program, init.encode(), (0, 0))]
    entries += [(file.name, program, file.read_bytes(), (0, 0)) for file in modules.glob("*.ko")]
    entries.append(("TRAILER!!!", 0, b"", (0, 0)))
    archive = b"".join(_cpio_entry(number, *entry) for number, entry in enumerate(entries, 1))
    path.write_bytes(gzip.compress(archive, 1))


def _run(argv, cwd):
    result = subprocess.run(argv, cwd=cwd, capture_output=True, text=True, check=False,
                            env={**os.environ, "LC_ALL": "C"})
    if result.returncode != 0:
        raise ImageError(f"'{' '.join(argv)}' failed:\n{result.stdout}{result.stderr}".rstrip())
    return result.stdout


def _one(directory, pattern):
    found = sorted(pathlib.Path(directory).glob(pattern))
    if not found:
        raise ImageError(f"there is no {pattern} below {directory}")
    return found[-1]


def _take_kernel(root, target, modules=MODULES):
    """Copies the kernel and some of its modules out of a Debian below `root` into the new
    directory `target`, which is there in full or not at all."""
    kernel = _one(root, "boot/vmlinuz-*")
    part = pathlib.Path(tempfile.mkdtemp(dir=target.parent))
    shutil.copyfile(kernel, part / "vmlinuz")
    version = kernel.name.removeprefix("vmlinuz-")
    files = f"lib/modules/{version}/kernel/*/*/*.ko*"
    for module in (*pathlib.Path(root).glob(files), *pathlib.Path(root, "usr").glob(files)):
        name, _, packed = module.name.partition(".ko")
        if name in modules:
            data = module.read_bytes()
            (part / f"{name}.ko").write_bytes(lzma.decompress(data) if packed else data)
    part.rename(target)


def download_kernel(target, modules=MODULES):
    """Makes the directory `target` with the kernel of Debian's package and some of its modules."""
    with tempfile.TemporaryDirectory(dir=target.parent) as scratch:
        depends = _run(["apt-cache", "depends", KERNEL_PACKAGE], scratch)
        package = re.search(r"Depends: (linux-image-\S+)", depends)
        if package is None:
            raise ImageError(f"apt knows no package {KERNEL_PACKAGE}: run 'apt-get update'")
        _run(["apt-get", "-q", "-o", "APT::Sandbox::User=root", "download", package[1]], scratch)
        _run(["dpkg", "-x", str(_one(scratch, "*.deb")), "unpacked"], scratch)
        _take_kernel(f"{scratch}/unpacked", target, modules)


def prepare(cache, say, installed="/"):
    """Makes the image in the directory cache unless it is there already; say(text) tells what
    takes time. Where nothing can be downloaded, the kernel of the Debian below `installed` does
    as well. Returns the paths of kernel and initramfs."""
    cache.mkdir(parents=True, exist_ok=True)
    kernel, initramfs = cache / "kernel", cache / "initramfs.gz"
    if os.uname().machine != "x86_64":
        raise ImageError(f"the demo's guest is an amd64 one, this machine is {os.uname().machine}")
    if not kernel.exists():
        say(f"downloading Debian's kernel package for {KERNEL_PACKAGE}")
        try:
            download_kernel(kernel)
        except ImageError as error:
            if list(pathlib.Path(installed, "boot").glob("vmlinuz-*-amd64")):
                say(f"no download ({str(error).splitlines()[-1]}); using the installed kernel")
                _take_kernel(installed, kernel)
            else:
                say("no download: once more with fresh package lists")
                _run(["apt-get", "-q", "update"], cache)
                download_kernel(kernel)
    write_initramfs(initramfs, kernel)
    return kernel / "vmlinuz", initramfs


def kvm_boots(kernel, initramfs, cache, timeout_s=5.0):
    """Whether this machine's KVM runs a Linux guest; some nested ones do not. The answer is
    kept in the cache directory for this kernel of the machine."""
    answer = cache / f"kvm-{os.uname().release}"
    if answer.exists():
        return answer.read_text(encoding="ascii").strip() == "yes"
    boots = os.access("/dev/kvm", os.R_OK | os.W_OK) and _try_kvm(kernel, initramfs, timeout_s)
    answer.write_text("yes\n" if boots else "no\n", encoding="ascii")
    return boots


def _try_kvm(kernel, initramfs, timeout_s):
    process = subprocess.Popen(
        ["qemu-system-x86_64", "-machine", "pc,accel=kvm", "-m", "128", "-nodefaults", "-display",
         "none", "-serial", "stdio", "-no-reboot", "-kernel", str(kernel), "-initrd",
         str(initramfs), "-append", guest.LINUX_OPTIONS],
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    os.set_blocking(process.stdout.fileno(), False)
    deadline, seen = time.monotonic() + timeout_s, b""
    try:
        while time.monotonic() < deadline and process.poll() is None:
            seen += process.stdout.read() or b""
            if ALIVE.search(seen.decode(errors="replace")):
                return True
            time.sleep(0.02)
        return False
    finally:
        process.kill()
        process.wait()
        process.stdout.close()
