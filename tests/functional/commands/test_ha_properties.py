# SPDX-License-Identifier: Apache-2.0
"""The HA properties of flavors, and what the views say of the start order. With a model Nova."""
import json

from fakes.nova import ModelNova
from kit.host import wait_until
from kit.product.doctor import doctor, one
from kit.product.forecast import run_status, what_if
from kit.product.recovery_site import Site

PROTECTED = {"masakari:HA_Enabled": "True", "masakari:HA_Priority": "50",
             "masakari:HA_StartOrder": "1", "masakari:HA_StartDelay": "600",
             "masakari:HA_MoveForRoom": "False"}


def test_a_flavor_protects_its_instances():
    with ModelNova(("cmp1", "cmp2")) as nova, Site(nova) as site:
        site.segment_of("auto", "cmp1", "cmp2")
        site.services.options["host_failure"]["max_priority"] = 10
        site.services.options["instance_failure"] = {"process_all_instances": False}
        uuid = nova.boot("cmp1", "db", extra_specs=PROTECTED, metadata={})
        nova.boot("cmp1", "own", extra_specs=PROTECTED, metadata={
            "HA_Enabled": "False", "HA_Priority": "99", "HA_StartOrder": "2", "HA_StartDelay": "x"})
        nova.boot("cmp1", "typo", metadata={},
                  extra_specs={"masakari:HA_StartOrder": "-1", "HA_Enabled": "True"})
        keys = "marked", "priority", "start_order", "start_delay", "move_for_room"
        assert {name: [seen[key] for key in keys]
                for name, seen in what_if(site.services, "cmp1")[1].items()} == {
            "db": [True, 50, 1, 600, False], "own": [False, 50, 2, 600, False],
            "typo": [False, 0, None, 0, True]}
        one(doctor(site.services)[1], "WARNING", "metadata", "HA_StartDelay of own",
            "masakari:HA_StartOrder of typo")

        site.engine()
        nova.crash(uuid)
        site.finish(site.report("cmp1", uuid))
        assert not nova.servers[uuid].crashed


def test_a_misspelled_key_is_named_and_changes_no_exit_status():
    with ModelNova(("cmp1", "cmp2")) as nova, Site(nova) as site:
        site.segment_of("auto", "cmp1", "cmp2")
        site.services.options["instance_failure"] = {"process_all_instances": False}
        uuid = nova.boot("cmp1", "db", metadata={"ha_enabled": "True"})
        one(doctor(site.services)[1], "WARNING", "metadata", "db (ha_enabled for HA_Enabled)")
        assert "misspelled" not in run_status(site.services, "doctor", "--quiet").stdout

        site.engine()
        nova.crash(uuid)
        site.report("cmp1", uuid)
        wait_until(lambda: "misspelled form" in run_status(site.services, "events").stdout, 120,
                   "the reason why it is left down", 0.5)


def test_the_views_say_for_whom_an_instance_waits():
    with ModelNova(("cmp1", "cmp2")) as nova, Site(nova) as site:
        def shown(*view):
            return " ".join(run_status(site.services, *view).stdout.split())

        site.segment_of("auto", "cmp1", "cmp2")
        nova.boot("cmp1", "my\x1bdb", extra_specs=PROTECTED)
        app = nova.boot("cmp1", "app", metadata={"HA_StartOrder": "2"})
        other = nova.boot("cmp1", "other", project="p3", metadata={"HA_StartOrder": "2"})
        site.engine()
        nova.kill_host("cmp1")
        site.services.manage("host", "confirm-off", "cmp1", "--yes")
        wait = "waits for 'my db' to have run for 600 s"
        wait_until(lambda: wait in shown("hosts") and '"start_order"' in shown("hosts", "--json"),
                   120, "the host to wait", 0.5)
        wait_until(lambda: nova.servers[other].host == "cmp2", 60, "the other project")
        assert (nova.servers[app].host, nova.servers[app].locked) == ("cmp1", False)
        for view in ("incidents",), ("report", "--json"), ("instances", "--json"):
            assert wait in shown(*view), view
        [incident] = json.loads(shown("incidents", "--json"))["incidents"]
        assert incident["state"] == "recovering"
        assert wait in next(seen["text"] for seen in incident["instances"] if seen["uuid"] == app)
        assert "recovery_held" not in shown("doctor", "--json")
