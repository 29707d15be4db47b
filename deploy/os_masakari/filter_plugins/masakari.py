# SPDX-License-Identifier: Apache-2.0
"""Filters of the role os_masakari."""
import fnmatch
import ipaddress
import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

# Some agents come under several names.
ALIASES = {"fence_(idrac|ilo[345]|imm|ipmilanplus)": "fence_ipmilan", "fence_ilo": "fence_ilo2",
           "fence_ilo[345]_ssh": "fence_ilo_ssh", "fence_xvm": "fence_virt"}
# The packages of the programs that agents run: Debian's name, and Enterprise Linux's.
TOOLS = {"fence_ipmilan": ("ipmitool", "ipmitool"),
         r"fence_(\w+_snmp|cisco_mds|ibmblade|ifmib|intelmodular|ipdu)": ("snmp", "net-snmp-utils")}


def url_host(address: str) -> str:
    """A host name or address as it is written in a URL: an IPv6 address gets brackets."""
    address = str(address).strip()
    try:
        ipaddress.IPv6Address(address)
    except ValueError:
        return address
    return f"[{address}]"


def unit_settings(text: str) -> dict[str, dict[str, Any]]:
    """The settings of a systemd unit, as overrides for config_template. That module writes one line
    for each key of a mapping without values, which is how a repeated setting is kept."""
    values: dict[str, dict[str, list[str]]] = {}
    section: dict[str, list[str]] = {}
    for line in map(str.strip, text.splitlines()):
        if line.startswith("["):
            section = values.setdefault(line.strip("[]"), {})
        elif line and line[0] not in "#;":
            key, _, value = line.partition("=")
            section.setdefault(key, []).append(value)
    return {name: {key: lines[0] if len(lines) == 1 else dict.fromkeys(lines)
                   for key, lines in settings.items()}
            for name, settings in values.items()}


def _main_name(agent: str) -> str:
    return next((name for alias, name in ALIASES.items() if re.fullmatch(alias, agent)), agent)


def agent_packages(agents: Iterable[str]) -> list[str]:
    """The packages of fence agents, where each has its own."""
    return ["fence-virt" if name == "fence_virt"
            else re.sub("^fence_", "fence-agents-", name).replace("_", "-")
            for name in dict.fromkeys(map(_main_name, agents))]


def agent_tools(agents: Iterable[str], os_family: str) -> list[str]:
    """The packages that fence agents need, and that their own packages may not depend on."""
    names = [_main_name(agent) for agent in agents]
    return [redhat if os_family == "RedHat" else debian
            for pattern, (debian, redhat) in TOOLS.items()
            if any(re.fullmatch(pattern, name) for name in names)]


def _serves(section: str, host: str) -> bool:
    """Whether a section of fencing.conf is that host's own, or a pattern that matches it."""
    name = section.split()[0].lower()
    if "*" not in name and "?" not in name:
        return name == host.lower()
    return fnmatch.fnmatchcase(host.lower() if "." in name else host.lower().split(".")[0], name)


def deviceless(hosts: Iterable[str], sections: Mapping[str, Mapping[str, Any]]) -> list[str]:
    """The hosts to which these sections of fencing.conf give no device that turns them off."""
    inherited = sections.get("DEFAULT", {}).get("agent")
    names = [name for name, options in sections.items() if name != "DEFAULT"
             and options.get("agent", inherited) not in (None, "fence_ceph_blocklist")]
    return [host for host in hosts if not any(_serves(name, host) for name in names)]


def follow_options(segment: Mapping[str, Any]) -> list[list[str]]:
    """For each source of hosts that an entry of masakari_segments names, the options of
    `masakari-manage segment follow`."""
    named = [[f"--{key}", str(segment[key])] for key in ("aggregate", "zone") if key in segment]
    return named + ([["--all-hosts"]] if boolean(segment.get("all_hosts", False)) else [])


def followers(segments: Iterable[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
    """The entries that follow Nova. That for all hosts is last, as it takes each host that no
    other segment follows yet."""
    return sorted(filter(follow_options, segments),
                  key=lambda segment: ["--all-hosts"] in follow_options(segment))


class FilterModule:
    """What Ansible looks for."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """The filters by name."""
        return {"masakari_url_host": url_host, "masakari_unit_settings": unit_settings,
                "masakari_agent_packages": agent_packages, "masakari_agent_tools": agent_tools,
                "masakari_deviceless": deviceless, "masakari_follow_options": follow_options,
                "masakari_followers": followers}
