# SPDX-License-Identifier: Apache-2.0
"""--check of the monitors: what they see, what they would report, and that nothing is changed."""
import json
import subprocess

import pytest

from kit.product.monitoring import Monitoring
from kit.services import program

GUEST = "11111111-2222-3333-4444-555555555555"


@pytest.fixture(name="it")
def fixture_it():
    with Monitoring() as monitoring:
        monitoring.start_api()
        yield monitoring


def check(it, name="masakari-instancemonitor"):
    return subprocess.run([program(name), "--config-file", it.services.config_file(monitor=True),
                           "--check"], capture_output=True, text=True, timeout=60, check=False)


def test_it_prints_what_it_sees(it):
    done = check(it)
    assert (done.returncode, done.stderr) == (0, "")
    assert "This host reports as h1.\n" in done.stdout
    assert "The API answers" in done.stdout
    assert ") runs.\n" in done.stdout  # the one guest of libvirt's test driver
    assert not it.state.exists() and it.posts() == []


def test_it_prints_what_it_would_report(it):
    """A guest that ran when the monitor last looked, and that was shut down since."""
    it.state.mkdir(parents=True)
    boot_id = open("/proc/sys/kernel/random/boot_id", encoding="ascii").read().strip()
    memory = it.state / "running.json"
    memory.write_text(json.dumps({"version": 1, "boot_id": boot_id, "domains": [
        {"uuid": GUEST, "name": "gone", "pid": 0, "start_time": 0,
         "since": "2026-01-01T00:00:00.000000", "ended": True, "ordered": True,
         "reported": False}]}), encoding="utf-8")
    before = memory.read_bytes()
    done = check(it)
    assert done.returncode == 0
    assert f"Would report LIFECYCLE STOPPED_SHUTDOWN of gone ({GUEST})" in done.stdout
    assert memory.read_bytes() == before and it.posts() == []


def test_an_api_that_is_away_is_said_and_the_rest_is_shown(it):
    it.options["api"]["endpoint"] = "http://127.0.0.1:1/v1"
    done = check(it)
    assert done.returncode == 75
    assert "Notifications cannot be delivered now: POST http://127.0.0.1:1/v1/" in done.stdout
    assert ") runs.\n" in done.stdout
    assert "Failed to connect" in done.stderr


def test_a_libvirt_that_is_away_is_said(it):
    it.options["libvirt"]["connection_uri"] = "qemu+unix:///system?socket=/nowhere"
    done = check(it)
    assert done.returncode == 75
    assert "/nowhere" in done.stderr


def test_other_programs_refuse_it(it):
    done = check(it, "masakari-manage")
    assert done.returncode != 0 and "masakari-manage has no --check; see --help" in done.stderr
