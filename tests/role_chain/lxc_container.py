# SPDX-License-Identifier: Apache-2.0
"""A privileged LXC container on a booted host, attached to the host's bridges.

    container = Container(site["infra1"], "infra1-masakari", "10.99.0.11")
    container.start(site.image, ["br-mgmt", "br-storage"])
    container.run(["systemctl", "is-active", "ssh"])

The host needs the package lxc, the image under the path that it has outside, and a share at
/var/lib/lxc, because an overlay cannot keep its changes on another overlay.
"""
import os
import pathlib
import subprocess
from collections.abc import Iterable

from kit.host import KitError, wait_until
from kit.machines.booted import SSH, BootedHost
from kit.machines.debian import Debian
from role_chain.storage import storage_address

LXC = "/var/lib/lxc"

# The kernel may lack AppArmor, and the host, itself a container, has no terminals to hand on.
CONFIG = """\
lxc.include = /usr/share/lxc/config/common.conf
lxc.uts.name = {name}
lxc.rootfs.path = dir:{dir}/rootfs
lxc.apparmor.profile = unchanged
lxc.tty.max = 0
lxc.mount.auto =
lxc.mount.auto = proc:mixed sys:ro cgroup:mixed
"""

INTERFACE = """\
lxc.net.{number}.type = veth
lxc.net.{number}.link = {bridge}
lxc.net.{number}.name = {name}
lxc.net.{number}.flags = up
lxc.net.{number}.ipv4.address = {address}/24
"""

START = """
cd {dir}
mkdir upper work rootfs
mount -t overlay overlay -o lowerdir={image},upperdir=upper,workdir=work rootfs
cp -a --parents {ssh}/authorized_keys /etc/hosts /etc/apt/sources.list rootfs
echo {name} >rootfs/etc/hostname
echo {address} {name} >>rootfs/etc/hosts
systemd-id128 new >rootfs/etc/machine-id
systemd-run --unit=lxc-{name} --property=Delegate=yes lxc-start --foreground --name {name}
"""


class Container:
    """It has run() and init_pid like a BootedHost, and ends with its host."""

    def __init__(self, host: BootedHost, name: str, address: str) -> None:
        self.host = host
        self.name = name
        self.address = address

    def start(self, image: Debian, bridges: Iterable[str],
              binds: Iterable[pathlib.Path] = ()) -> None:
        """Creates and boots it. It can read the host's directories `binds`."""
        values = {"name": self.name, "address": self.address, "dir": f"{LXC}/{self.name}"}
        addresses = {"br-mgmt": self.address, "br-storage": storage_address(self.address)}
        config = CONFIG.format(**values) + "".join(
            INTERFACE.format(number=number, bridge=bridge, name=f"eth{number + 1}",
                             address=addresses[bridge]) for number, bridge in enumerate(bridges))
        self.host.write(f"{LXC}/{self.name}/config", config + "".join(
            f"lxc.mount.entry = {path} {path.relative_to('/')} none bind,ro,create=dir 0 0\n"
            for path in binds))
        self.host.run(["sh", "-ec", START.format(image=image.path, ssh=SSH, **values)])
        wait_until(lambda: self.run(["systemctl", "is-active", "ssh"], check=False).returncode == 0,
                   180, f"the container {self.name} to boot", interval=1)

    @property
    def init_pid(self) -> int:
        """The process ID of its systemd, as seen from outside the host."""
        namespace = self.run(["readlink", "/proc/1/ns/pid"]).stdout.strip()
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                if (os.readlink(process / "ns/pid") == namespace
                        and "\t1\nNSpgid:" in (process / "status").read_text("ascii", "replace")):
                    return int(process.name)
            except OSError:  # it has just ended
                continue
        raise KitError(f"the container {self.name} has stopped: see the journal of its host")

    def run(self, argv: Iterable[object], check: bool = True, timeout: float = 120,
            input: str = "") -> subprocess.CompletedProcess[str]:
        """Runs a command inside to its end."""
        return self.host.run(["lxc-attach", "--name", self.name, "--", *argv], check, timeout,
                             input)
