# SPDX-License-Identifier: Apache-2.0
"""Live migrations between two real hosts: only the host that a guest runs on may report it."""
import os
import shutil
import subprocess
import time

import pytest

from kit.host import Host, short_directory, wait_until
from kit.kvm import guest
from kit.product.monitoring import Monitoring

FAST, SLOW = 1000, 1  # MiB a second
FILLED_MIB = 64  # so many seconds a slow migration takes


def filled_guest(uuid, content):
    """The XML of a guest with a file in its memory: one that is empty is migrated in no time."""
    content.write_bytes(os.urandom(FILLED_MIB << 20))
    loader = f"loader,file={content},addr=0x1000000,force-raw=on"
    return guest.firmware("vm", uuid=uuid, memory=FILLED_MIB + 32).replace(
        "<domain ", "<domain xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0' ").replace(
        "</domain>", "<qemu:commandline><qemu:arg value='-device'/>"
        f"<qemu:arg value='{loader}'/></qemu:commandline></domain>")


class Pair:
    """Two hosts with a monitor each; the guest "vm" runs on the first."""

    def __init__(self, hosts, shared):
        self.hosts = hosts
        self.shared = shared
        self.watches = [Monitoring(host) for host in hosts]
        self.uuid = guest.new_uuid()
        self.libvirtds = [host.libvirtd() for host in hosts]
        for watch in self.watches:
            watch.start_api()
            watch.start_monitor()
        hosts[0].start_guest(filled_guest(self.uuid, shared / "memory"))
        self.watches[0].wait_log("watching QEMU")

    def migrate(self, speed=FAST):
        """Begins to migrate the guest to the second host; returns virsh."""
        self.hosts[0].virsh("migrate-setspeed", "vm", str(speed))
        return subprocess.Popen(
            ["virsh", "-c", self.hosts[0].libvirt_uri(), "migrate", "--live", "--undefinesource",
             "--persistent", "vm", self.hosts[1].libvirt_uri(), "--migrateuri",
             f"unix://{self.shared}/{time.monotonic_ns()}.sock"],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)

    def wait_incoming(self):
        """Until the second monitor watches the QEMU that the guest is to arrive in."""
        self.watches[1].wait_log("watching QEMU")

    def close(self):
        for watch in self.watches:
            watch.services.stop()


@pytest.fixture(name="pair")
def fixture_pair():
    shared = short_directory("migrate")
    try:
        with Host("h1", binds=[shared]) as first, Host("h2", binds=[shared]) as second:
            pair = Pair([first, second], shared)
            yield pair
            for watch in pair.watches:
                watch.stop_cleanly()
            pair.close()
    finally:
        shutil.rmtree(shared, ignore_errors=True)


def test_a_guest_that_arrived_is_reported_by_its_new_host_alone(pair):
    assert pair.migrate().wait(timeout=60) == 0
    pair.watches[0].wait_log("event 0, type 5, detail 3")  # STOPPED, MIGRATED
    pair.hosts[1].kill_guest("vm")
    pair.watches[1].wait_posts(1)
    pair.watches[1].wait_log("event 0, type 5, detail 5")
    assert [watch.life() for watch in pair.watches] == [[], ["STOPPED_FAILED"]]


@pytest.mark.full
def test_a_cancelled_migration_is_no_failure(pair):
    virsh = pair.migrate(SLOW)
    pair.wait_incoming()
    pair.hosts[0].virsh("domjobabort", "vm")
    assert virsh.wait(timeout=60) != 0
    pair.watches[1].wait_log("its QEMU on this host has ended: not reported")
    assert pair.watches[1].posts() == []
    pair.hosts[0].kill_guest("vm")  # it runs where it was, and is watched there
    pair.watches[0].wait_posts(1)
    assert pair.watches[0].life() == ["STOPPED_FAILED"]


@pytest.mark.full
def test_the_qemu_of_an_incoming_guest_is_killed(pair):
    virsh = pair.migrate(SLOW)
    pair.wait_incoming()
    pair.hosts[1].kill_guest("vm")
    assert virsh.wait(timeout=60) != 0
    pair.watches[1].wait_log("its QEMU on this host has ended: not reported")
    assert [watch.life() for watch in pair.watches] == [[], []]
    assert pair.hosts[0].virsh("domstate", "vm") == "running"


def test_a_monitor_that_starts_during_a_migration(pair):
    assert pair.watches[1].monitor.stop() == 0
    virsh = pair.migrate(SLOW)
    wait_until(lambda: pair.hosts[1].qemu_pid("vm"), 60, "the incoming QEMU")
    pair.watches[1].start_monitor()
    pair.wait_incoming()
    pair.hosts[0].virsh("domjobabort", "vm")
    assert virsh.wait(timeout=60) != 0
    pair.watches[1].wait_log("its QEMU on this host has ended: not reported")
    assert pair.watches[1].posts() == []


def test_the_qemu_that_was_left_behind_dies(pair):
    """The new host's libvirtd hangs when the guest is handed over: the old QEMU stays, paused."""
    virsh = pair.migrate(SLOW)
    pair.wait_incoming()
    pair.libvirtds[1].hang()
    pair.hosts[0].virsh("migrate-setspeed", "vm", str(FAST))
    pair.watches[0].wait_log("event 0, type 3, detail 1")  # SUSPENDED, MIGRATED
    pair.hosts[0].kill_guest("vm")
    pair.watches[0].wait_log("its QEMU on this host has ended: not reported")
    assert pair.watches[0].life() == []
    pair.libvirtds[1].signal(18)  # SIGCONT
    virsh.wait(timeout=60)
