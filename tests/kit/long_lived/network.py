# SPDX-License-Identifier: Apache-2.0
"""The site's network, inside the namespace of this process: a core switch, and one for each rack.

The database, Nova, Keystone and the load balancer listen at CORE. The BMCs have a network of their
own behind the core switch, so they stay reachable while the switch of their rack is down. So has
Ceph, in the mode that uses it.
"""
import subprocess

CORE = "192.0.2.1"
CORE_SWITCH, STORAGE_SWITCH = "core", "storage"
HOST_OFFSET = 10
STORAGE_NETWORK = "203.0.113"
CEPH = f"{STORAGE_NETWORK}.1"
BMC_NETWORK, BMC_OFFSET = "198.51.100", 100


def ip(*commands: str) -> None:
    """Runs commands of ip(8)."""
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


def host_address(number: int) -> str:
    """The management address of a machine."""
    return f"192.0.2.{HOST_OFFSET + number}"


def storage_address(number: int) -> str:
    """The address from which it reaches Ceph."""
    return f"{STORAGE_NETWORK}.{HOST_OFFSET + number}"


def bmc_address(number: int) -> str:
    """The address of its BMC."""
    return f"{BMC_NETWORK}.{BMC_OFFSET + number}"


def build(racks: list[str]) -> None:
    """Makes the switches; that of a rack has the rack's name."""
    # Without an address of its own, a bridge takes that of a port, and changes it with its ports.
    ip("link set lo up", f"link add {CORE_SWITCH} address 02:00:00:00:00:01 up type bridge",
       f"address add {CORE}/24 dev {CORE_SWITCH}",
       f"link add {STORAGE_SWITCH} arp off up type bridge")
    for rack in racks:
        # It would otherwise answer for CORE, and cut its hosts off whenever its address changes.
        ip(f"link add {rack} arp off up type bridge",
           f"link add to-{rack} up master {CORE_SWITCH} type veth peer name from-{rack}",
           f"link set from-{rack} up master {rack}")


def set_link(name: str, is_up: bool) -> None:
    """Turns a port of a switch on or off."""
    ip(f"link set {name} {'up' if is_up else 'down'}")
