# SPDX-License-Identifier: Apache-2.0
"""The site's storage network, with Ceph and Cinder. No other network reaches Ceph.

    storage = Storage(site, control, glance)
    storage.start(ports)
    storage.plug_in(site["compute1"])      # after each boot
    storage.install_client(site["compute1"])
"""
import contextlib
import subprocess

from kit.cloud import Cloud
from kit.host import Host
from kit.machines.booted import NETWORK, BootedHost, Site
from kit.openstack.cinder import Cinder
from kit.openstack.glance import Glance
from kit.servers.relay import Relay
from kit.storage.ceph import USER, Ceph

STORAGE_NETWORK = "10.98.0"
LINK = "host1"  # of a host, in its bridge br-storage


def storage_address(management_address: str) -> str:
    """A host or container has the same number in both networks."""
    return management_address.replace(NETWORK, STORAGE_NETWORK)


def on_switch(site: Site, *words: object, check: bool = True) -> None:
    """Runs `ip` where the bridges of both networks are."""
    subprocess.run(["nsenter", f"--net=/proc/{site.switch.pid}/ns/net", "ip", *map(str, words)],
                   check=check, stderr=None if check else subprocess.DEVNULL)


class Storage:
    """See above. Ceph's daemons and cinder-volume have a throw-away host of their own."""

    def __init__(self, site: Site, control: Cloud, glance: Glance) -> None:
        openstack = control.keystone.openstack
        self._site = site
        self._host = Host("storage", dir=site.dir / "storage",
                          binds=[site.dir, *openstack.directories])
        self.ceph = Ceph(site.dir / "ceph", openstack, self._host, f"{STORAGE_NETWORK}.250")
        self.cinder = Cinder(site.dir / "cinder", control, glance, self.ceph)
        self._cleanup = contextlib.ExitStack()

    def start(self, ports: list[int]) -> None:
        """The site is up. cinder-volume reaches the control plane's `ports` by relays."""
        self._cleanup.enter_context(self._host)
        on_switch(self._site, "link", "add", "storage", "up", "type", "bridge")
        self.plug_in(self._host)
        self._host.run(["ip", "address", "add", f"{self.ceph.address}/24", "dev", LINK])
        self._host.run(["ip", "link", "set", LINK, "up"])
        self.ceph.start()
        for port in ports:
            self._cleanup.enter_context(Relay(port, self._host))
        self._cleanup.callback(self.cinder.close)
        self.cinder.prepare()
        self.cinder.start(self._host)

    def close(self) -> None:
        """Ends Ceph and Cinder."""
        self._cleanup.close()

    def plug_in(self, host: BootedHost | Host) -> None:
        """Gives a host that has just been powered on its link."""
        port = f"vs-{host.name}"
        on_switch(self._site, "link", "delete", port, check=False)  # that of the last boot
        on_switch(self._site, "link", "add", port, "up", "master", "storage", "type", "veth",
                  "peer", "name", LINK, "netns", host.init_pid)

    def unplug(self, host: BootedHost) -> None:
        """Until its next boot."""
        on_switch(self._site, "link", "set", f"vs-{host.name}", "nomaster")

    def install_client(self, host: BootedHost) -> None:
        """What the role ceph_client leaves on a compute host, whose libvirtd runs."""
        ceph, keyring = self.ceph, f"/etc/ceph/ceph.client.{USER}.keyring"
        host.write("/etc/ceph/ceph.conf",
                   f"[global]\nfsid = {ceph.fsid}\nmon_host = {ceph.address}\n")
        host.write(keyring, f"[client.{USER}]\n\tkey = {ceph.key}\n", 0o640)
        host.run(["groupadd", "--force", "--system", "ceph"])
        host.run(["chgrp", "ceph", keyring])
        host.run(["virsh", "secret-define", "/dev/stdin"], input=(
            f"<secret ephemeral='no' private='no'><uuid>{ceph.fsid}</uuid>"
            f"<usage type='ceph'><name>client.{USER} secret</name></usage></secret>"))
        host.run(["virsh", "secret-set-value", ceph.fsid, "--base64", ceph.key])

    def blocks(self, host: BootedHost) -> bool:
        """Whether a host is on Ceph's blocklist."""
        return self.ceph.blocks(storage_address(host.address))
