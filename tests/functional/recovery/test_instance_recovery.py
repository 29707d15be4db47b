# SPDX-License-Identifier: Apache-2.0
"""What the engine asks Nova before it restarts an instance, and what it does without an answer."""
import time

import pytest

from fakes.nova import ModelNova
from kit.host import wait_until
from kit.product.recovery_site import Site

RESTART = ["os-stop", "os-start"]
ALWAYS = 10_000


@pytest.fixture(name="nova")
def fixture_nova():
    with ModelNova() as nova:
        yield nova


@pytest.fixture(name="site")
def fixture_site(nova):
    with Site(nova) as site:
        site.segment_of("auto", "cmp1", "cmp2")
        yield site


def requests(nova):
    return [name for name, _ in nova.orders]


def progress(notification):
    return "\n".join(line["message"] for task in notification["recovery_workflow_details"]
                     for line in task["progress_details"])


def crash_after_a_start(nova):
    instance = nova.boot("cmp1")
    nova.owner_did(instance, "start")
    nova.crash(instance)
    return instance


def test_a_fresh_notification_is_believed(nova, site):
    site.engine()
    site.finish(site.report("cmp1", nova.boot("cmp1")))
    assert requests(nova) == RESTART


def test_after_a_start_the_hypervisor_decides(nova, site):
    site.engine()
    instance = crash_after_a_start(nova)
    site.finish(site.report("cmp1", instance))
    assert requests(nova) == RESTART and nova.runs(instance)
    other = nova.boot("cmp1")
    nova.owner_did(other, "reboot")
    assert "as it is running" in progress(site.finish(site.report("cmp1", other)))
    assert requests(nova) == RESTART


@pytest.mark.parametrize("vm_state", ["active", "error"])
def test_it_is_started_where_a_failed_migration_has_left_it(nova, site, vm_state):
    site.engine()
    instance = nova.boot("cmp1")
    nova.crash(instance)
    nova.owner_did(instance, "live-migration", host="cmp2", vm_state=vm_state)
    site.finish(site.report("cmp1", instance))
    assert requests(nova) == RESTART and nova.runs(instance)


@pytest.mark.parametrize("end", ["error", "completed", "lost"])
def test_it_waits_for_a_live_migration_without_a_task(nova, site, end):
    engine = site.engine()
    instance = nova.boot("cmp1")
    nova.crash(instance)
    migration = nova.live_migration(instance, "cmp2", "accepted")
    notification = site.report("cmp1", instance, run=7)
    wait_until(lambda: "its live migration has not ended" in engine.log.read_text("utf-8"), 60,
               "the reason for the wait")
    assert not requests(nova)
    if end == "lost":
        migration.created -= 200
    else:
        migration.status = end
    site.finish(notification)
    assert requests(nova) == RESTART and nova.runs(instance)


@pytest.mark.parametrize("why", ["late report", "started meanwhile"])
def test_it_is_not_started_on_a_host_that_it_has_left_unrecorded(nova, site, why):
    engine = site.engine()
    instance = nova.boot("cmp1")
    migration = nova.live_migration(instance, "cmp2", "completed")
    if why == "late report":
        migration.created -= 30
    else:
        nova.owner_did(instance, "start")
    time.sleep(1.1)  # Nova dates a migration in whole seconds
    migration.updated = time.time()
    nova.crash(instance)  # for nova-compute on the source that looks the same
    nova.owner_did(instance, "createImage")  # neither of these says where it runs
    nova.live_migration(instance, "cmp2", "error")
    notification = site.report("cmp1", instance)
    wait_until(lambda: "has live-migrated it to host 'cmp2'" in engine.log.read_text("utf-8"), 60,
               "the reason for the wait")
    assert not requests(nova)
    nova.owner_did(instance, "reboot")  # its QEMU dies again
    site.finish(notification)
    assert requests(nova) == RESTART


def test_it_is_restarted_without_the_permission_to_list_migrations(nova, site):
    site.engine()
    instance = nova.boot("cmp1")
    nova.crash(instance)
    nova.live_migration(instance, "cmp2", "error")
    nova.fault("migrations", "status", status=403, times=ALWAYS)
    site.finish(site.report("cmp1", instance))
    assert requests(nova) == RESTART and nova.calls["migrations"]


@pytest.mark.parametrize("notifying", ["cmp1.a.example", "cmp1"])
def test_a_host_of_another_domain_is_another_host(notifying):
    hosts = (notifying, "cmp1.b.example")
    with ModelNova(hosts=hosts) as nova, Site(nova) as site:
        site.segment_of("auto", *hosts)
        site.engine()
        ended = site.finish(site.report(hosts[0], nova.boot(hosts[1])))
        assert "on another host" in progress(ended) and not requests(nova)


def test_a_later_orderly_stop_ends_the_recovery(nova, site):
    instance = nova.boot("cmp1")
    notification = site.report("cmp1", instance)
    time.sleep(1.1)  # notifications are stored with whole seconds
    nova.owner_did(instance, "reboot")
    nova.notice_crash(instance)
    site.post("VM", "cmp1", {"event": "LIFECYCLE", "instance_uuid": instance,
                             "vir_domain_event": "STOPPED_SHUTDOWN"})
    site.engine()
    assert "stopped on purpose" in progress(site.finish(notification))
    assert not requests(nova)


