# SPDX-License-Identifier: Apache-2.0
"""A filter that finds what is wrong with the addresses of Corosync's second link."""
import ipaddress
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

VARIABLE = "masakari_cluster_second_address"
Address = ipaddress.IPv4Address | ipaddress.IPv6Address


def _parse(value: Any) -> Address | None:
    """None unless other hosts can reach it."""
    try:
        address = ipaddress.ip_address(str(value))
    except ValueError:
        return None
    is_special = (address.is_loopback or address.is_multicast or address.is_unspecified
                  or address.version == 6 and address.is_link_local)
    return None if is_special else address


def _running(node_list: str) -> dict[str, str]:
    """From each member's address on the first link to that on the second."""
    first, second = (dict(re.findall(rf"node\.(\d+)\.ring{link}_addr \(str\) = (\S+)", node_list))
                     for link in (0, 1))
    return {first[node]: address for node, address in second.items() if node in first}


def _form_problems(second: Mapping[str, Any]) -> Iterator[str]:
    if missing := [name for name, value in second.items() if not value]:
        yield (f"{', '.join(missing)}: {VARIABLE} is not set, but other members have it, and"
               " Corosync needs each link on all members. Set it for all, or for none.")
    if wrong := [name for name, value in second.items() if value and not _parse(value)]:
        yield (f"{', '.join(wrong)}: {VARIABLE} uses an undefined variable, or is no IP address"
               " that other hosts can reach. Set it to the host's address in the second network,"
               " without a prefix length.")


def _clashes(second: Mapping[str, Address], first: Mapping[str, str]) -> Iterator[str]:
    for address in dict.fromkeys(second.values()):
        names = [name for name in second if second[name] == address]
        if len(names) > 1:
            yield (f"{', '.join(names)}: they have the same {VARIABLE}, {address}. Give each host"
                   " its own address.")
        for owner in (owner for owner in first if _parse(first[owner]) == address):
            yield (f"{', '.join(names)}: {VARIABLE} is {address}, which {owner} has on the first"
                   " link. Use an address in another network.")
    ipv4, ipv6 = ([name for name in second if second[name].version == one] for one in (4, 6))
    if ipv4 and ipv6:
        yield (f"{VARIABLE} is IPv4 on {', '.join(ipv4)} and IPv6 on {', '.join(ipv6)}, and"
               " Corosync cannot mix them on one link. Use the same family on all members.")


def link_problems(second: Mapping[str, Any], first: Mapping[str, str], node_list: str,
                  present: Mapping[str, Iterable[str]]) -> list[str]:
    """`second` and `first`: the address of each member on that link. `node_list`: the output of
    `corosync-cmapctl nodelist.`. `present`: all addresses of the hosts that were asked."""
    valid = {name: address for name, value in second.items() if (address := _parse(value))}
    problems = [*_form_problems(second), *_clashes(valid, first)]
    running = _running(node_list)
    for name, address in valid.items():
        if name in present and address not in map(_parse, present[name]):
            problems.append(f"{name}: {VARIABLE} is {address}, and no interface of the host has"
                            " that address. Correct the variable, or configure the network first.")
        if (old := running.get(first[name])) and _parse(old) != address:
            problems.append(f"{name}: its second link has the address {old}, which a running"
                            f" Corosync cannot change to {address}. Run the playbook once without"
                            f" {VARIABLE}, and then with the new addresses.")
    return problems


class FilterModule:
    """What Ansible looks for."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """The filters by name."""
        return {"masakari_link_problems": link_problems}
