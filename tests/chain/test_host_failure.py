# SPDX-License-Identifier: Apache-2.0
"""Everything at once, with nothing posted by hand: a host loses power, Corosync misses it,
Pacemaker fences it, the host monitor reports it, Nova evacuates, and the guest goes on counting."""
import copy

import pytest

from kit.chain import LIMIT_S
from kit.chain_instance import RUNNING, Instance
from kit.host import wait_until
from kit.services import Services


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


@pytest.mark.full
def test_a_host_dies_just_after_migrations_to_it_and_from_it(chain):
    with Instance(chain, "arrived", "cmp2") as arrived, Instance(chain, "left", "cmp3") as left:
        moves = {arrived: "cmp3", left: "cmp2"}
        writers = {each: each.disk.writer() for each in moves}
        for each, host in moves.items():
            each.request("os-migrateLive", {"host": host, "block_migration": "auto"}, as_admin=True)
        for each, host in moves.items():
            each.wait_record(f"on {host}", lambda now, host=host: now.host == host)
        chain.power_cut("cmp3")
        try:
            assert arrived.wait_restarted(writers[arrived]) != "cmp3"
        finally:
            chain.return_host("cmp3")
        for each in moves:
            each.settle(RUNNING, quiet_s=3)
        assert (left.record.host, left.disk.writer()) == ("cmp2", writers[left])


@pytest.mark.full
def test_a_host_dies_with_an_engine_that_is_at_work(chain):
    with (Instance(chain, "crashed", "cmp1") as crashed, Instance(chain, "moved", "cmp3") as moved,
          Services(chain.dir / "cmp3" / "engine", host=chain.cluster["cmp3"]) as services):
        writers = {each: each.disk.writer() for each in (crashed, moved)}
        services.options = copy.deepcopy(chain.masakari.options)
        services.options["DEFAULT"].update(host="cmp3", state_path=services.dir / "state")
        chain.engine.stop()
        try:
            with chain.hosts["cmp1"].frozen("nova-compute"):
                doomed = services.engine()
                crashed.kill_qemu()
                doomed.wait_log(f"Stopping instance: {crashed.id}")
                chain.power_cut("cmp3")
        finally:
            chain.engine = chain.masakari.engine()
        try:
            assert crashed.wait_restarted(writers[crashed]) == "cmp1"
            assert moved.wait_restarted(writers[moved]) != "cmp3"
        finally:
            chain.return_host("cmp3")
