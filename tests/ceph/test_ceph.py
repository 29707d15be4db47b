# SPDX-License-Identifier: Apache-2.0
"""An instance with its disk in RBD, and one that boots from a volume, survive each kind of failure.

The judge is what the guest has written to Ceph. Nova and libvirt show an instance as running while
its QEMU still waits for the lock of its dead predecessor, and also if it never gets that lock.
"""
import contextlib

import pytest

from kit.host import wait_until
from kit.python_twin import KeystoneRest
from kit.real_chain.chain import LIMIT_S
from kit.real_chain.chain_instance import RUNNING, Instance
from kit.real_chain.least_privilege import PROJECT, USER, least_privileged
from kit.storage.ceph_chain import CephChain, VolumeInstance

pytestmark = [pytest.mark.full, pytest.mark.timeout(2400)]
KEPT_COUNT = 20  # a guest on a disk that was made anew needs 10 s to count that far


@pytest.fixture(scope="module", name="chain")
def fixture_chain():
    with CephChain(say=print) as made:
        yield made


@contextlib.contextmanager
def both_kinds(chain, name, host):
    with (Instance(chain, f"{name}-rbd", host) as in_pool,
          VolumeInstance(chain, f"{name}-volume", host) as on_volume):
        wait_until(lambda: min(in_pool.disk.count(), on_volume.disk.count()) >= KEPT_COUNT,
                   LIMIT_S, "the guests to count", 0.5)
        yield in_pool, on_volume


def wait_going_on(instances, writers):
    """Each disk gets a new writer that counts on from where the old one ended, and never less.
    Returns the hosts."""
    counts = dict.fromkeys(instances, KEPT_COUNT)

    def all_write():
        for each in instances:
            before, counts[each] = counts[each], each.disk.count()
            assert counts[each] >= before, f"the disk of {each.name} has lost its data"
        return all(each.disk.writer() != writer for each, writer in zip(instances, writers))

    wait_until(all_write, 2 * LIMIT_S, "new guests to write to Ceph", 0.5)
    for each in instances:
        each.settle(RUNNING, quiet_s=3)
    return [each.record.host for each in instances]


def test_a_crash(chain):
    with both_kinds(chain, "crash", "cmp1") as instances:
        writers = [each.disk.writer() for each in instances]
        for each in instances:
            each.kill_qemu()
        assert wait_going_on(instances, writers) == ["cmp1", "cmp1"]


@pytest.mark.parametrize("account", [contextlib.nullcontext, least_privileged],
                         ids=["admin", "least_privileged"])
def test_the_death_of_a_host(chain, account):
    with account(chain), both_kinds(chain, f"death-{account.__name__}", "cmp3") as instances:
        writers = [each.disk.writer() for each in instances]
        chain.power_cut("cmp3")
        try:
            assert "cmp3" not in wait_going_on(instances, writers)
            writers = [each.disk.writer() for each in instances]
        finally:
            chain.return_host("cmp3")

        # The host that returns deletes its copies of the instances, and must leave their disks.
        for each in instances:
            each.settle(RUNNING, quiet_s=3)
        assert [each.disk.writer() for each in instances] == writers


def test_the_restricted_account_cannot_change_a_volume(chain):
    with least_privileged(chain), VolumeInstance(chain, "restricted", "cmp1") as instance:
        cinder = KeystoneRest(chain.cinder.port, chain.cloud.keystone, user=USER, project=PROJECT)
        cinder.prefix = "/v3"
        volume = f"/volumes/{instance.disk.path.name.removeprefix('volume-')}"
        version = {"OpenStack-API-Version": "volume 3.67"}
        assert [cinder.call(*request, version)[0] for request in (
            ("GET", volume, None), ("DELETE", volume, None), ("GET", "/os-services", None),
            ("PUT", volume, {"volume": {"name": "mine"}}))] == [200, 403, 403, 403]


def test_the_reboot_of_a_host(chain):
    with both_kinds(chain, "reboot", "cmp3") as instances:
        writers = [each.disk.writer() for each in instances]
        chain.crash_and_boot("cmp3")
        assert wait_going_on(instances, writers) == ["cmp3", "cmp3"]
        chain.wait_state("cmp3", "in_service")
