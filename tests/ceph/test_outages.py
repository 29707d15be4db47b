# SPDX-License-Identifier: Apache-2.0
"""The table "What the engine does" of docs/install/ceph.md, for each backend and storage.

Each row runs on plain KVM hosts with both storages, and with Nova on one of them. The probes, which
differ by storage, are the same for both backends, and a site with Nova takes minutes to start.
"""
import time

import pytest

from kit.host import wait_until
from kit.real_chain.chain import HOSTS, LIMIT_S
from kit.storage.ceph import INSTANCE_POOL
from kit.storage.storage_sites import KvmOnCeph, KvmOnDirectory, Nova, NovaOnCeph, NovaOnDirectory

pytestmark = [pytest.mark.full, pytest.mark.timeout(1500)]
KVM = [KvmOnDirectory, KvmOnCeph]
IMPATIENT = {"fence_on_storage_loss": "true", "storage_loss_timeout": 30}


def wait_for(look, what):
    return wait_until(look, LIMIT_S, what, 1)


def assert_goes_on(guest, writer, host):
    count = guest.disk.count()
    wait_for(lambda: guest.disk.count() > count + 2, "the guest to go on")
    assert (guest.disk.writer(), guest.hosts(), guest.disk.twice()) == (writer, [host], False)


def wait_restarted(guest, writer):
    """Returns its host."""
    writer = guest.disk.wait_writer(but=writer, timeout=LIMIT_S, interval=0.5)
    host, = guest.hosts()
    assert_goes_on(guest, writer, host)
    return host


@pytest.mark.parametrize("kind", [*KVM, NovaOnDirectory])
def test_a_short_outage_moves_nothing_and_a_crash_waits_for_its_end(kind):
    with kind(fence_on_storage_loss="true") as site:
        steady, crashed = site.guest("cmp3", "steady"), site.guest("cmp3", "crashed")
        writers = [guest.disk.writer() for guest in (steady, crashed)]
        site.lose("cmp3")
        site.wait_lost("cmp3")
        assert "would hang" in site.manage("host", "drain", "cmp3", "--dry-run").stderr
        crashed.crash()
        wait_for(lambda: "it comes back with that storage" in site.status("hosts"), "the crash")
        assert site.status("hosts").startswith("2 instances are down")  # the other one hangs
        site.services.wait_for_turns()
        assert crashed.hosts() == []
        site.restore("cmp3")
        assert wait_restarted(crashed, writers[1]) == "cmp3"
        assert_goes_on(steady, writers[0], "cmp3")
        site.wait_lost()


@pytest.mark.parametrize("kind, fault", [*((kind, "lose") for kind in [*KVM, NovaOnCeph]),
                                         (KvmOnDirectory, "fail"), (NovaOnDirectory, "fail")])
def test_a_host_is_fenced_after_a_long_outage(kind, fault):
    with kind(**IMPATIENT) as site:
        guests = site.guest("cmp3", "steady"), site.guest("cmp3", "crashed")
        writers = [guest.disk.writer() for guest in guests]
        getattr(site, fault)("cmp3")
        site.wait_lost("cmp3")
        guests[1].crash()
        assert "cmp3" not in [wait_restarted(*each) for each in zip(guests, writers)]
        assert [site.is_on(name) for name in HOSTS] == [True, True, False]


@pytest.mark.parametrize("kind", [*KVM, NovaOnCeph])
def test_a_host_without_storage_is_no_target(kind):
    """cmp1 is empty, so it would be the first choice."""
    with kind() as site:
        site.guest("cmp2", "filler")
        guest = site.guest("cmp3", "a")
        writer = guest.disk.writer()
        site.lose("cmp1")
        site.wait_lost("cmp1")
        assert "masakari-manage host fence cmp1" in site.status("hosts")
        assert "no_host" in site.status("what-if", "cmp2", "cmp3", "--json")
        site.die("cmp3")
        assert wait_restarted(guest, writer) == "cmp2"
        if isinstance(site, Nova):
            wait_for(lambda: site.chain.nova.services()["cmp1"]["status"] == "disabled", "that")
            site.restore("cmp1")
            site.chain.wait_in_service("cmp1")
        assert site.is_on("cmp1")


