# SPDX-License-Identifier: Apache-2.0
"""Corosync with two links, where Pacemaker fences. The role's own tasks add the second link."""
import json

import pytest

from kit.host import ROOT, wait_until
from kit.pacemaker.host_monitoring import HostMonitoring
from kit.pacemaker.watching import fencings, stays

pytestmark = [pytest.mark.full, pytest.mark.timeout(900)]
ROLE = ROOT / "deploy/os_masakari"


def run_role(cluster, second):
    """Checks and writes the file of h1 as the role does, and returns Ansible's result."""
    names, host = cluster.names, cluster["h1"]
    play = {
        "hosts": "h1", "gather_facts": False,
        "tasks": [
            {"ansible.builtin.set_fact": {"cacheable": True, "nodename": "{{ item }}"},
             "delegate_to": "{{ item }}", "delegate_facts": True, "loop": names},
            {"ansible.builtin.include_role": {"name": "os_masakari", "public": True,
                                              "tasks_from": "masakari_check_link"}},
            {"ansible.builtin.template": {"src": f"{ROLE}/templates/corosync.conf.j2",
                                          "dest": f"{host.dir}/role.conf"}}]}
    files = {
        "play.json": [play],
        "hosts.json": {"masakari_monitor": {"hosts": {
            name: {"masakari_cluster_second_address": second[name]} if name in second else {}
            for name in names}}},
        "extra.json": {"ansible_python_interpreter": "/usr/bin/python3",
                       "_masakari_member_addresses": {one: cluster.address(one) for one in names},
                       "_masakari_member_ids": {name: n for n, name in enumerate(names, 1)}}}
    for name, content in files.items():
        (host.dir / name).write_text(json.dumps(content), encoding="ascii")
    return host.run(
        ["env", f"--chdir={host.dir}", "LC_ALL=C.UTF-8", f"HOME={host.dir}", "ANSIBLE_PIPELINING=1",
         f"ANSIBLE_ROLES_PATH={ROOT}/deploy", "PYTHONDONTWRITEBYTECODE=1", "ansible-playbook",
         "-c", "local", "-i", "hosts.json", "-e", "@extra.json", "play.json"],
        check=False, timeout=600)


def reload_with(cluster, second):
    """The members read the role's list of nodes, as after a run of the playbook."""
    done = run_role(cluster, second)
    assert done.returncode == 0, done.stdout + done.stderr
    written = (cluster["h1"].dir / "role.conf").read_text(encoding="utf-8")
    nodes = written[written.index("nodelist {"):written.index("logging {")]
    own = (cluster.dir / "corosync.conf").read_text(encoding="ascii")
    for name in cluster.names:
        cluster[name].path("/etc/corosync/corosync.conf").write_text(
            own[:own.index("nodelist {")] + nodes, encoding="utf-8")
    cluster["h1"].run(["corosync-cfgtool", "-R"])


def wait_connected(cluster, link):
    def count(name):
        keys = cluster[name].run(["corosync-cmapctl", "-m", "stats", "stats.knet.node"]).stdout
        own = f".node{cluster.names.index(name) + 1}."
        return sum(line.endswith(f".link{link}.connected (u8) = 1") and own not in line
                   for line in keys.splitlines())

    wait_until(lambda: all(count(name) == len(cluster.names) - 1 for name in cluster.names), 120,
               f"link {link} to connect all hosts", 0.5)


def link_problems(it, name):
    return [problem["cause"] for one in it.check_ins(name)[-1:]
            for problem in one.get("problems", []) if problem["kind"] == "link_down"]


def has_spare_link(it, name):
    return any(one.get("cluster", {}).get("spare_link") for one in it.check_ins(name)[-1:])


def ring(cluster):
    """It changes with each new membership."""
    shown = cluster["h1"].run(["corosync-quorumtool", "-s"]).stdout
    return shown.partition("Ring ID:")[2].split()[0]


def test_a_host_is_fenced_only_when_it_loses_both_links():
    with HostMonitoring(second_network=True) as it:
        cluster = it.cluster
        it.start_monitors()
        before = ring(cluster)
        reload_with(cluster, {name: cluster.address(name, 1) for name in cluster.names})
        wait_connected(cluster, 1)
        wait_until(lambda: all(has_spare_link(it, name) for name in cluster.names), 120,
                   "the monitors to see both links")
        connected = len(it.check_ins("h1"))  # a new link is broken until it has connected

        cluster.cut("h3", link=1)
        wait_until(lambda: link_problems(it, "h3") == ["link 1 does not reach h1, h2"], 60,
                   "the monitor of h3 to name the link")
        assert not has_spare_link(it, "h3")
        stays(it)
        assert link_problems(it, "h1") == link_problems(it, "h2") == []
        cluster.join("h3", link=1)
        wait_until(lambda: not link_problems(it, "h3"), 60, "the problem to end")
        wait_connected(cluster, 1)

        cluster.cut("h3", link=0)
        stays(it)
        assert (ring(cluster), fencings(it)) == (before, [])

        cluster.cut("h3", link=1)
        it.wait_reports("h3 STOPPED NORMAL fenced")
        assert fencings(it) == [("off", "h3")]
        assert [one["problems"] for one in it.check_ins("h1")[connected:]
                if one.get("problems")] == []


def test_the_addresses_change_by_way_of_a_run_without_them():
    with HostMonitoring(links=2) as it:
        cluster = it.cluster
        it.start_monitors()
        before = ring(cluster)
        second = {name: f"fd00:77::{number}" for number, name in enumerate(cluster.names, 1)}
        for name, address in second.items():
            cluster[name].run(["ip", "address", "add", f"{address}/64", "dev", "eth1", "nodad"])
        refused = run_role(cluster, second)
        assert refused.returncode != 0 and "a running Corosync cannot change" in refused.stdout
        reload_with(cluster, {})
        assert "ring1" not in cluster["h2"].run(["corosync-cmapctl", "nodelist."]).stdout
        reload_with(cluster, second)
        wait_connected(cluster, 1)
        cluster.cut("h1", link=0)
        stays(it)
        assert (ring(cluster), fencings(it)) == (before, [])
