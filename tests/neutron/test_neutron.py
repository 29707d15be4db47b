# SPDX-License-Identifier: Apache-2.0
"""A real Neutron moves the port of an evacuated instance, and the guest answers on it again."""
import pytest

from kit.host import wait_until
from kit.real_chain.chain import LIMIT_S
from kit.real_chain.least_privilege import least_privileged
from kit.real_chain.neutron_chain import NetworkInstance, NeutronChain

pytestmark = [pytest.mark.full, pytest.mark.timeout(2400)]


def test_a_port_answers_again_after_an_evacuation():
    """With the restricted account, because Nova's scheduler reads the port with its token."""
    with (NeutronChain(say=print) as chain, least_privileged(chain),
          NetworkInstance(chain, "with-port", "cmp3") as instance):
        port = instance.port()
        address, mac = port["fixed_ips"][0]["ip_address"], port["mac_address"]
        wait_until(lambda: chain.who_has(address) == mac, LIMIT_S, "the guest to answer")
        writer = instance.disk.writer()

        chain.power_cut("cmp3")
        assert chain.who_has(address) is None
        host = instance.wait_restarted(writer)
        wait_until(lambda: chain.who_has(address) == mac, LIMIT_S, "the guest to answer again")
        assert host != "cmp3"
        assert [instance.port()[key] for key in ("id", "binding:host_id", "status")] == [
            port["id"], host, "ACTIVE"]
