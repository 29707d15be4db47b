# SPDX-License-Identifier: Apache-2.0
"""The instance monitor finds the uplinks of real guests among the kernel's links.
src/monitor/uplink/test-uplink_list.c has the rules, and tests/neutron has Open vSwitch."""
import pytest

from kit.kvm import guest
from kit.product.uplinks import cabled_host


def start_guest(site, name, kind, source):
    site.host.start_guest(guest.firmware(name, devices=[
        f"<interface type='{kind}'><source {source}/><model type='virtio'/><rom enabled='no'/>"
        "</interface>"]))


def test_a_dead_uplink_outlasts_the_guests_and_the_monitor():
    with cabled_host("eth1", "spare") as site:
        site.ip("link add br0 up type bridge", "link set eth1 master br0",
                "link add br1 up type bridge", "link set spare master br1")
        site.plug("spare", False)
        start_guest(site, "web", "bridge", "bridge='br0'")
        site.it.start_monitor()
        site.wait_uplinks(eth1="works")
        site.plug("eth1", False)
        site.wait_uplinks(eth1="dead")
        assert "The uplink eth1 has no carrier.\n" in site.check()

        site.host.virsh("destroy", "web")
        site.it.stop_cleanly()
        n_earlier = len(site.it.check_ins())
        site.it.start_monitor()
        site.it.wait_check_in(lambda one: one.get("runs_complete") and not one.get("stopped"))
        assert all(one["uplinks"] == [{"name": "eth1", "state": "dead"}]
                   for one in site.it.check_ins()[n_earlier:])
        assert "no carrier; guests have used it before" in site.check()
        site.plug("eth1", True)
        site.wait_uplinks(eth1="works")


@pytest.mark.full
def test_tunnels_veth_pairs_and_macvtap():
    with cabled_host("eth1", "eth2", "eth3", "eth4", "eth5") as site:
        site.ip("link add by-dev up type bridge",
                "link add vx1 up master by-dev type vxlan id 1 dev eth1 dstport 4789",
                "link add by-ip up type bridge", "address add 192.0.2.1/24 dev eth2",
                "link add vx2 up master by-ip type vxlan id 2 local 192.0.2.1 dstport 4789",
                "link add inner up type bridge", "link add outer up type bridge",
                "link add to-outer up master inner type veth peer name to-inner",
                "link set to-inner up master outer",
                "link set eth3 master outer", "link set eth4 master outer",
                "link add macvtap9 link eth5 up type macvtap")
        for bridge in ("by-dev", "by-ip", "inner"):
            start_guest(site, bridge, "bridge", f"bridge='{bridge}'")
        site.it.start_monitor()
        site.wait_uplinks(eth1="works", eth2="works", eth3_eth4="works", eth5="works")
        for nic in ("eth3", "eth1", "eth2", "eth5"):
            site.plug(nic, False)
        site.wait_uplinks(eth1="dead", eth2="dead", eth3_eth4="works", eth5="dead")
        site.plug("eth4", False)
        site.wait_uplinks(eth1="dead", eth2="dead", eth3_eth4="dead", eth5="dead")


def test_named_uplinks_need_no_guest():
    with cabled_host("eth1") as site:
        site.it.options["uplink"]["interfaces"] = "eth1,eht2"
        site.plug("eth1", False)
        site.it.start_monitor()
        site.wait_uplinks(eth1="dead")
        mistake = "'eht2' in [uplink] interfaces leads to no bond or NIC"
        assert mistake in [one["cause"] for one in site.it.check_ins()[-1]["problems"]]
        assert mistake in site.check()
