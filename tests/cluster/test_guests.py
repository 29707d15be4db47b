# SPDX-License-Identifier: Apache-2.0
"""A host of a real cluster dies, and its guest lives on another: Pacemaker, monitors, API, engine
and libvirt, as an operator without OpenStack has them. Each guest writes the name of its run on its
disk, which all hosts share: a test fails when two do so at a time."""
import time

import pytest

from kit.host import Host, wait_until
from kit.kvm import guest
from kit.kvm.witness import Witness
from kit.pacemaker.guest_cluster import GuestCluster


def check_finished(it):
    """The recovery has ended, and the guest is alone."""
    wait_until(lambda: it.api.rest.notifications()[-1]["status"] == "finished", 60, "the end")


def test_a_host_dies_and_its_guest_lives_on():
    with GuestCluster() as it:
        disk = it.start_guest("h3", "guest")
        first, began = disk.writer(), time.monotonic()
        it.cluster.crash("h3")
        disk.wait_writer(but=first)
        print(f"the guest wrote {time.monotonic() - began:.1f} s after its host had died")
        check_finished(it)


def wait_state(it, name, state):
    wait_until(lambda: it.state(name) == state, 180, f"{name} to be {state}", 0.5)


def check_writing(disks):
    """Each guest goes on writing."""
    for disk in disks:
        count = disk.count()
        wait_until(lambda disk=disk, count=count: disk.count() > count, 60,
                   f"writes on {disk.path}")


@pytest.mark.full
@pytest.mark.parametrize("state", ["returning", "in_service"])
def test_a_host_dies_returns_and_dies_again(state):
    """Nothing is posted by hand. The second failure comes before or after an operator has taken the
    host back."""
    with GuestCluster() as it:
        for name in it.cluster.names:
            it.start_instance_monitor(name)
        stays, returns = disks = [it.start_guest("h3", name) for name in ("stays", "returns")]
        first = [disk.writer() for disk in disks]
        wait_until(lambda: not it.domains("h3", "--autostart"), 60, "the engine to take autostart")
        it.cluster.crash("h3")
        for disk, writer in zip(disks, first):
            disk.wait_writer(but=writer)
        wait_state(it, "h3", "down")
        second = [disk.writer() for disk in disks]

        it.boot("h3")
        wait_state(it, "h3", "returning")
        wait_until(lambda: not it.domains("h3", "--all"), 60, "h3 to be cleaned", 0.2)
        if state == "in_service":
            it.engines.manage("host", "return", "h3")
        it.migrate("returns", "h1" if "returns" in it.domains("h1") else "h2", "h3")
        check_writing(disks)
        assert [disk.writer() for disk in disks] == second
        assert (it.domains("h3"), it.state("h3")) == (["returns"], state)

        it.cluster.crash("h3")
        returns.wait_writer(but=second[1], timeout=180)
        wait_state(it, "h3", "down")
        check_writing(disks)
        assert stays.writer() == second[0]
        assert sorted(it.domains("h1") + it.domains("h2")) == ["returns", "stays"]


@pytest.mark.full
def test_python_monitors_beside_ours():
    """As while a cloud moves over. They claim that a host is dead before it is fenced; its guest is
    started elsewhere once our monitors have proof, and only once."""
    with GuestCluster() as it:
        python = [it.start_python(name, monitoring_interval=1) for name in ("h1", "h2")]
        disk = it.start_guest("h3", "guest")
        it.wait_seen(python, "h3")
        first = disk.writer()
        it.cluster.power.order = "hang"
        it.cluster.cut("h3")
        wait_until(it.api.rest.notifications, 120, "the report of a Python monitor")
        it.engines.wait_for_turns()
        assert disk.writer() == first
        it.cluster.power.order = "obey"
        second = disk.wait_writer(but=first)
        check_finished(it)
        it.wait_idle(15)  # the other monitors report it, too
        it.engines.wait_for_turns()
        assert disk.writer() == second


@pytest.mark.parametrize("cut", ["cut", pytest.param("deafen", marks=pytest.mark.full)])
def test_a_guest_stays_alone_while_its_host_is_cut_off(cut):
    """It goes on writing there until fencing works; only then it runs elsewhere."""
    with GuestCluster(options={"stonith_wait": 2, "ipmi_retry_max": 0}) as it:
        disk = it.start_guest("h3", "guest")
        first = disk.writer()
        it.cluster.power.order = "refuse"
        getattr(it.cluster, cut)("h3")
        wait_until(it.api.rest.notifications, 120, "the first report")
        it.engines.wait_for_turns()
        assert disk.writer() == first
        it.cluster.power.order = "obey"
        disk.wait_writer(but=first)
        assert not it.cluster.is_on("h3")
        check_finished(it)


def test_a_second_guest_on_a_disk_is_noticed():
    """What the other tests rely on."""
    with Host("h1") as host:
        host.libvirtd()
        disk = Witness(host.dir / "shared.img")
        host.start_guest(guest.firmware("one", devices=[disk.device()]))
        first = disk.wait_writer()
        host.kill_guest("one")
        wait_until(lambda: host.virsh("domstate", "one") == "shut off", 60, "libvirt to see it")
        host.virsh("start", "one")
        disk.wait_writer(but=first)
        count = disk.count()
        wait_until(lambda: disk.count() > count + 2, 60, "the guest to go on")
        assert not disk.twice()
        host.start_guest(guest.firmware("two", devices=[disk.device()]))
        wait_until(disk.twice, 60, "a guest to notice the other")
