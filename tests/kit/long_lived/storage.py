# SPDX-License-Identifier: Apache-2.0
"""A real Ceph on the storage network, with its clients set up as in docs/install/openstack.md.

The modelled instances do no I/O, so the only clients are the monitors and the engines.
"""
import pathlib
import re

from kit.host import Host, whole_lines
from kit.long_lived import network
from kit.long_lived.machine import ComputeHost, Machine
from kit.machines.openstack import Unpacked
from kit.storage.ceph import USER, Ceph

FENCE_USER = "fence"
FENCE_CAPS = ("mon", 'allow r, allow command "osd blocklist"',
              "osd", "allow r object_prefix masakari.beat.")
# A line of the audit log of Ceph's monitor.
CHANGE = re.compile(r'"blocklistop": ?"(add|rm)", ?"addr": ?"([0-9.]+)[:/].*: finished')


def image() -> Unpacked:
    """Where Ceph's programs are. The first call downloads them, which a site cannot do."""
    return Unpacked("openstack", "ceph").make()


class Storage:
    """Ceph has its own machine and power, which no event cuts."""

    def __init__(self, directory: pathlib.Path) -> None:
        self._dir = directory
        programs = image()
        self._host = Host("ceph", directory, binds=programs.directories)
        self.ceph = Ceph(directory / "cluster", programs, self._host, network.CEPH)

    def start(self) -> None:
        """Creates the cluster and the engines' user."""
        self._host.up()
        network.ip(f"link add ceph up master {network.STORAGE_SWITCH} type veth peer name eth0"
                   f" netns {self._host.init_pid}")
        self._host.run(["sh", "-ec", f"ip address add {network.CEPH}/24 dev eth0;"
                                     " ip link set eth0 up"])
        self.ceph.start()
        for name, words in {
                "ceph.conf": ["config", "generate-minimal-conf"],
                f"ceph.client.{USER}.keyring": ["auth", "get", f"client.{USER}"],
                "fence.keyring": ["auth", "get-or-create", f"client.{FENCE_USER}", *FENCE_CAPS],
        }.items():
            (self._dir / name).write_text(self.ceph.run("ceph", *words), "ascii")

    def install(self, machine: Machine) -> None:
        """Connects a machine before its first boot. A compute host gets Nova's files for Ceph."""
        machine.has_storage_port = True
        if isinstance(machine, ComputeHost):
            machine.hypervisor.ceph = self.ceph
            machine.boot_script += (f"mkdir -p /etc/ceph\ncp {self._dir}/ceph.conf"
                                    f" {self._dir}/ceph.client.{USER}.keyring /etc/ceph\n")

    def device(self) -> dict[str, object]:
        """The section of fencing.conf that reads the heartbeats and blocks the hosts."""
        return {"agent": "fence_ceph_blocklist", "conf": self._dir / "ceph.conf",
                "username": FENCE_USER, "keyring": self._dir / "fence.keyring", "plug": "{host}",
                "hosts": f"{{host}}={network.STORAGE_NETWORK}.{{1+{network.HOST_OFFSET}}}"}

    def follow_blocklist(self, hosts: list[ComputeHost]) -> None:
        """Tells each host whether it is blocked. Ceph's own command is too slow for each second."""
        changes = CHANGE.findall(whole_lines(self.ceph.dir / "log" / "ceph-mon.log"))
        last = {address: change for change, address in changes}
        for machine in hosts:
            machine.set_blocked(last.get(network.storage_address(machine.number)) == "add")
