# SPDX-License-Identifier: Apache-2.0
"""`make demo` passes, fails loudly when something does not work, and never leaves anything."""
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
from kit.product.browser import Browser

# One after the other: they share the build's demo directory, and each looks for what is left.
pytestmark = [pytest.mark.plain_build, pytest.mark.xdist_group("demo")]
HOST_MOUNT = re.compile(r"/(run|etc|var|tmp|dev/shm|proc|sys)(/|$)|.*/msk-demo-")
OTHER_TEST = re.compile(r"/tmp/(msk-(?!demo-)|pytest-)")
PR_SET_CHILD_SUBREAPER = 36
PROGRAMS = ("masakari-api", "masakari-engine", "masakari-hostmonitor", "masakari-instancemonitor",
            "masakari-manage", "masakari-status")
PAGE = BUILD / "demo" / "report.html"
TEXTS = "return [...document.querySelectorAll(arguments[0])].map(each => each.textContent.trim())"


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


def test_the_demo_passes(nothing_left):
    process = demo()
    output, _ = process.communicate(timeout=900)  # a quiet machine with two cores needs 90 s
    print(output)
    assert process.returncode == 0
    assert "PASSED in" in output
    assert output.count("✓") == 10 and "✗" not in output
    for moment in ("killed", "seen", "accepted", "claimed", "started", "guest alive"):
        assert output.count(f"\n  {moment} ") == 3, moment
    assert "\033" not in output
    assert max(map(len, output.splitlines()[:-2])) <= 80
    check_status(output)
    check_consoles(output)
    check_page()


def check_status(output):
    """The forecast comes before the power cut, and the held recovery is shown with its remedy."""
    forecast = output.partition("$ masakari-status what-if h1")[2].partition("h1 is cut")[0]
    assert re.search(r"web +h1 +running +yes", forecast), forecast
    hosts = output.partition("$ masakari-status hosts")[2].partition("can be fenced again")[0]
    held = re.search(r"(h\d) +kvm +fencing", hosts)
    assert held and f"masakari-manage host confirm-off {held[1]}" in hosts, hosts


def check_consoles(output):
    """In acts 4 and 5 the guest goes on on another host, with the next number."""
    said = re.findall(r"on (h\d)  guest alive, boot (\w+), .*, wrote (\d+)$", output, re.MULTILINE)
    changes = [(old, new) for old, new in zip(said, said[1:]) if old[0] != new[0]]
    assert len(changes) == 2, said
    for (_, old_boot, old_number), (_, new_boot, new_number) in changes:
        assert old_boot != new_boot
        assert int(new_number) - int(old_number) in (1, 2)


def check_page():
    """It has a timeline of both hosts, and says why the second one had to wait."""
    with Browser() as browser:
        browser.look(1280)
        browser.open(PAGE)
        titles = browser.run(TEXTS, "section h2")
        assert "Host h1 failed" in titles and len([t for t in titles if t.endswith(" failed")]) == 2
        moved = [row for row in browser.run(TEXTS, "tbody th") if row.startswith("web")]
        assert len(moved) == 2 and any("h1 →" in row for row in moved), moved
        widths = browser.run("return [...document.querySelectorAll('rect.done, rect.held')]"
                             ".map(bar => bar.getBoundingClientRect().width)")
        assert len(widths) == 3 and min(widths) > 2, widths
        assert any("is not known to be off" in why for why in browser.run(TEXTS, "p.why"))
        assert browser.run("return performance.getEntriesByType('resource').length") == 0
        assert browser.complaints() == []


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