def test_a_dropped_stop_is_repeated_in_the_same_attempt(nova, site):
    engine = site.engine()
    instance = nova.boot("cmp1")
    nova.crash(instance)
    nova.hosts["cmp1"].libvirtd_up = False
    notification = site.report("cmp1", instance)
    wait_until(lambda: requests(nova).count("os-stop") >= 2, 60, "a second request to stop")
    nova.hosts["cmp1"].libvirtd_up = True
    assert site.finish(notification)["message"] is None and nova.runs(instance)
    assert "once more after an error" not in engine.log.read_text("utf-8")


def test_a_stuck_task_is_reset(nova, site):
    site.engine()
    instance = nova.boot("cmp1")
    nova.owner_did(instance, "createImage", task_state="image_pending_upload", crashed=True)
    nova.servers[instance].updated -= 200
    assert "cannot end" in progress(site.finish(site.report("cmp1", instance)))
    assert requests(nova) == ["os-resetState", *RESTART] and nova.runs(instance)


def collide(nova, instance, **values):
    """What Nova is left with when two operations have failed each other, minutes ago."""
    with nova.lock:
        nova.owner_did(instance, "rebuild", vm_state="error", task_state="rebuilding", **values)
        nova.servers[instance].actions[0]["message"] = "Error"
        nova.servers[instance].updated -= 200


def test_a_task_that_failed_operations_have_left_is_reset(nova, site):
    site.engine()
    instance = nova.boot("cmp1")
    collide(nova, instance, crashed=True)
    site.finish(site.report("cmp1", instance))
    assert requests(nova) == ["os-resetState", *RESTART] and nova.runs(instance)


def test_an_instance_that_runs_after_its_start_is_not_left_in_error(nova, site):
    site.engine()
    instance = nova.boot("cmp1", vm_state="stopped")
    nova.kill_host("cmp1")  # so that the start does not end by itself
    notification = site.report("cmp1", instance)
    wait_until(lambda: requests(nova) == ["os-start"], 60, "the start")
    nova.start_host("cmp1")
    collide(nova, instance, power_state=1)
    site.finish(notification)
    assert requests(nova) == ["os-start", "os-resetState"]
    assert nova.servers[instance].vm_state == "active"


@pytest.mark.parametrize("status", [401, 403])
def test_without_the_actions_nothing_is_started(nova, site, status):
    engine = site.engine()
    instance = nova.boot("cmp1")
    nova.notice_crash(instance)
    nova.fault("actions", "status", status=status, times=ALWAYS)
    notification = site.report("cmp1", instance)
    failed = site.end(notification)
    assert failed["status"] == "failed" and not requests(nova)
    assert "os_compute_api:os-instance-actions:list" in failed["message"]
    assert "Next try" in failed["message"]
    engine.wait_log("os_compute_api:os-instance-actions:list")
    nova.heal()
    site.services.manage("recovery", "retry", notification)
    assert site.end(notification, ("finished",))["message"] is None
    assert requests(nova) == ["os-start"]


@pytest.mark.parametrize("status", [403, 501])
def test_without_the_hypervisor_it_waits_for_the_record(nova, site, status):
    engine = site.engine()
    instance = crash_after_a_start(nova)
    nova.fault("diagnostics", "status", status=status, times=ALWAYS)
    notification = site.report("cmp1", instance)
    wait_until(lambda: nova.calls["diagnostics"] >= 3, 60, "the engine to wait")
    assert not requests(nova)
    nova.notice_crash(instance)
    assert "Waiting until Nova's record shows" in progress(site.finish(notification))
    assert requests(nova) == ["os-start"]
    warning, = [line for line in engine.log.read_text("utf-8").splitlines()
                if "WARNING" in line and notification in line]
    assert f"Nova answered {status}" in warning
    assert ("os_compute_api:os-server-diagnostics" in warning) == (status == 403)


def test_without_the_hypervisor_a_failed_migration_is_recovered(nova, site):
    site.engine()
    instance = nova.boot("cmp1")
    nova.owner_did(instance, "live-migration", host="cmp2", vm_state="error", power_state=0)
    nova.fault("diagnostics", "status", status=403, times=ALWAYS)
    site.finish(site.report("cmp1", instance))
    assert requests(nova) == RESTART


def test_a_silent_nova_compute_is_queried_once(nova, site):
    """Nova would take 60 s to fail the query, and [nova] call_timeout allows it 75 s."""
    engine = site.engine()
    instance = crash_after_a_start(nova)
    nova.kill_host("cmp1")
    nova.fault("diagnostics", "hang")
    notification = site.report("cmp1", instance)
    wait_until(lambda: "does not answer whether" in engine.log.read_text("utf-8"), 55,
               "the end of the query")
    asked = nova.calls["services"]
    wait_until(lambda: nova.calls["services"] > asked, 60, "another check of the heartbeat")
    assert nova.calls["diagnostics"] == 1
    nova.start_host("cmp1")
    site.finish(notification)
    assert nova.runs(instance)
