# SPDX-License-Identifier: Apache-2.0
"""Ansible module: whether this host could fence the others."""

DOCUMENTATION = """
module: masakari_kvm_devices
short_description: Queries fence devices, and switches nothing
description:
  - A device of a known kind is first asked for a sign of life, which needs no agent or password.
options:
  devices:
    description: The devices to query.
    type: list
    elements: dict
    required: true
    suboptions:
      host:
        description: The host that the device turns off.
        type: str
        required: true
      agent:
        description: Its fence agent.
        type: str
        required: true
      options:
        description: The options of the agent.
        type: dict
        default: {}
      secrets:
        description: Those that must not be logged.
        type: dict
        default: {}
      login:
        description: Whether the agent queries the power status too.
        type: bool
        default: false
  needs_agents:
    description: Whether a missing agent is a fault.
    type: bool
    default: false
author:
  - masakari-c
"""

EXAMPLES = """
- name: Query a BMC
  masakari_kvm_devices:
    devices:
      - {host: h2, agent: fence_ipmilan, options: {ip: 10.0.0.2}, login: true}
"""

RETURN = """
faults:
  description: For each device that does not work, its host, a kind and the cause.
  type: list
  returned: always
without_agent:
  description: The hosts whose device was not logged in to, because its agent is not installed.
  type: list
  returned: always
"""

import os
import re
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ansible.module_utils.basic import AnsibleModule

ARGUMENTS = {
    "devices": {"type": "list", "elements": "dict", "required": True, "options": {
        "host": {"type": "str", "required": True},
        "agent": {"type": "str", "required": True},
        "options": {"type": "dict", "default": {}},
        "secrets": {"type": "dict", "default": {}, "no_log": True},
        "login": {"type": "bool", "default": False}}},
    "needs_agents": {"type": "bool", "default": False},
}
Device = dict[str, Any]

IPMI_AGENTS = r"fence_(ipmilan|ipmilanplus|idrac|ilo[345]|imm)"
HTTPS_AGENTS = r"fence_(redfish|ilo2?)"
# Get Channel Authentication Capabilities, which a BMC answers outside of a session.
IPMI_HELLO = bytes.fromhex("0600ff07 00 00000000 00000000 09 2018c8 810038 8e04 b5")
ATTEMPTS, WAIT_S, AGENT_TIMEOUT_S = 3, 2, 120
IS_OFF = 2  # the exit status of an agent


def greet_ipmi(address: str, port: int) -> None:
    """Raises OSError unless a BMC answers."""
    family, kind, _, _, peer = socket.getaddrinfo(address, port, type=socket.SOCK_DGRAM)[0]
    with socket.socket(family, kind) as link:
        link.settimeout(WAIT_S)
        link.connect(peer)
        link.send(IPMI_HELLO)
        link.recv(1024)


def greet_tcp(address: str, port: int) -> None:
    """Raises OSError unless something listens."""
    socket.create_connection((address, port), WAIT_S).close()


def why_unreachable(device: Device) -> str | None:
    """None if the device answers, or if only its agent knows how to ask it."""
    options = device["options"]
    address = options.get("ip") or options.get("ipaddr")
    if address and re.fullmatch(IPMI_AGENTS, device["agent"]):
        greet, protocol, port = greet_ipmi, "UDP", options.get("ipport", 623)
    elif address and re.fullmatch(HTTPS_AGENTS, device["agent"]):
        greet, protocol, port = greet_tcp, "TCP", options.get("ipport", 443)
    else:
        return None
    for _ in range(ATTEMPTS):
        try:
            greet(address, int(port))
            return None
        except (OSError, ValueError, OverflowError) as error:
            cause = getattr(error, "strerror", None) or str(error)
    return f"{address}, {protocol} port {port}: {cause}"


def agent_path(device: Device) -> str:
    """Where Pacemaker looks for it."""
    return f"/usr/sbin/{device['agent']}"


def query_power(device: Device) -> tuple[str, str] | None:
    """The kind and the cause of a fault, or None if the agent says that the power is on."""
    options = {"nodename": device["host"], **device["options"], **device["secrets"],
               "action": "status"}
    try:
        done = subprocess.run(
            [agent_path(device)], capture_output=True, text=True, errors="replace", check=False,
            input="".join(f"{name}={value}\n" for name, value in options.items()),
            timeout=AGENT_TIMEOUT_S)
    except subprocess.TimeoutExpired:
        return "fails", f"no answer within {AGENT_TIMEOUT_S} s"
    if done.returncode == 0:
        return None
    if done.returncode == IS_OFF and "OFF" in done.stdout:
        return "off", ""
    lines = re.findall(r"ERROR: *(\S.*)", done.stderr) or done.stderr.strip().splitlines()[-1:]
    return "fails", lines[0].rstrip(". ") if lines else f"exit status {done.returncode}"


def query(device: Device) -> tuple[str, str] | None:
    """As query_power(), as far as this host is to ask and can."""
    if (cause := why_unreachable(device)) is not None:
        return "unreachable", cause
    if not device["login"]:
        return None
    return query_power(device) if os.path.exists(agent_path(device)) else ("no_agent", "")


def main() -> None:
    """Queries all devices at the same time."""
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    devices = module.params["devices"]
    with ThreadPoolExecutor(max(len(devices), 1)) as pool:
        faults = [{"host": device["host"], "agent": device["agent"], "kind": fault[0],
                   "cause": fault[1]}
                  for device, fault in zip(devices, pool.map(query, devices)) if fault]
    later = [] if module.params["needs_agents"] else [
        fault for fault in faults if fault["kind"] == "no_agent"]
    module.exit_json(changed=False, faults=[fault for fault in faults if fault not in later],
                     without_agent=[fault["host"] for fault in later])


if __name__ == "__main__":
    main()
