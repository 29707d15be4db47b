# SPDX-License-Identifier: Apache-2.0
"""`make demo` fails loudly when something does not work, and never leaves anything. That it passes
is tested in tests/bare."""
import ctypes
import gzip
import importlib
import lzma
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile

import pytest

from kit.host import BUILD, ROOT, wait_until

# One after the other: they share the build's demo directory, and each looks for what is left.
pytestmark = [pytest.mark.plain_build, pytest.mark.xdist_group("demo")]
HOST_MOUNT = re.compile(r"/(run|etc|var|tmp|dev/shm|proc|sys)(/|$)|.*/msk-demo-")
OTHER_TEST = re.compile(r"/tmp/(msk-(?!demo-)|pytest-)")
PR_SET_CHILD_SUBREAPER = 36
PROGRAMS = ("masakari-api", "masakari-engine", "masakari-hostmonitor", "masakari-instancemonitor",
            "masakari-manage", "masakari-status")


def mounts():
    """The mounts of this machine where a host puts its own; other programs may mount elsewhere."""
    lines = pathlib.Path("/proc/self/mountinfo").read_text(encoding="utf-8").splitlines()
    found = [line.split(" ", 6)[4] for line in lines]
    return sorted(point for point in found
                  if HOST_MOUNT.match(point) and not OTHER_TEST.match(point))


def children():
    """The children of this process that still run."""
    found = []
    for task in os.listdir("/proc/self/task"):
        try:
            text = pathlib.Path(f"/proc/self/task/{task}/children").read_text(encoding="ascii")
        except (FileNotFoundError, ProcessLookupError):  # a thread that ended just now
            continue
        found += map(int, text.split())
    return found


def reap(known):
    """Takes the dead among the adopted; returns those that live."""
    living = []
    for pid in set(children()) - known:
        if os.waitpid(pid, os.WNOHANG) == (0, 0):
            living.append(pid)
    return living


@pytest.fixture
def nothing_left(monkeypatch):
    """Adopts whatever the demo leaves behind, and fails if that is anything."""
    libc = ctypes.CDLL(None)
    assert libc.prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) == 0
    directory = tempfile.mkdtemp(prefix="msk-demo-", dir="/tmp")
    monkeypatch.setenv("MSK_TMP", directory)
    known, before = set(children()), mounts()
    yield
    wait_until(lambda: not reap(known), what="the end of every process of the demo")
    libc.prctl(PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0)
    left = os.listdir(directory)
    shutil.rmtree(directory)
    assert mounts() == before
    assert left == []


def demo(build=BUILD, **kwargs):
    """Starts the demo as the Makefile does."""
    env = {**os.environ, "MSK_BUILD": str(build), "PYTHONPATH": str(ROOT / "tests"),
           "PYTHONIOENCODING": "utf-8"}
    return subprocess.Popen([sys.executable, str(ROOT / "demo" / "demo.py")], env=env, cwd=ROOT,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                            encoding="utf-8", **kwargs)


def broken_build(directory, broken):
    """A build directory with links to the real programs, but one of them ends at once."""
    for name in ("src/cmd", "tests/kit", "demo"):
        (directory / name).mkdir(parents=True)
    targets = [f"src/cmd/{name}" for name in PROGRAMS] + ["tests/kit/hostns"]
    (directory / "build.ninja").write_text(f"build {' '.join(targets)}: phony\n", encoding="ascii")
    (directory / "tests/kit/hostns").symlink_to(BUILD / "tests/kit/hostns")
    if (BUILD / "demo" / "cache").exists():
        (directory / "demo/cache").symlink_to(BUILD / "demo" / "cache")
    for name in PROGRAMS:
        if name == broken:
            (directory / "src/cmd" / name).write_text("#!/bin/sh\necho out of order\nexit 70\n")
            (directory / "src/cmd" / name).chmod(0o755)
        else:
            (directory / "src/cmd" / name).symlink_to(BUILD / "src/cmd" / name)
    return directory


@pytest.mark.parametrize("broken", [
    "masakari-manage", pytest.param("masakari-engine", marks=pytest.mark.full),
    pytest.param("masakari-hostmonitor", marks=pytest.mark.full)])
def test_a_failure_is_loud_and_leaves_nothing(tmp_path, nothing_left, broken):
    process = demo(broken_build(tmp_path / "build", broken))
    output, _ = process.communicate(timeout=600)
    assert process.returncode == 1
    assert "The demo failed" in output
    assert broken in output and "out of order" in output and "status 70" in output
    assert str(tmp_path / "build/demo/logs") in output


