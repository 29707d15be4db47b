# SPDX-License-Identifier: Apache-2.0
"""cmp2 and cmp3 both die. Two of three hosts close the storm gate, so an operator releases them."""
import contextlib
import time

import pytest

from kit.host import wait_until
from kit.openstack.nova_guests import forget, leave_room
from kit.product.forecast import fates, what_if
from kit.real_chain.chain import LIMIT_S
from kit.real_chain.chain_instance import RUNNING, Instance

pytestmark = pytest.mark.full
DOOMED = ("cmp2", "cmp3")
FLAVOR_MIB = 64


@contextlib.contextmanager
def returning_afterwards(chain):
    try:
        yield
    finally:
        dead = [name for name in DOOMED if not chain.cluster.is_on(name)]
        for each in chain.masakari.rest.notifications():
            if each["type"] == "COMPUTE_HOST" and each["status"] == "error":
                chain.masakari.manage("recovery", "cancel", each["notification_uuid"])
        for name in dead:
            chain.boot_host(name)
        for name in dead:
            chain.take_back(name)


def test_priority_and_anti_affinity_hold_across_hosts(chain):
    """cmp1 has room for two of the four."""
    group = chain.admin.post("/os-server-groups", {"server_group": {
        "name": "apart", "policy": "anti-affinity"}})["server_group"]["id"]
    with (Instance(chain, "low", "cmp2") as low,
          Instance(chain, "etcd2", "cmp2", group, HA_Priority="8") as etcd2,
          Instance(chain, "etcd1", "cmp3", group, HA_Priority="9") as etcd1,
          Instance(chain, "db", "cmp3", HA_Priority="5") as db):
        writers = {each: each.disk.writer() for each in (low, etcd2, etcd1, db)}
        filler = leave_room(chain.nova, "cmp1", 2 * FLAVOR_MIB)
        with returning_afterwards(chain), contextlib.ExitStack() as stack:
            stack.callback(forget, chain.nova, filler)
            assert fates(what_if(chain.masakari, *DOOMED)[1]) == {
                "etcd1": ("recovered", None), "db": ("recovered", None),
                "etcd2": ("stays", "anti_affinity"), "low": ("stays", "no_room")}
            chain.masakari.manage("recovery", "pause")  # until both are reported
            for name in DOOMED:
                chain.power_cut(name)
            for name in DOOMED:
                chain.wait_state(name, "suspect")
            chain.masakari.manage("recovery", "release", *DOOMED)
            chain.masakari.manage("recovery", "resume")
            assert [each.wait_restarted(writers[each]) for each in (etcd1, db)] == ["cmp1"] * 2
            wait_until(lambda: any(each.status == "error" for each in
                                   chain.timeline.notifications("cmp2").values()),
                       LIMIT_S, "the recovery of cmp2 to fail", 0.5)
            assert not low.qemus() and not etcd2.qemus()
        assert [each.wait_restarted(writers[each]) for each in (low, etcd2)] == ["cmp2"] * 2


@pytest.mark.parametrize("moment", ["rebuilding", "before it takes the request"])
def test_the_target_of_an_evacuation_dies(chain, moment):
    target = chain.hosts["cmp2"]
    with Instance(chain, "lost", "cmp3") as instance:
        with returning_afterwards(chain):
            with contextlib.ExitStack() as stack:
                stack.enter_context(chain.disabled("cmp1"))
                if moment == "rebuilding":
                    chain.power_cut("cmp3")
                    wait_until(lambda: target.qemus(instance.id), LIMIT_S, "the new QEMU", 0.03)
                    stack.enter_context(target.frozen("nova-compute"))
                else:
                    stack.enter_context(target.frozen("nova-compute"))
                    chain.power_cut("cmp3")
                    instance.wait_migration("accepted")
                    time.sleep(3)  # for the scheduler
                chain.power_cut("cmp2")
            chain.wait_state("cmp2", "suspect")
            chain.masakari.manage("recovery", "release", "cmp2")
            chain.engine.wait_log(instance.id, "The one to host 'cmp2' cannot end")
            instance.wait_running()
            assert instance.record.host == "cmp1"
            writer, qemus = instance.disk.writer(), instance.qemus()
        if moment == "rebuilding":
            instance.settle(RUNNING)
        else:  # cmp2 has taken the old request now, which spoils Nova's record
            chain.engine.wait_log(instance.id, "is active on host cmp1, and Nova shows that")
            instance.wait_idle("active")
        assert (instance.disk.writer(), instance.qemus()) == (writer, qemus)
