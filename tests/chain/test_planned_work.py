# SPDX-License-Identifier: Apache-2.0
"""A drain and the move back, with Nova's own migrations."""
import contextlib
import time

import pytest

from kit.host import KitError, wait_until
from kit.nova import FLAVOR_ID
from kit.real_chain.chain import LIMIT_S
from kit.real_chain.chain_instance import OFF, RUNNING, Instance
from kit.real_chain.least_privilege import least_privileged

pytestmark = pytest.mark.full


@pytest.mark.parametrize("account", [
    pytest.param(contextlib.nullcontext, id="admin"),
    pytest.param(least_privileged, id="least-privileged", marks=pytest.mark.current_openstack)])
def test_instances_leave_and_come_back_without_a_restart(chain, account):
    with (Instance(chain, "web", "cmp2") as web, Instance(chain, "db", "cmp2") as db,
          account(chain)):
        writers = [each.disk.writer() for each in (web, db)]
        chain.masakari.manage("host", "drain", "cmp2")
        assert chain.state_of("cmp2") == "maintenance"
        assert chain.nova.services()["cmp2"]["status"] == "disabled"
        assert "cmp2" not in [host for each in (web, db) for host, _ in each.qemus()]

        chain.masakari.manage("host", "return", "cmp2", "--move-back")
        chain.wait_in_service("cmp2")
        for each in (web, db):
            each.settle(RUNNING)
            assert [host for host, _ in each.qemus()] == ["cmp2"]
        assert [each.disk.writer() for each in (web, db)] == writers


def test_a_drain_waits_for_an_instance_that_is_arriving(chain):
    """Nova does not list it on the host until its migration has ended."""
    with Instance(chain, "arriving", "cmp1") as instance:
        writer = instance.disk.writer()
        instance.request("os-migrateLive", {"host": "cmp2", "block_migration": "auto"},
                         as_admin=True)
        wait_until(lambda: any(each["dest_compute"] for each in chain.admin.get(
            f"/os-migrations?instance_uuid={instance.id}")["migrations"]), LIMIT_S, "a target", 0.1)
        with chain.hosts["cmp1"].frozen("nova-compute"):
            chain.masakari.manage("host", "drain", "cmp2", "--no-wait")
            chain.engine.wait_log(f"instance {instance.id} is on its way")
        chain.masakari.manage("work", "follow", "cmp2")
        instance.settle(RUNNING, quiet_s=3)
        assert instance.record.host != "cmp2" and instance.disk.writer() == writer
        chain.masakari.manage("host", "return", "cmp2")
        chain.wait_in_service("cmp2")


def live_migrations(chain, instance):
    return [each["status"] for each in chain.admin.get(
        f"/os-migrations?migration_type=live-migration&instance_uuid={instance.id}")["migrations"]]


def test_no_instance_goes_to_a_host_on_maintenance(chain):
    """The scheduler prefers cmp1, which is empty and enabled in Nova."""
    with Instance(chain, "web", "cmp2") as web, Instance(chain, "ballast", "cmp3"):
        chain.masakari.manage("host", "maintenance", "cmp1", "on")
        try:
            chain.masakari.manage("host", "drain", "cmp2")
            assert [host for host, _ in web.qemus()] == ["cmp3"]
        finally:
            chain.masakari.manage("host", "maintenance", "cmp1", "off")
        chain.masakari.manage("host", "return", "cmp2")
        chain.wait_in_service("cmp2")


@contextlib.contextmanager
def migration_timeout(chain, limit_s):
    def restart_engine(options):
        chain.masakari.options["planned_work"] = options
        chain.engine.stop()
        chain.engine = chain.masakari.engine()

    restart_engine({"migration_timeout": limit_s})
    try:
        yield
    finally:
        restart_engine({})


def check_undisturbed(chain, instance, writer):
    instance.settle(RUNNING, quiet_s=3)
    assert (instance.record.host, instance.disk.writer()) == ("cmp2", writer)
    assert chain.state_of("cmp2") == "in_service"
    chain.wait_in_service("cmp2")


