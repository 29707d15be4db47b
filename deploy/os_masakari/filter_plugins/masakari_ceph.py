# SPDX-License-Identifier: Apache-2.0
"""Filters for masakari_ceph_fencing_key. They take the compute hosts by their names in Nova, each
with its `addresses`, and with `has_daemons` if it runs Ceph itself."""
from collections.abc import Callable, Mapping
from typing import Any

Hosts = Mapping[str, Mapping[str, Any]]


def _blockable(hosts: Hosts) -> dict[str, list[str]]:
    return {name: list(host["addresses"]) for name, host in sorted(hosts.items())
            if host["addresses"] and not host["has_daemons"]}


def ceph_sections(hosts: Hosts, etc_dir: str) -> dict[str, dict[str, Any]]:
    """For fencing.conf. Each section lists only its own host, as a device's size is limited."""
    access = {"agent": "fence_ceph_blocklist", "conf": f"{etc_dir}/ceph.conf", "username": "fence",
              "keyring": f"{etc_dir}/ceph.client.fence.keyring"}
    return {"* heartbeat": {**access, "heartbeat_only": True},
            **{f"{name} ceph": {**access, "plug": name, "hosts": f"{name}={','.join(addresses)}"}
               for name, addresses in _blockable(hosts).items()}}


def ceph_problems(hosts: Hosts) -> list[str]:
    """The agent cannot see this mistake, because it gets the addresses of one host only."""
    owners: dict[str, list[str]] = {}
    for name, host in sorted(hosts.items()):
        for address in host["addresses"]:
            owners.setdefault(address, []).append(name)
    return [f"{', '.join(names)}: they all have the address {address}, so Ceph's blocklist would"
            " cut off all of them for one. Set masakari_ceph_addresses in their host variables."
            for address, names in owners.items() if len(names) > 1]


def ceph_notices(hosts: Hosts) -> list[str]:
    """What the hosts without a blocklist device still need."""
    converged = sorted(name for name, host in hosts.items() if host["has_daemons"])
    unknown = sorted(set(hosts).difference(converged, _blockable(hosts)))
    return [f"NO BLOCKLIST: {', '.join(names)}: {text}." for names, text in (
        (converged, "the host also runs Ceph, so the engines only read its heartbeat. If it loses"
                    " power together with its BMC, its instances wait until you confirm that it is"
                    " off; remedy: give it a switched outlet with level: 2 in"
                    " masakari_engine_fence_devices"),
        (unknown, "the addresses from which the host reaches Ceph are not known; remedy: run the"
                  " playbook again when the host is up and has its ceph.conf, or set"
                  " masakari_ceph_addresses in its host variables")) if names]


class FilterModule:
    """What Ansible looks for."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """The filters by name."""
        functions: list[Callable[..., Any]] = [ceph_sections, ceph_problems, ceph_notices]
        return {f"masakari_{function.__name__}": function for function in functions}
