# SPDX-License-Identifier: Apache-2.0
"""Which addresses both roles accept for Corosync's second link, and what they write. No host is
booted; tests/cluster/test_two_links.py has a running cluster."""
import json
import os
import runpy
import subprocess

import pytest

from kit.host import ROOT
from role.branches import BRANCH

ROLE = ROOT / "deploy/os_masakari"
link_problems = runpy.run_path(ROLE / "filter_plugins/masakari_link.py")["link_problems"]
FIRST = {"h1": "192.0.2.1", "h2": "192.0.2.2", "h3": "192.0.2.3"}
SECOND = {"h1": "198.51.100.1", "h2": "198.51.100.2", "h3": "198.51.100.3"}
RUNNING = ("nodelist.node.0.ring0_addr (str) = 192.0.2.2\n"
           "nodelist.node.0.ring1_addr (str) = 198.51.100.2\n")
PRESENT = {"h1": ["192.0.2.1", "198.51.100.1", "2001:db8:0::1", "fe80::1"]}


def test_either_family_is_accepted():
    assert link_problems(SECOND, FIRST, RUNNING, PRESENT) == []
    assert link_problems({name: f"2001:db8::{name[1]}" for name in FIRST}, FIRST, "", PRESENT) == []


@pytest.mark.parametrize("change, said", [
    ({"h2": "", "h3": None}, "h2, h3: masakari_cluster_second_address is not set"),
    *(({"h3": value}, "h3: masakari_cluster_second_address uses an undefined variable, or is no IP")
      for value in ("198.51.100.3/24", "br-storage", "127.0.0.1", "fe80::3", "{{ typo }}", 7,
                    ["198.51.100.3"])),
    ({"h3": "198.51.100.1"}, "h1, h3: they have the same masakari_cluster_second_address"),
    ({"h3": "192.0.2.3"}, "which h3 has on the first link"),
    ({"h3": "2001:db8::3"}, "is IPv4 on h1, h2 and IPv6 on h3"),
    ({"h1": "198.51.100.9"}, "h1: masakari_cluster_second_address is 198.51.100.9, and no interf"),
    ({"h2": "198.51.100.9"}, "h2: its second link has the address 198.51.100.2, which a running"),
], ids=str)
def test_each_mistake_is_named_once(change, said):
    problem, = link_problems({**SECOND, **change}, FIRST, RUNNING, PRESENT)
    assert said in problem


def run_tasks(directory, variables):
    """Checks the link and writes Corosync's file, for h1. `variables`: those of the group."""
    tasks = [
        {"ansible.builtin.set_fact": {"cacheable": True, "nodename": "{{ item }}"},
         "delegate_to": "{{ item }}", "delegate_facts": True, "loop": list(FIRST)},
        {"ansible.builtin.include_role": {"name": "os_masakari", "public": True,
                                          "tasks_from": "masakari_check_link"}},
        {"ansible.builtin.template": {"src": f"{ROLE}/templates/corosync.conf.j2",
                                      "dest": f"{directory}/corosync.conf"}}]
    files = {"play.json": [{"hosts": "h1", "gather_facts": False, "tasks": tasks}],
             "hosts.json": {"masakari_monitor": {"hosts": dict.fromkeys(FIRST), "vars": variables}},
             "extra.json": {"ansible_python_interpreter": "/usr/bin/python3",
                            "_masakari_member_addresses": FIRST}}
    for name, content in files.items():
        (directory / name).write_text(json.dumps(content), encoding="ascii")
    return subprocess.run(
        [BRANCH.ansible_playbook(), "-c", "local", "-i", "hosts.json", "-e", "@extra.json",
         "play.json"], cwd=directory, capture_output=True, text=True, input="", timeout=600,
        check=False,
        env={**os.environ, "ANSIBLE_ROLES_PATH": f"{ROOT}/deploy", "HOME": str(directory),
             "ANSIBLE_REMOTE_TMP": f"{directory}/tmp", "LC_ALL": "C.UTF-8",
             "PYTHONDONTWRITEBYTECODE": "1"})


def test_without_the_variable_a_node_has_one_link(tmp_path):
    done = run_tasks(tmp_path, {})
    assert done.returncode == 0, done.stdout + done.stderr
    assert ("  node {\n    name: h2\n    nodeid: 4610\n    ring0_addr: 192.0.2.2\n  }\n"
            in (tmp_path / "corosync.conf").read_text(encoding="utf-8"))


def test_a_misspelled_interface_stops_the_play(tmp_path):
    done = run_tasks(tmp_path, {
        "masakari_cluster_second_address": "{{ ansible_facts['br_typo']['ipv4']['address'] }}"})
    assert "h1, h2, h3: masakari_cluster_second_address uses an undefined variable" in done.stdout
    assert done.returncode != 0 and not (tmp_path / "corosync.conf").exists()
