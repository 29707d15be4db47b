# SPDX-License-Identifier: Apache-2.0
"""Filters of the role os_masakari."""
import ipaddress
from collections.abc import Callable
from typing import Any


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


class FilterModule:
    """What Ansible looks for."""

    def filters(self) -> dict[str, Callable[[str], Any]]:
        """The filters by name."""
        return {"masakari_url_host": url_host, "masakari_unit_settings": unit_settings}
