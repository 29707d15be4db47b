# SPDX-License-Identifier: Apache-2.0
"""A live migration that goes on after its task was cleared."""
import pytest

from kit.host import wait_until
from kit.real_chain.chain import LIMIT_S
from kit.real_chain.chain_instance import RUNNING, Instance


@pytest.mark.full
@pytest.mark.each_nova
def test_the_restart_waits_for_a_live_migration_without_a_task(chain):
    """The scheduler holds the migration up, for less than the minute that nova-conductor allows it.
    A restart of nova-compute clears the task too, but can take longer than that."""
    scheduler = chain.nova.daemons["nova-scheduler"]
    with Instance(chain, "hidden-migration", "cmp1") as instance:
        scheduler.hang()
        try:
            with chain.hosts["cmp1"].frozen("instancemonitor"):
                instance.kill_qemu()
                instance.request("os-migrateLive", {"host": None, "block_migration": "auto"},
                                 as_admin=True)
                instance.request("os-resetState", {"state": "active"}, as_admin=True)
            wait_until(lambda: "its live migration has not ended" in instance.history(), LIMIT_S,
                       "the engine to wait for the migration", 0.5)
            assert not instance.qemus()
        finally:
            scheduler.wake()
        instance.settle(RUNNING)
