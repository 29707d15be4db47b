# SPDX-License-Identifier: Apache-2.0
"""Everything at once, with nothing posted by hand: a host loses power, Corosync misses it,
Pacemaker fences it, the host monitor reports it, Nova evacuates, and the guest goes on counting."""
import contextlib
import copy
import time

import pytest

from kit.host import KitError, wait_until
from kit.product.forecast import run_status
from kit.real_chain.chain import LIMIT_S
from kit.real_chain.chain_instance import RUNNING, Instance
from kit.real_chain.least_privilege import least_privileged
from kit.servers.rabbitmq import VHOST
from kit.services import Services

CONCURRENT_EVACUATIONS = 5  # two for each host that can take instances, and a quarter more
STILL_OFF_CHECK_S = 22  # the engine checks every 20 s that a host is still off


@pytest.mark.parametrize("account", [
    pytest.param(least_privileged, id="least_privileged", marks=pytest.mark.current_openstack),
    pytest.param(contextlib.nullcontext, id="admin",
                 marks=[pytest.mark.full, pytest.mark.each_nova])])
def test_a_guest_goes_on_counting_on_another_host_after_a_power_cut(chain, account):
    with account(chain), Instance(chain, "power-cut", "cmp3") as instance:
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
@pytest.mark.parametrize("remedy", ["boot", "delete"])
def test_a_start_that_waits_for_a_dead_host_does_not_make_a_second_copy(chain, remedy):
    with Instance(chain, f"queued-{remedy}", "cmp3") as instance:
        instance.stop()
        chain.masakari.manage("recovery", "pause")
        try:
            chain.power_cut("cmp3")
            instance.request("os-start")
        finally:
            chain.masakari.manage("recovery", "resume")
        try:
            wait_until(lambda: "delete_queue" in run_status(chain.masakari, "hosts").stdout,
                       LIMIT_S, "the manual steps", 1)
            assert chain.nova.evacuations(instance.id, "cmp3") == []
            if remedy == "delete":
                chain.cloud.rabbitmq.ctl("delete_queue", "-p", VHOST, "compute.cmp3")
                instance.request("os-resetState", {"state": "active"}, as_admin=True)
                with contextlib.suppress(KitError):  # its second attempt may be under way
                    chain.masakari.manage("recovery", "retry", "cmp3")
                chain.wait_state("cmp3", "down")
        finally:
            chain.return_host("cmp3")
        instance.settle(RUNNING, quiet_s=20)
        assert (instance.record.host == "cmp3") == (remedy == "boot")


@pytest.mark.full
def test_a_stop_that_waits_for_a_dead_host_does_not_stop_the_evacuated_instance(chain):
    with Instance(chain, "queued-stop", "cmp3") as instance:
        chain.masakari.manage("recovery", "pause")
        try:
            chain.power_cut("cmp3")
            instance.request("os-stop")
        finally:
            chain.masakari.manage("recovery", "resume")
        try:
            chain.wait_state("cmp3", "down")
            instance.request("os-start")
            instance.wait_running()
            writer = instance.disk.writer()
        finally:
            chain.return_host("cmp3")
        chain.engine.wait_log(instance.id, "had taken an old request to stop it")
        instance.wait_idle("active")
        assert instance.disk.writer() == writer and instance.qemus()


def n_evacuations(chain, instances):
    return sum(len(chain.nova.evacuations(each.id, "cmp3")) for each in instances)


