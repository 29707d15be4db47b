# SPDX-License-Identifier: Apache-2.0
"""The check that all other tests of the chain rely on can fail."""
import pytest

from kit.host import wait_until
from kit.real_chain.chain import LIMIT_S
from kit.real_chain.chain_instance import Instance, TwoWriters


def test_a_second_qemu_on_the_disk_fails_a_test(chain):
    other = chain.cluster["cmp2"]
    with pytest.raises(TwoWriters), Instance(chain, "two-writers", "cmp1") as instance:
        definition = chain.dir / "two-writers.xml"
        definition.write_text(instance.virsh("dumpxml", "--inactive"), encoding="utf-8")
        other.virsh("create", definition)
        try:
            wait_until(instance.disk.twice, LIMIT_S, "one guest to notice the other", 0.1)
        finally:
            other.virsh("destroy", instance.id)
