# SPDX-License-Identifier: Apache-2.0
"""Everything at once, with nothing posted by hand: a host loses power, Corosync misses it,
Pacemaker fences it, the host monitor reports it, Nova evacuates, and the guest goes on counting."""
from kit.chain import LIMIT_S
from kit.chain_instance import RUNNING, Instance
from kit.host import wait_until


def test_a_guest_goes_on_counting_on_another_host_after_a_power_cut(chain):
    with Instance(chain, "power-cut", "cmp3") as instance:
        # High enough to tell a disk that was kept from one that Nova has made anew.
        wait_until(lambda: instance.disk.count() >= 10, LIMIT_S, "the guest to count", 0.2)
        cut = chain.power_cut("cmp3")
        try:
            count, writer = instance.disk.count(), instance.disk.writer()
            started = instance.wait_event("started", cut)
            instance.disk.wait_writer(but=writer, timeout=LIMIT_S)
            assert instance.disk.count() > count
            assert started.host != "cmp3"

            fenced = [at for at, *run in chain.cluster.power.runs if run == ["off", "cmp3", 0]]
            assert any(cut < at < started.at for at in fenced)
            notification, *_ = [each for each in reversed(chain.masakari.rest.notifications())
                                if each["type"] == "COMPUTE_HOST"]
            assert notification["payload"]["fenced"] is True
            chain.reports.finish(notification["notification_uuid"])
            assert chain.reports.states(notification["notification_uuid"]) == {
                instance.id: "succeeded"}
            assert chain.nova.evacuations(instance.id, "cmp3") == ["done"]
            instance.wait_running()
            writer = instance.disk.writer()
        finally:
            chain.return_host("cmp3")

        # The host that returns still has the domain's definition, and must not disturb the guest.
        instance.settle(RUNNING, quiet_s=3)
        assert instance.disk.writer() == writer
