# SPDX-License-Identifier: Apache-2.0
"""Room is shown, and made for an instance that fits on no host."""
import json

import pytest

from fakes.nova import ModelNova
from kit.host import wait_until
from kit.product.commands import done, host_of, refusal, status, work
from kit.product.ops_commands import ops, post
from kit.product.recovery_site import Site
from kit.product.tight_cloud import GIB, fill, wait_proposal


@pytest.fixture(name="site")
def fixture_site():
    """No attempt comes by itself."""
    with ModelNova() as nova, Site(nova, process_unfinished_notifications_interval=3600) as made:
        made.segment_of("auto", *nova.hosts)
        made.servers = {name: nova.servers[uuid] for name, uuid in fill(nova).items()}
        yield made


def fail(site):
    site.services.options["checks"]["interval"] = 3600
    site.engine()
    site.nova.kill_host("cmp1", ago_s=90)
    site.report()
    site.engines[0].wait_log("instances are left on the host")


def places(site, *names):
    return [site.servers[name].host for name in names]


def wait_work(site, state, words=""):
    wait_until(lambda: (last := work(site)[0])["state"] == state
               and words in (last["reason"] or ""), 120, f"{state} work", 0.3)


def room(site):
    return json.loads(status(site, "room", "--json", "--ignore-lapses").stdout)


def test_the_view_has_what_is_free_and_what_limits_the_failures(site):
    site.nova.hosts["cmp2"].cpus = 2
    segment, = room(site)["segments"]
    assert (segment["tolerated_failures"], segment["limit"]) == (0, "no_room")
    assert "If cmp1 fails, db stays down" in segment["text"]
    host, = ops(site).get("room", host="cmp2")["hosts"]
    assert host["memory_mib"] == {"total": 16 * GIB, "used": 12 * GIB, "free": 4 * GIB}
    assert (host["vcpus"]["free"], host["largest"]["vcpus"]) == (6, 2)
    assert "4 GiB of memory, 2 vCPUs" in status(site, "room").stdout
    assert "db cmp1 8 GiB 4 yes 9" in " ".join(status(site, "instances", "--sizes").stdout.split())

    for one in site.nova.hosts.values():
        one.memory, one.cpus = 28 * GIB, 8
    assert "1 of its 3 hosts may fail. If cmp" in room(site)["segments"][0]["text"]
    for one in site.nova.hosts.values():
        one.memory = 64 * GIB
    assert room(site)["segments"][0]["limit"] == "quorum"
    site.nova.hosts["cmp3"].enabled = False
    assert [host["largest"] is None for host in room(site)["hosts"]] == [False, False, True]


def test_the_proposal_of_the_incident_is_carried_out_unless_it_is_stale(site):
    assert "waits after an attempt" in refusal(site, "instance make-room db")
    fail(site)
    step = wait_proposal(site.services)
    line = step["line"].removeprefix("masakari-manage ")
    assert step["when"] == "db fits on cmp2 after 1 live migration: web from cmp2 to cmp3."
    assert step["action"]["proposal"] in done(site.services, "instance make-room db --dry-run")
    assert step in ops(site).get("incidents")["incidents"][0]["hosts"][0]["steps"]

    site.nova.hosts["cmp3"].memory -= 2 * GIB
    assert "out of date. Now db fits on cmp2 once you free 4 GiB" in refusal(site, line)
    site.nova.hosts["cmp3"].memory += 2 * GIB
    site.servers["web"].vm_state = "paused"
    assert "out of date" in refusal(site, line)
    site.servers["web"].vm_state = "active"
    assert "cmp1 is too small" in refusal(site, "instance make-room db --host cmp1")
    assert work(site) == [] and site.nova.migrations == []

    assert "web: migrated to cmp3" in done(site.services, line)
    assert places(site, "db", "web") == ["cmp2", "cmp3"]
    assert ops(site).get(f"work/{work(site)[0]['id']}")["work"]["steps"][0]["began_at"]


def test_the_instance_is_back_although_another_still_waits_for_its_turn(site):
    site.nova.boot("cmp1", "cache", ram=256,
                   metadata={"HA_StartOrder": "1", "HA_StartDelay": "600"})
    site.nova.boot("cmp1", "app", ram=256, metadata={"HA_StartOrder": "2"})
    fail(site)
    done(site.services, "recovery pause")
    done(site.services, "instance make-room db --no-wait")
    wait_work(site, "open", "paused")
    done(site.services, "recovery resume")

    wait_work(site, "done")
    assert "1 instance is down: app." in status(site, "incidents").stdout
    assert [one["name"] for one in host_of(site, "cmp1")["down"]] == ["app"]


@pytest.mark.full
def test_the_engine_checks_the_proposal_again(site):
    fail(site)
    site.engines[0].stop()
    done(site.services, "instance make-room db --no-wait")
    site.nova.boot("cmp2", "new", ram=GIB)
    site.engine()
    wait_work(site, "failed", "cmp2 would still lack 1 GiB of memory")
    assert site.nova.migrations == []


@pytest.mark.full
def test_a_failed_migration_is_neither_repeated_nor_proposed_again(site):
    site.servers["web"].refused_by = ("cmp3",)
    fail(site)
    assert "the migration of instance web has failed" in refusal(site, "instance make-room db")
    assert len(site.nova.migrations) == 1
    assert "on cmp3 once you free 3 GiB" in done(site.services, "instance make-room db --dry-run")


@pytest.mark.full
def test_room_that_is_freed_by_hand_goes_to_the_chosen_instance(site):
    nova = site.nova
    site.servers["test"] = nova.servers[nova.boot("cmp1", "test", ram=6 * GIB)]
    site.servers["web"].vm_state = "stopped"
    fail(site)
    step = wait_proposal(site.services)
    assert "db fits on cmp3 once you free 3 GiB of memory" in step["when"]
    assert "test fits on cmp3 once you free 1 GiB" in status(site, "incidents").stdout
    assert post(site, "instances/db/make-room", proposal="0")[0] == 409
    assert post(site, "instances/db/make-room", proposal=step["action"]["proposal"])[0] == 202
    assert "has not ended" in refusal(site, "instance make-room test")
    assert room(site)["hosts"][2]["kept_for"] == site.servers["db"].uuid

    nova.hosts["cmp3"].memory += 2 * GIB
    wait_work(site, "open", "free 1 GiB of memory on cmp3")
    assert "Follow the work" in status(site, "incidents").stdout
    done(site.services, "recovery retry cmp1")
    site.engines[0].wait_log("kept for another instance")
    nova.hosts["cmp3"].memory += GIB
    assert "is complete" in done(site.services, "work follow db")
    assert places(site, "db", "test") == ["cmp3", "cmp1"]
