# SPDX-License-Identifier: Apache-2.0
"""What the four monitors of a host cost while nothing happens: with a guest that has an agent, and
a process in the list.
"""
import os
import pathlib
import re
import time

from kit.kvm.agent_guest import AgentGuest
from kit.services import program, write_config
from usage import cpu_s, pss_mib

OTHERS = ("instancemonitor", "processmonitor", "introspectiveinstancemonitor")
SETTLE_S = 15  # more than the longest interval of these
PATTERNS = {"ours": r"^\S*/masakari-\w+monitor --config",
            "Python": r"python\S* \S*/(masakari-\w+monitor|privsep-helper) "}
LIST = """\
- process_name: /usr/sbin/libvirtd
  start_command: /bin/false
  pre_start_command:
  post_start_command:
  restart_command: /bin/false
  pre_restart_command:
  post_restart_command:
  run_as_root: False
"""


def start(it, name, who):
    """Starts the monitors of a host that do not watch hosts: those run already."""
    host = it.cluster[name]
    host.libvirtd()
    AgentGuest(host, "guest")
    host.path("/run/list.yaml").write_text(LIST, encoding="ascii")
    for one in who:
        config = f"/run/{one}-others.conf"
        write_config(host.path(config), {
            "DEFAULT": {"host": name, "state_path": f"/var/lib/{one}"}, "api": it.api_options,
            "process": {"process_list_path": "/run/list.yaml"}})
        host.path(f"/var/lib/{one}").mkdir()
        for monitor in OTHERS:
            path = f"/usr/bin/masakari-{monitor}"
            if one == "ours":
                path = program(f"masakari-{monitor}")
            host.spawn([path, "--config-file", config], name=f"{one}-{monitor}")


def _processes(host, pattern):
    """{pid: seconds on a CPU, with those of the commands that it ran}"""
    found = {}
    for pid, line in host.pids().items():
        if re.search(pattern, line):
            stat = pathlib.Path(f"/proc/{pid}/stat").read_text("latin-1").rpartition(")")[2]
            ticks = sum(map(int, stat.split()[13:15]))
            found[pid] = cpu_s(pid) + ticks / os.sysconf("SC_CLK_TCK")
    return found


def measure(it, name, who, seconds):
    """({who: MiB of memory (PSS)}, {who: percent of a core}) of all monitors of a host."""
    start(it, name, who)
    time.sleep(SETTLE_S)
    host = it.cluster[name]
    before = {one: _processes(host, PATTERNS[one]) for one in who}
    time.sleep(seconds)
    memory, cpu = {}, {}
    for one in who:
        after = _processes(host, PATTERNS[one])
        spent = sum(after[pid] - used for pid, used in before[one].items())
        memory[one] = [pss_mib(*after)]
        cpu[one] = [100 * spent / seconds]
    return memory, cpu
