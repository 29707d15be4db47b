# SPDX-License-Identifier: Apache-2.0
"""The instance monitor finds the uplinks behind the bridges and ports that ovn-controller makes."""
import os

import pytest

from kit.daemon import SYSTEM_PATH
from kit.host import Host, environment
from kit.kvm import guest
from kit.machines.openstack import INSTALLED, Unpacked
from kit.product.uplinks import cabled_host

pytestmark = [pytest.mark.full, pytest.mark.timeout(2400)]

SERVERS = {
    "switch-db": "ovsdb-server /run/conf.db --remote=punix:/run/openvswitch/db.sock"
                 " --remote=ptcp:6640:127.0.0.1",
    "nb": "ovsdb-server /run/nb.db --remote=punix:/run/ovn/ovnnb_db.sock",
    "sb": "ovsdb-server /run/sb.db --remote=punix:/run/ovn/ovnsb_db.sock",
}
CLIENTS = {
    "switch": "/usr/lib/openvswitch-switch/ovs-vswitchd",
    "northd": "ovn-northd",
    "controller": "ovn-controller",
}
DATABASES = """
mkdir /run/openvswitch /run/ovn
ovsdb-tool create /run/conf.db
ovsdb-tool create /run/nb.db /usr/share/ovn/ovn-nb.ovsschema
ovsdb-tool create /run/sb.db /usr/share/ovn/ovn-sb.ovsschema
"""
# Before ovn-controller starts, or it makes br-int in the kernel.
SETTINGS = """
until ovn-nbctl init && ovn-sbctl init; do sleep 0.2; done
ovs-vsctl --retry --no-wait init
ovs-vsctl --no-wait set open . external_ids:system-id=h1 external_ids:ovn-encap-type=geneve \
    external_ids:ovn-encap-ip=192.0.2.1 external_ids:ovn-remote=unix:/run/ovn/ovnsb_db.sock \
    external_ids:ovn-bridge-datapath-type=netdev \
    external_ids:ovn-bridge-mappings=provider:br-ex,unused:br-unused
"""
# The tunnel needs a second chassis, which need not exist.
NETWORK = """
for bridge in br-ex br-unused; do
    ovs-vsctl add-br $bridge -- set bridge $bridge datapath_type=netdev
done
ovs-vsctl add-bond br-ex bond0 eth1 eth2 -- add-port br-unused spare
ovn-sbctl chassis-add h2 geneve 192.0.2.2
ovn-nbctl ls-add net -- lsp-add net web -- lsp-add net out -- lsp-set-type out localnet \
    -- lsp-set-addresses out unknown -- lsp-set-options out network_name=provider
ovs-vsctl wait-until bridge br-int
ovs-vsctl add-port br-int tap-web -- set interface tap-web external_ids:iface-id=web
"""
PORT = ("<interface type='ethernet'><target dev='tap-web'/><model type='virtio'/>"
        "<rom enabled='no'/></interface>")


def test_the_provider_bond_and_the_nic_of_the_tunnels():
    packages = (INSTALLED if os.environ.get("MSK_OPENSTACK") == INSTALLED.name
                else Unpacked("openstack", "neutron").make())
    env = environment(PATH=SYSTEM_PATH)
    with cabled_host("eth0", "eth1", "eth2", "spare",
                     host=Host("h1", binds=packages.directories)) as site:
        def run(script):
            site.host.run(packages.command(["sh", "-ec", script]), env=env)

        site.ip("address add 192.0.2.1/24 dev eth0")
        site.plug("spare", False)
        site.host.start_guest(guest.firmware("web", devices=[PORT]))
        run(DATABASES)
        for daemons, script in ((SERVERS, SETTINGS), (CLIENTS, NETWORK)):
            for name, line in daemons.items():
                site.host.spawn(packages.command(line.split()), name=name, env=env)
            run(script)
        site.it.start_monitor()
        site.wait_uplinks(eth0="works", eth1_eth2="works")

        site.plug("eth1", False)
        site.plug("eth0", False)
        site.wait_uplinks(eth0="dead", eth1_eth2="works")
        site.plug("eth2", False)
        site.plug("eth0", True)
        site.wait_uplinks(eth0="works", eth1_eth2="dead")

        options = site.it.options["uplink"]
        options["ovsdb_connection"] = "unix:/run/none,tcp:127.0.0.1:6640"
        assert "The uplink eth1/eth2 has no carrier.\n" in site.check()
        options["ovsdb_connection"] = "unix:/run/none"
        assert "the database of Open vSwitch cannot be read" in site.check()

        # The host is drained.
        site.host.virsh("destroy", "web")
        run("ovs-vsctl del-port tap-web")
        site.plug("eth0", False)
        site.wait_uplinks(eth0="dead", eth1_eth2="dead")
        site.plug("eth1", True)
        site.wait_uplinks(eth0="dead", eth1_eth2="works")