def lose_everywhere(site, is_lost):
    for name in filter(site.is_on, HOSTS):
        (site.lose if is_lost else site.restore)(name)


def fill_the_pool(site, is_full):
    site.ceph.run("ceph", "osd", "pool", "set-quota", INSTANCE_POOL, "max_objects", int(is_full))


@pytest.mark.parametrize("kind, outage", [
    *((kind, lose_everywhere) for kind in [*KVM, NovaOnDirectory]),
    (KvmOnCeph, fill_the_pool), (NovaOnCeph, fill_the_pool)])
def test_a_common_outage_holds_every_recovery(kind, outage):
    with kind(**IMPATIENT) as site:
        steady, victim = site.guest("cmp2", "steady"), site.guest("cmp3", "victim")
        writers = [guest.disk.writer() for guest in (steady, victim)]
        outage(site, True)
        site.wait_lost(*HOSTS)
        site.die("cmp3")
        wait_for(lambda: "gate 'storage'" in site.status("hosts"), "the gate to hold")
        time.sleep(IMPATIENT["storage_loss_timeout"] + 5)
        site.services.wait_for_turns()
        assert victim.hosts() == []
        assert "is not at fault" in site.manage("host", "fence", "cmp2", "--yes").stderr
        outage(site, False)
        wait_restarted(victim, writers[1])
        assert_goes_on(steady, writers[0], "cmp2")
        assert site.is_on("cmp1")


@pytest.mark.parametrize("kind", [*KVM, NovaOnCeph])
def test_a_target_has_just_lost_its_storage(kind):
    """Nobody knows that yet, so the start hangs there. Only libvirt with Ceph can abort it."""
    with kind(storm_segment_percent=0, storm_percent=0) as site:
        site.guest("cmp1", "filler")
        guest = site.guest("cmp3", "a")
        writer = guest.disk.writer()
        site.lose("cmp2")
        site.die("cmp3")
        if kind is KvmOnCeph:
            wait_for(lambda: guest.hosts() == ["cmp2"], "the start")
        else:
            wait_for(lambda: site.manage("host", "fence", "cmp2", "--yes").returncode == 0,
                     "consent")
            assert guest.disk.writer() == writer
            wait_for(lambda: not site.is_on("cmp2"), "the fencing")
        assert wait_restarted(guest, writer) == "cmp1"


def test_a_host_that_boots_without_its_storage_does_not_return_by_itself():
    with KvmOnDirectory(**IMPATIENT, auto_return="true", auto_return_after=30) as site:
        guest = site.guest("cmp3", "a")
        writer = guest.disk.writer()
        site.lose("cmp3")
        wait_restarted(guest, writer)
        site.kvm.at_boot, site.kvm.monitor_options = lambda host: None, {}
        site.kvm.boot("cmp3", uptime_s=5)
        site.kvm.monitor("cmp3")
        wait_for(lambda: "it is no longer probed" in site.status("hosts"), "the new report")
        wait_for(lambda: "it does not reach its storage" in site.status("hosts", "--json"),
                 "the return to wait")
        assert site.manage("host", "return", "cmp3").returncode == 0
        site.wait_lost()


def test_a_host_that_boots_without_its_mount_is_not_taken_back():
    with KvmOnDirectory(**IMPATIENT) as site:
        guest = site.guest("cmp3", "a")
        writer = guest.disk.writer()
        site.lose("cmp3")
        wait_restarted(guest, writer)
        site.kvm.at_boot = lambda host: None
        site.kvm.boot("cmp3", uptime_s=5)
        site.kvm.monitor("cmp3")
        wait_for(lambda: "is missing: nothing is mounted" in site.status("hosts"), "the new report")
        assert "--accept-storage" in site.manage("host", "return", "cmp3").stderr
        wait_for(lambda: site.manage("host", "return", "cmp3", "--accept-storage").returncode == 0,
                 "the return")
        site.wait_lost()
