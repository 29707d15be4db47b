# SPDX-License-Identifier: Apache-2.0
"""Hosts that come back, with a real nova-compute whose resume_guests_state_on_host_boot is off."""
import pytest

from kit.host import wait_until
from kit.machines.systemd import Systemd
from kit.product.recovery_site import HOST_BACK
from kit.real_chain.chain import HOSTS, LIMIT_S
from kit.real_chain.chain_instance import OFF, RUNNING, Instance

GRACE_S = 240  # instead of 45 minutes


def host_notifications(chain):
    return [each for each in chain.masakari.rest.notifications()
            if each["type"] == "COMPUTE_HOST" and each["payload"]["event"] == "STOPPED"]


def cancel_failed_recovery(chain, n_earlier):
    """Its retry would come in the middle of another test."""
    def failed():
        return [each["notification_uuid"] for each in host_notifications(chain)[n_earlier:]
                if each["status"] == "error"]

    wait_until(failed, LIMIT_S, "the recovery of the host to fail", 0.5)
    for uuid in failed():
        chain.masakari.manage("recovery", "cancel", uuid)


@pytest.mark.full
def test_an_instance_that_stayed_is_started_when_its_host_returns(chain):
    """No other host takes instances, so the engine leaves it on its dead host."""
    n_earlier = len(host_notifications(chain))
    with (Instance(chain, "stays", "cmp3") as instance, Instance(chain, "off", "cmp3") as off,
          chain.disabled("cmp1", "cmp2")):
        off.stop()
        writer = instance.disk.wait_writer(timeout=LIMIT_S)
        chain.power_cut("cmp3")
        try:
            try:
                cancel_failed_recovery(chain, n_earlier)
            finally:
                chain.boot_host("cmp3")
            instance.disk.wait_writer(but=writer, timeout=LIMIT_S)
            assert [host for host, _ in instance.qemus()] == ["cmp3"]
            instance.wait_idle("active")
            assert not off.qemus()
        finally:
            chain.take_back("cmp3")


@pytest.mark.full
def test_a_host_is_back_before_it_is_fenced(chain):
    with (Instance(chain, "last", "cmp3") as last, Instance(chain, "off", "cmp3") as off,
          Instance(chain, "first", "cmp3", HA_Priority="9") as first):
        off.stop()
        writers = {each: each.disk.writer() for each in (first, last)}
        cut = chain.crash_and_boot("cmp3")
        assert [each.wait_restarted(writer) for each, writer in writers.items()] == ["cmp3"] * 2
        assert first.wait_event("started", cut).at < last.wait_event("started", cut).at
        chain.wait_state("cmp3", "in_service")
        off.settle(OFF, quiet_s=3)
        chain.wait_in_service("cmp3")


@pytest.mark.full
def test_a_host_boots_while_its_instance_is_on_its_way(chain):
    """Whether the evacuation ends before nova-compute has started is Nova's race. The instance
    runs once either way."""
    with Instance(chain, "on-its-way", "cmp3") as instance, chain.disabled("cmp1"):
        writer = instance.disk.writer()
        try:
            with chain.hosts["cmp2"].frozen("nova-compute"):
                chain.power_cut("cmp3")
                try:
                    instance.wait_migration("accepted")
                finally:
                    chain.boot_host("cmp3")
                instance.wait_notified("HOST_BOOTED")
            instance.wait_restarted(writer)
        finally:
            chain.take_back("cmp3")
        instance.settle(RUNNING)


@pytest.mark.full
@pytest.mark.parametrize("maintenance", ["off", "on"])
def test_an_orderly_reboot(chain, maintenance):
    """nova-compute outlives the guest, and records its end as if it had powered itself off."""
    with Instance(chain, "running", "cmp3") as instance, Instance(chain, "off", "cmp3") as off:
        off.stop()
        if maintenance == "on":
            chain.masakari.manage("host", "maintenance", "cmp3", "on")
        with Systemd(chain.cluster["cmp3"]) as systemd:
            systemd.begin_shutdown()
            instance.power_off_from_inside()
            instance.wait_idle("stopped")
        chain.cluster.leave("cmp3")
        chain.power_cut("cmp3")
        chain.boot_host("cmp3")
        chain.wait_nova_compute("cmp3")
        if maintenance == "on":
            instance.settle(OFF, quiet_s=25)  # two heartbeats
            chain.masakari.manage("host", "maintenance", "cmp3", "off")
        instance.settle(RUNNING)
        off.settle(OFF, quiet_s=3)
        assert instance.record.host == "cmp3"
        chain.wait_in_service("cmp3")


@pytest.mark.full
def test_the_site_loses_power(chain):
    """cmp1 is back before the control plane, cmp2 after it, and cmp3 never."""
    # Earlier tests make hosts flap, and the monitors then take minutes to report a return. A host
    # whose failure is still their last word gets no grace from the engine.
    for name in HOSTS:
        chain.reports.finish(chain.reports.post("COMPUTE_HOST", name, HOST_BACK))
    with (Instance(chain, "early", "cmp1") as early, Instance(chain, "late", "cmp2") as late,
          Instance(chain, "never", "cmp3") as never, Instance(chain, "off", "cmp1") as off):
        off.stop()
        writers = {each: each.disk.writer() for each in (early, late, never)}
        chain.cut_control_plane()
        for name in HOSTS:
            cut = chain.power_cut(name)
        chain.monitoring.options = {"startup_grace": GRACE_S}
        try:
            chain.boot_host("cmp1", nova_compute=False)  # it exits without Keystone
            chain.boot_control_plane()
            chain.hosts["cmp1"].start("nova-compute")
            assert early.wait_restarted(writers[early]) == "cmp1"
            chain.boot_host("cmp2")
            assert late.wait_restarted(writers[late]) == "cmp2"
            never.disk.wait_writer(but=writers[never], timeout=LIMIT_S + GRACE_S, interval=0.5)
            assert never.wait_event("started", cut).at > cut + GRACE_S
            assert not [run for run in chain.cluster.power.runs
                        if run[0] > cut and run[1:3] == ("off", "cmp2")]
            never.wait_running()
            off.settle(OFF, quiet_s=3)
        finally:
            chain.monitoring.options = {}
            chain.return_host("cmp3")