@pytest.mark.current_openstack
def test_a_migration_is_aborted_after_the_configured_time(chain):
    """With its empty pages, the guest's memory takes more than a minute at 1 MiB/s."""
    with Instance(chain, "slow", "cmp2") as slow, migration_timeout(chain, 5):
        writer = slow.disk.writer()
        slow.virsh("migrate-setspeed", "1")
        slow.virsh("qemu-monitor-command", "--hmp",
                   "migrate_set_parameter zero-page-detection none")
        with pytest.raises(KitError, match="its migration was aborted after 5 s"):
            chain.masakari.manage("host", "drain", "cmp2")
        slow.wait_action("live_migration_cancel")
        # Nova says "cancelled" only if it polls libvirt in the moment in which the job has that
        # state. If the job is gone by then, it says "failed".
        assert live_migrations(chain, slow) in (["cancelled"], ["failed"])
        check_undisturbed(chain, slow, writer)


def test_a_target_that_the_scheduler_refuses_fails_the_drain_with_novas_cause(chain):
    specs, key = f"/flavors/{FLAVOR_ID}/os-extra_specs", "capabilities:host"
    with contextlib.ExitStack() as stack:
        chain.nova.call("POST", specs, {"extra_specs": {key: "s!= cmp3"}})
        stack.callback(chain.nova.call, "DELETE", f"{specs}/{key}")
        choosy = stack.enter_context(Instance(chain, "choosy", "cmp2"))
        writer = choosy.disk.writer()
        with pytest.raises(KitError, match="Nova says: No valid host was found"):
            chain.masakari.manage("host", "drain", "cmp2", "--target", "cmp3")
        check_undisturbed(chain, choosy, writer)


def test_the_time_in_novas_queue_does_not_count(chain):
    """An operator's own migration hangs, as its target is frozen, and holds the queue of cmp2."""
    limit_s = 30
    with (Instance(chain, "first", "cmp2") as first, Instance(chain, "queued", "cmp2") as queued,
          migration_timeout(chain, limit_s)):
        first.request("os-migrateLive", {"host": "cmp1", "block_migration": "auto"}, as_admin=True)
        wait_until(lambda: {"preparing", "running"} & set(live_migrations(chain, first)), LIMIT_S,
                   "its turn", 0.02)
        with chain.hosts["cmp1"].frozen("nova-compute"):
            chain.masakari.manage("host", "drain", "cmp2", "--target", "cmp3", "--no-wait")
            wait_until(lambda: live_migrations(chain, queued) == ["queued"], LIMIT_S, "the queue")
            time.sleep(limit_s + 5)
            chain.masakari.wait_for_turns()
            assert live_migrations(chain, queued) == ["queued"]
        chain.masakari.manage("work", "follow", "cmp2")
        assert live_migrations(chain, queued) == ["completed"]
        chain.masakari.manage("host", "return", "cmp2")
        chain.wait_in_service("cmp2")


@pytest.mark.parametrize("account", [
    pytest.param(contextlib.nullcontext, id="admin"),
    pytest.param(least_privileged, id="least-privileged", marks=pytest.mark.current_openstack)])
def test_cold_migrations_are_confirmed_and_the_return_starts_what_was_stopped(chain, account):
    with (Instance(chain, "cold", "cmp2") as cold, Instance(chain, "off", "cmp2") as off,
          Instance(chain, "stop", "cmp2") as stop, account(chain)):
        off.stop()
        chain.masakari.manage("host", "drain", "cmp2", "--move-stopped", "--target", "cmp3",
                              "--instances", "cold=cold,stop=stop")
        cold.wait_idle("active")
        off.wait_idle("stopped")
        assert [host for host, _ in cold.qemus()] == ["cmp3"]
        assert (off.record.host, off.qemus(), stop.qemus()) == ("cmp3", [], [])

        chain.masakari.manage("host", "return", "cmp2")
        chain.wait_in_service("cmp2")
        stop.settle(RUNNING)
        cold.settle(RUNNING)
        off.settle(OFF)