@pytest.mark.full
def test_a_host_is_disabled_during_its_evacuation_returns_and_dies_again(chain):
    note = "bad memory, ticket 1234"
    with contextlib.ExitStack() as stack:
        instances = [stack.enter_context(Instance(chain, f"twice-{i}", "cmp3"))
                     for i in range(CONCURRENT_EVACUATIONS + 1)]
        writers = {each: each.disk.writer() for each in instances}
        try:
            chain.power_cut("cmp3")
            wait_until(lambda: chain.nova.services()["cmp3"]["forced_down"], LIMIT_S,
                       "cmp3 to be forced down", 0.2)
            # The targets hang, so that the last instances have to wait for their turn. After a
            # minute Nova would show them down.
            with (chain.hosts["cmp1"].frozen("nova-compute"),
                  chain.hosts["cmp2"].frozen("nova-compute")):
                wait_until(lambda: n_evacuations(chain, instances), LIMIT_S, "an evacuation", 0.5)
                chain.nova.call("PUT", f"/os-services/{chain.nova.services()['cmp3']['id']}",
                                {"status": "disabled", "disabled_reason": note})
                time.sleep(STILL_OFF_CHECK_S)
                assert n_evacuations(chain, instances) < len(instances)
            assert "cmp3" not in [each.wait_restarted(writers[each]) for each in instances]
            chain.wait_state("cmp3", "down")
            assert all(chain.nova.evacuations(each.id, "cmp3").count("done") == 1
                       for each in instances)
            assert chain.nova.services()["cmp3"]["disabled_reason"] == note
            writers = {each: each.disk.writer() for each in instances}

            chain.boot_host("cmp3")
            chain.wait_state("cmp3", "returning")
            chain.wait_heartbeat("cmp3")  # its monitor is up long before its nova-compute
            assert note in chain.masakari.manage("host", "return", "cmp3").stdout
            chain.wait_in_service("cmp3")
            moved, *others = instances
            moved.request("os-migrateLive", {"host": "cmp3", "block_migration": "auto"},
                          as_admin=True)
            moved.wait_record("on cmp3", lambda now: now.host == "cmp3")
            moved.wait_running()

            chain.power_cut("cmp3")
            assert moved.wait_restarted(writers[moved]) != "cmp3"
            chain.wait_state("cmp3", "down")
        finally:
            if not chain.cluster.is_on("cmp3"):
                chain.boot_host("cmp3")
            chain.take_back("cmp3")
        for each in instances:
            each.settle(RUNNING, quiet_s=3)
        assert [each.disk.writer() for each in others] == [writers[each] for each in others]


def kill_the_new_qemu(chain, instance, cut):
    """It dies before nova-compute has seen it run, so Nova waits for ever. Returns its host."""
    (target, _), = wait_until(instance.qemus, LIMIT_S, "the new QEMU", 0.03)
    with chain.hosts[target].frozen("nova-compute"):
        instance.wait_event("started", cut)
        instance.kill_qemu(target)
        wait_until(lambda: chain.cluster[target].virsh("domstate", instance.id) != "running",
                   LIMIT_S, "libvirt to notice the crash", 0.1)
    return target


@pytest.mark.full
def test_a_lost_evacuation_is_repeated_on_a_host_that_was_enabled_since(chain):
    """The only host of the plan has kept the domain, and would answer "already exists"."""
    with Instance(chain, "lost", "cmp3") as instance:
        try:
            with chain.disabled("cmp2"):
                assert kill_the_new_qemu(chain, instance, chain.power_cut("cmp3")) == "cmp1"
            instance.settle(RUNNING, quiet_s=3, extra_s=LIMIT_S)
            assert instance.record.host == "cmp2"
            assert chain.nova.evacuations(instance.id, "cmp3")[1:] == ["done"]
        finally:
            chain.return_host("cmp3")


@pytest.mark.full
def test_an_evacuation_is_lost_while_its_source_boots(chain):
    with Instance(chain, "lost-and-back", "cmp3") as instance:
        cut = chain.power_cut("cmp3")
        try:
            target = kill_the_new_qemu(chain, instance, cut)
            chain.boot_host("cmp3")
            instance.wait_migration("completed")
            instance.settle(RUNNING, quiet_s=3, extra_s=LIMIT_S)
            assert instance.record.host not in ("cmp3", target)
        finally:
            if not chain.cluster.is_on("cmp3"):
                chain.boot_host("cmp3")
            chain.take_back("cmp3")
        chain.wait_state("cmp3", "in_service")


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
