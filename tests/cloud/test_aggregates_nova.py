# SPDX-License-Identifier: Apache-2.0
"""The planner's rules for aggregates and traits against the scheduler of Nova 31: the forecast for
100 seeded instances is made, their host is killed, and each of them is compared."""
import collections
import random

import pytest

from kit.cloud import Cloud
from kit.host import wait_until
from kit.keystone import WITH_CACHE
from kit.machines.openstack import Unpacked
from kit.openstack.nova_guests import copies, leave_room
from kit.openstack.openstack_stubs import IMAGE_ID
from kit.product.forecast import what_if
from kit.product.recovery_site import cloud_site

pytestmark = [pytest.mark.full, pytest.mark.timeout(3600)]

SEED, INSTANCES = 1, 100
DOOMED = "doomed"
SCOPE = "aggregate_instance_extra_specs:"
# In MiB. The flavors that only t1 takes need more than it has.
ROOM = {"t1": 1024, "t2": 4096, "t3": 4096, "t4": 4096, "t5": 4096, "t6": 16384}
AGGREGATES = {
    "gold": ({"tier": "gold"}, [DOOMED, "t1"]),
    "ssd": ({"disk": "ssd"}, [DOOMED, "t2", "t3"]),
    "mixed": ({"disk": "hdd, nvme"}, [DOOMED, "t4"]),
    "old": ({"generation": "9"}, ["t2", "t6"]),
    "new": ({"generation": "10", "flags": "aes avx2"}, [DOOMED, "t3", "t5"]),
    "lonely": ({"gpu": "true"}, [DOOMED])}
TRAITS = {DOOMED: ["CUSTOM_FAST", "CUSTOM_RARE"], "t4": ["CUSTOM_FAST"],
          "t5": ["CUSTOM_FAST", "CUSTOM_LICENSED"], "t6": ["CUSTOM_LICENSED"]}
# The memory and extra specs of each.
FLAVORS = {
    "plain": (128, {}),
    "scoped": (128, {f"{SCOPE}disk": "ssd"}),
    "unscoped": (64, {"disk": "nvme"}),
    "either": (128, {f"{SCOPE}disk": "<or> ssd <or> hdd"}),
    "at-least": (64, {f"{SCOPE}generation": ">= 10"}),
    "both": (128, {f"{SCOPE}flags": "<all-in> avx2 aes", "disk": "s== ssd"}),
    "gold": (256, {f"{SCOPE}tier": "gold"}),
    "lonely": (64, {f"{SCOPE}gpu": "true"}),
    "required": (128, {"trait:CUSTOM_FAST": "required"}),
    "forbidden": (64, {"trait:CUSTOM_LICENSED": "forbidden"}),
    "trait-in-aggregate": (64, {"trait:CUSTOM_FAST": "required", f"{SCOPE}flags": "<in> avx"}),
    "rare": (64, {"trait:CUSTOM_RARE": "required"})}


@pytest.fixture(name="mixed")
def fixture_mixed():
    cloud = Cloud(hosts=[DOOMED, *ROOM], openstack=Unpacked("openstack").make())
    cloud.keystone.more_options = WITH_CACHE
    cloud.nova.down_s = 600  # one process has all hosts, and is busy
    cloud.nova.scheduler_filters = ["ComputeFilter", "ComputeCapabilitiesFilter",
                                    "ImagePropertiesFilter", "AggregateInstanceExtraSpecsFilter"]
    with cloud:
        nova = cloud.nova
        for name, (metadata, hosts) in AGGREGATES.items():
            number = nova.call("POST", "/os-aggregates",
                               {"aggregate": {"name": name}})["aggregate"]["id"]
            for action in ({"set_metadata": {"metadata": metadata}},
                           *({"add_host": {"host": host}} for host in hosts)):
                nova.call("POST", f"/os-aggregates/{number}/action", action)
        for host, traits in TRAITS.items():
            nova.add_traits(host, *traits)
        yield cloud


def wait_for(nova, server, status):
    wait_until(lambda: nova.server(server)["status"] == status, 600, f"{server} to be {status}", 1)


def boot_seeded(nova):
    """The flavor of each instance, by its id."""
    chance = random.Random(SEED)
    further = collections.Counter(chance.choices(list(FLAVORS), k=INSTANCES - len(FLAVORS)))
    first = {}
    for name, (memory, specs) in FLAVORS.items():
        nova.call("POST", "/flavors", {"flavor": {
            "id": name, "name": name, "ram": memory, "vcpus": 1, "disk": 1}})
        nova.call("POST", f"/flavors/{name}/os-extra_specs", {"extra_specs": specs})
        first[name] = nova.call("POST", "/servers", {"server": {
            "name": name, "flavorRef": name, "imageRef": IMAGE_ID, "networks": "none",
            "host": DOOMED, "metadata": {"HA_Priority": str(chance.randrange(3))}}},
            version="2.74")["server"]["id"]
    flavors = {}
    for name, server in first.items():
        wait_for(nova, server, "ACTIVE")
        flavors |= dict.fromkeys([server, *copies(nova, server, further[name])], name)
    nova.database.sql("UPDATE instances SET display_name = uuid", "nova")
    return flavors


def test_the_forecast_comes_true_with_aggregates_and_traits(mixed):
    nova = mixed.nova
    flavors = boot_seeded(nova)
    for host, memory in ROOM.items():
        leave_room(nova, host, memory)
    with cloud_site(mixed, process_unfinished_notifications_interval=3600,
                    wait_period_after_evacuation=600) as site:
        site.segment_of("auto", DOOMED, *ROOM)
        _, verdicts = what_if(site.services, DOOMED)
        kinds = collections.defaultdict(set)
        for uuid, verdict in verdicts.items():
            kinds[verdict["outcome"], verdict["reason"]].add(flavors[uuid])
        print(collections.Counter((one["outcome"], one["reason"]) for one in verdicts.values()))
        assert len(verdicts) == INSTANCES and kinds == {
            ("recovered", None): FLAVORS.keys() - {"lonely", "rare"},
            ("uncertain", "aggregate"): {"gold", "lonely"}, ("stays", "traits"): {"rare"}}

        nova.kill_host(DOOMED)
        nova.force_down(DOOMED)
        site.engine()
        site.services.manage("host", "confirm-off", DOOMED, "--yes")
        report = wait_until(site.rest.notifications, 120, "the notification")[0]
        wait_until(lambda: site.is_over(report["notification_uuid"]), 2400, "its end", 2)

        for uuid, verdict in verdicts.items():
            seen, evacuations = nova.server(uuid), nova.evacuations(uuid, DOOMED)
            place = seen["status"], seen["OS-EXT-SRV-ATTR:host"]
            if verdict["outcome"] == "recovered":
                assert (place, evacuations) == (("ACTIVE", verdict["target"]), ["done"]), verdict
            elif verdict["outcome"] == "uncertain":  # this scheduler has the filter
                assert place == ("ERROR", DOOMED) and len(evacuations) <= 2, verdict
                assert "No valid host" in seen["fault"]["message"], verdict
            else:
                assert (place, evacuations) == (("ACTIVE", DOOMED), []), verdict
                nova.act(uuid, "evacuate", {})
                wait_for(nova, uuid, "ERROR")
                assert "No valid host" in nova.server(uuid)["fault"]["message"], verdict
