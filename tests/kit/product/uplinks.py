# SPDX-License-Identifier: Apache-2.0
"""A host with cables to a switch, and an instance monitor that watches them.

    with cabled_host("eth1") as site:
        site.it.start_monitor()
        site.plug("eth1", False)
        site.wait_uplinks(eth1="dead")
"""
import contextlib
import dataclasses
import subprocess
import typing

from kit.host import Host
from kit.product.monitoring import Monitoring
from kit.services import program


@dataclasses.dataclass
class CabledHost:
    """Each NIC is a veth, whose peer has the same name in `switch`."""
    host: Host
    switch: Host
    it: Monitoring

    def ip(self, *commands: str) -> None:
        """Runs commands of ip(8) on the host."""
        self.host.run(["ip", "-batch", "-"], input="\n".join(commands))

    def plug(self, nic: str, is_plugged: bool) -> None:
        """Turns the port of the switch on or off."""
        self.switch.run(["ip", "link", "set", nic, "up" if is_plugged else "down"])

    def wait_uplinks(self, **wanted: str) -> None:
        """Waits for a check-in with these uplinks, and no others. '_' stands for '/'."""
        self.it.wait_check_in(lambda one: wanted == {
            uplink["name"].replace("/", "_"): uplink["state"] for uplink in one.get("uplinks", [])})

    def check(self) -> str:
        """The output of --check, for a process without any capability."""
        done = self.host.run(["setpriv", "--bounding-set=-all", "--inh-caps=-all",
                              program("masakari-instancemonitor"), "--config-file",
                              self.it.services.config_file(monitor=True), "--check"], check=False)
        return typing.cast(str, done.stdout + done.stderr)


@contextlib.contextmanager
def cabled_host(*nics: str, host: Host | None = None) -> typing.Iterator[CabledHost]:
    """All NICs are up and plugged in. libvirtd and the stand-in for the API run."""
    with Host("switch") as switch, host or Host("h1") as made, Monitoring(made) as it:
        site = CabledHost(made, switch, it)
        for nic in nics:
            subprocess.run(["ip", "link", "add", nic, "netns", str(made.init_pid), "type", "veth",
                            "peer", "name", nic, "netns", str(switch.init_pid)], check=True)
            site.ip(f"link set {nic} up")
            site.plug(nic, True)
        made.libvirtd()
        it.options["uplink"] = {"down_timeout": 1}
        it.start_api()
        yield site
        it.stop_cleanly()