@pytest.mark.parametrize("number", [
    signal.SIGKILL, pytest.param(signal.SIGINT, marks=pytest.mark.full),
    pytest.param(signal.SIGTERM, marks=pytest.mark.full)])
def test_a_demo_cut_short_leaves_nothing(nothing_left, number):
    process = demo()
    for line in process.stdout:
        if line.startswith("Act 1"):
            break
    process.send_signal(number)
    process.stdout.read()
    process.stdout.close()
    assert process.wait(timeout=60) in (-number, 128 + number)


DEBIAN_12 = 'PRETTY_NAME="Debian GNU/Linux 12 (bookworm)"\nVERSION_ID="12"\nID=debian\n'


@pytest.mark.parametrize("release, user, machine, said", [
    (DEBIAN_12, 0, "x86_64", None),
    (DEBIAN_12.replace("12", "13"), 0, "x86_64", None),
    (DEBIAN_12, 1000, "x86_64", "run 'sudo make demo'"),
    (DEBIAN_12, 0, "aarch64", "this is Debian GNU/Linux 12 (bookworm) on aarch64"),
    (DEBIAN_12.replace("12", "11"), 0, "x86_64", "needs Debian 12 or 13"),
    ('PRETTY_NAME="Ubuntu 24.04"\nVERSION_ID="24.04"\nID=ubuntu\nID_LIKE=debian\n', 1000, "x86_64",
     "this is Ubuntu 24.04 on x86_64: run 'make demo' as root in a virtual machine with Debian"),
    (None, 0, "x86_64", "needs Debian 12 or 13"),
])
def test_a_machine_that_cannot_run_it_gets_one_sentence(tmp_path, release, user, machine, said):
    for name, answer in {"id": user, "uname": machine}.items():
        (tmp_path / name).write_text(f"#!/bin/sh\necho {answer}\n", encoding="ascii")
        (tmp_path / name).chmod(0o755)
    if release is not None:
        (tmp_path / "os-release").write_text(release, encoding="ascii")
    done = subprocess.run([ROOT / "demo/check-machine.sh", tmp_path / "os-release"], text=True,
                          env={"PATH": f"{tmp_path}:/usr/bin"}, capture_output=True, check=False)
    if said is None:
        assert (done.returncode, done.stderr) == (0, "")
    else:
        assert done.returncode == 1 and said in done.stderr and done.stderr.count("\n") == 1


def apt_stub(tmp_path, monkeypatch, answers):
    """Stands in for apt and dpkg: a download works once the lists are fresh."""
    programs = {
        "apt-cache": 'echo "  Depends: linux-image-6"',
        "apt-get": f'case "$*" in *update) {answers}; touch {tmp_path}/fresh ;;'
                   f' *) [ -e {tmp_path}/fresh ] && echo deb >x.deb ;; esac',
        "dpkg": 'mkdir -p unpacked/boot && echo kernel >unpacked/boot/vmlinuz-6',
    }
    for name, text in programs.items():
        path = tmp_path / name
        path.write_text(f"#!/bin/sh\n{text}\n", encoding="ascii")
        path.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")


@pytest.fixture
def guest_image(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "demo")
    return importlib.import_module("guest_image")


@pytest.mark.parametrize("installed, network, kernel", [
    (None, True, "kernel\n"), ("installed", True, "installed"), ("installed", False, "installed"),
    (None, False, None),
])
def test_where_the_kernel_comes_from(guest_image, tmp_path, monkeypatch, installed, network,
                                     kernel):
    apt_stub(tmp_path, monkeypatch, "true" if network else "exit 100")
    drivers = tmp_path / "root/usr/lib/modules/7-amd64/kernel/drivers/virtio"
    if installed:
        drivers.mkdir(parents=True)
        (drivers / "virtio.ko.xz").write_bytes(lzma.compress(b"module"))
        (tmp_path / "root/boot").mkdir()
        (tmp_path / "root/boot/vmlinuz-7-amd64").write_text(installed, encoding="ascii")
    cache = tmp_path / "cache"
    if kernel is None:
        with pytest.raises(guest_image.ImageError):
            guest_image.prepare(cache, print, tmp_path / "root")
        assert os.listdir(cache) == []
    else:
        made, initramfs = guest_image.prepare(cache, print, tmp_path / "root")
        assert made.read_text(encoding="ascii") == kernel
        assert sorted(os.listdir(cache)) == ["initramfs.gz", "kernel"]
        assert (b"virtio.ko" in gzip.decompress(initramfs.read_bytes())) == bool(installed)
