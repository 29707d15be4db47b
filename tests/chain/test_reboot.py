# SPDX-License-Identifier: Apache-2.0
"""Hosts that come back, and storage that does, with a real nova-compute whose
resume_guests_state_on_host_boot is off."""
import datetime

import pytest

from kit.chain import LIMIT_S
from kit.chain_instance import RUNNING, Instance
from kit.host import wait_until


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


def test_an_instance_that_stayed_is_started_when_its_host_returns(chain):
    """No other host takes instances, so the engine leaves it on its dead host."""
    others = [f"/os-services/{chain.nova.services()[name]['id']}" for name in ("cmp1", "cmp2")]
    n_earlier = len(host_notifications(chain))
    with Instance(chain, "stays", "cmp3") as instance, Instance(chain, "off", "cmp3") as off:
        off.request("os-stop")
        off.wait_idle("stopped")
        writer = instance.disk.wait_writer(timeout=LIMIT_S)
        for service in others:
            chain.admin.put(service, {"status": "disabled"})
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
            for service in others:
                chain.admin.put(service, {"status": "enabled"})
            chain.take_back("cmp3")


@pytest.mark.full
def test_an_instance_that_qemu_has_paused_is_resumed(chain):
    """The pause is libvirt's here: the instances of this cloud share one file system."""
    with Instance(chain, "paused", "cmp1") as instance:
        writer = instance.disk.wait_writer(timeout=LIMIT_S)
        instance.virsh("suspend")
        count = instance.disk.count()
        now = datetime.datetime.now(datetime.timezone.utc).replace(tzinfo=None)
        chain.masakari.rest.post("/notifications", {"notification": {
            "type": "VM", "hostname": "cmp1", "generated_time": now.isoformat(),
            "payload": {"event": "IO_ERROR", "vir_domain_event": "STORAGE_RESTORED",
                        "instance_uuid": instance.id}}})
        wait_until(lambda: instance.disk.count() > count + 1, LIMIT_S, "the guest to go on", 0.2)
        instance.settle(RUNNING, quiet_s=3)
        assert instance.disk.writer() == writer
