# SPDX-License-Identifier: Apache-2.0
"""Filters of the role os_masakari."""
import ipaddress
import re
from collections.abc import Callable, Iterable
from typing import Any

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


class FilterModule:
    """What Ansible looks for."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """The filters by name."""
        return {"masakari_url_host": url_host, "masakari_unit_settings": unit_settings,
                "masakari_agent_packages": agent_packages, "masakari_agent_tools": agent_tools}
