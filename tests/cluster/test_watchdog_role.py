# SPDX-License-Identifier: Apache-2.0
"""The role's tasks for the watchdog, with real Ansible and Pacemaker 3.0.

No sbd may run outside a QEMU machine. The last case has one, with the real systemd and sbd. In the
others systemctl is a script, and the compute host is no node of the cluster.
"""
import json
import shutil
import time
import xml.etree.ElementTree as ElementTree

import pytest

from kit.host import ROOT, environment
from kit.machines.debian import Debian
from kit.pacemaker.cluster import Cluster
from kit.pacemaker.host_monitoring import HostMonitoring
from kit.pacemaker.watchdog_host import BOOT_S, WATCHED_S
from kit.pacemaker.watchdog_systemd import SystemdWatchdogCluster

pytestmark = [pytest.mark.full, pytest.mark.timeout(3600), pytest.mark.xdist_group("watchdog role")]

TOOLS = {
    "systemctl": """case "$1" in
is-active) [ -e /run/sbd.pid ];;
is-enabled) [ -e /run/enabled ] && echo enabled || { echo disabled; false; };;
daemon-reload) ;;
show) printf 'LoadState=loaded\\nActiveState=inactive\\n';;
*) echo "$*" >>/run/systemctl.log; touch /run/enabled; [ "$1" != start ] || touch /run/sbd.pid;;
esac""",
    "sbd": "printf 'Timeout (watchdog) : 15\\nTimeout (msgwait)  : 30\\n==Header is dumped\\n'",
    "crm_mon": """/usr/sbin/crm_mon "$@" |
sed 's|<nodes>|&\\n<node name="cmp1" online="true" pending="false"/>\\n|'""",
}
TASKS = [{"include_role": {"name": "os_masakari", "tasks_from": name}}
         for name in ("masakari_check_watchdog", "masakari_watchdog", "masakari_watchdog_once")]
PLAY = [{"hosts": "cmp1", "gather_facts": False, "tasks": [
    {"set_fact": {"ansible_facts": {"nodename": "cmp1", "service_mgr": "systemd"}}}, *TASKS]}]
TOKEN_MS = 10000  # for an emulated machine


@pytest.fixture(name="member", scope="module")
def fixture_member():
    with Cluster(["h1"], debian=Debian("trixie").make(),
                 properties={"dc-deadtime": "2s", "fencing-timeout": 20},
                 devices={"fence-cmp1": {"pcmk_host_list": "cmp1"}}) as cluster:
        host = cluster["h1"]
        (host.dir / "bin").mkdir()
        for name, script in TOOLS.items():
            (host.dir / "bin" / name).write_text(f"#!/bin/sh\n{script}\n", encoding="ascii")
            (host.dir / "bin" / name).chmod(0o755)
        (host.dir / "play.json").write_text(json.dumps(PLAY), encoding="ascii")
        yield host


def play(host, members=("cmp1", "b", "c"), **variables):
    """Runs the tasks for cmp1, a compute host with a BMC; returns Ansible's output."""
    (host.dir / "hosts.json").write_text(json.dumps({
        "masakari_engine": {"hosts": {name: {} for name in members}},
        "masakari_monitor": {"hosts": {"cmp1": {
            "masakari_watchdog": True, "masakari_fence_device": {"agent": "fence_dummy"}}}}}))
    extra = {"ansible_python_interpreter": "/usr/bin/python3", "masakari_cluster_mode": "remote",
             "masakari_watchdog_device": "/dev/zero", "masakari_watchdog_packages": [],
             "_masakari_corosync_options": "/etc/default/corosync", "_masakari_live_member": "cmp1",
             **variables}
    done = host.run(["ansible-playbook", "-c", "local", "-i", host.dir / "hosts.json", "-e",
                     json.dumps(extra), host.dir / "play.json"], check=False, timeout=600, input="",
                    env=environment(PATH=f"{host.dir}/bin:/usr/sbin:/usr/bin", LC_ALL="C.UTF-8",
                                    HOME="/run", ANSIBLE_REMOTE_TMP="/run/ansible",
                                    ANSIBLE_ROLES_PATH=str(ROOT / "deploy")))
    return done.stdout + done.stderr


def configuration(host):
    """({option or parameter: value}, [(index, devices) of each level])"""
    cib = ElementTree.fromstring(host.run(["cibadmin", "--query", "-o", "configuration"]).stdout)
    pairs = [*cib.findall("crm_config//nvpair"),
             *cib.findall("resources/primitive[@id='watchdog']//nvpair"),
             *cib.findall("resources/primitive[@id='sbd']//nvpair")]
    return ({pair.get("name"): pair.get("value") for pair in pairs},
            sorted((level.get("index"), level.get("devices"))
                   for level in cib.iter("fencing-level")))


@pytest.mark.parametrize("variables, words", [
    ({"masakari_watchdog_wait": 29}, "Make it at least twice masakari_watchdog_timeout"),
    ({"masakari_watchdog_timeout": 6}, "could reset healthy ones"),
    ({"members": ["cmp1", "b"]}, "With fewer than three members"),
    ({"members": ["b"]}, "which sbd never resets without a disk"),
    ({"masakari_watchdog_device": "/dev/no-watchdog"}, "is not a watchdog device"),
    ({"masakari_watchdog_disks": ["/dev/sdx"], "masakari_watchdog_wait": 40}, "-1 15 -4 40 create"),
])
def test_what_is_unsafe_is_refused(member, variables, words):
    said = play(member, **variables)
    assert words in said and "changed=0" in said and "failed=1" in said, said


def test_it_is_turned_on_and_changed(member):
    said = play(member, masakari_watchdog_wait=40)
    assert "failed=0" in said, said
    values, levels = configuration(member)
    assert (values["stonith-watchdog-timeout"], values["pcmk_host_list"]) == ("40", "cmp1")
    assert values["fencing-timeout"] == "70" and "stonith-timeout" not in values
    assert levels == [("1", "fence-cmp1"), ("2", "watchdog")]
    assert member.path("/run/systemctl.log").read_text().splitlines() == [
        "enable sbd", "stop pacemaker corosync", "start pacemaker"]
    assert "changed=0" in play(member, masakari_watchdog_wait=40)

    said = play(member, members=["b"], masakari_watchdog_disks=["/dev/sdx"])
    assert "failed=0" in said, said
    values, levels = configuration(member)
    assert (values["stonith-watchdog-timeout"], values["devices"]) == ("0", "/dev/sdx")
    assert levels == [("1", "fence-cmp1"), ("2", "sbd")]
    assert member.path("/run/systemctl.log").read_text().endswith("start pacemaker_remote\n")
    assert "SBD_DEVICE=/dev/sdx\n" in member.path("/etc/default/sbd").read_text()


def play_inside(machine, name):
    """Runs the tasks in a QEMU machine, for itself; returns Ansible's output."""
    shutil.copytree(ROOT / "deploy" / "os_masakari", machine.dir / "roles" / "os_masakari",
                    dirs_exist_ok=True)
    files = {
        "play.json": [{"hosts": name, "gather_subset": ["!all", "virtual"], "tasks": TASKS}],
        "hosts.json": {"masakari_monitor": {"hosts": {"h1": {}, "h2": {}, name: {
            "masakari_watchdog": True, "masakari_fence_device": {"agent": "fence_dummy"}}}}},
        "extra.json": {
            "ansible_python_interpreter": "/usr/bin/python3", "masakari_cluster_mode": "cluster",
            "masakari_cluster_token_ms": TOKEN_MS, "masakari_watchdog_timeout": 25,
            "_masakari_corosync_options": "/etc/default/corosync", "_masakari_live_member": name}}
    for file, content in files.items():
        (machine.dir / file).write_text(json.dumps(content), encoding="ascii")
    return machine.run("apt-get -q update; LC_ALL=C.UTF-8 HOME=/root ANSIBLE_PIPELINING=1"
                       " ansible-playbook -c local -i hosts.json -e @extra.json play.json"
                       " || systemctl status sbd",
                       timeout=3 * BOOT_S)


def test_a_host_that_the_role_has_set_up_resets_itself_and_is_reported():
    debian = Debian("trixie").make()
    with HostMonitoring(options={"stonith_wait": 300}, debian=debian,
                        cluster=SystemdWatchdogCluster(
                            machines=["h3"], debian=debian, token_ms=TOKEN_MS,
                            devices={"fence-h3": {"pcmk_host_list": "h3", "broken": 1}})) as it:
        machine = it.cluster.machines["h3"]
        it.start_monitors(["h1", "h2"])
        said = play_inside(machine, "h3")
        joined = time.time()
        assert "failed=0" in said, said
        assert machine.run("systemctl is-active sbd") == "active\n"
        assert configuration(it.cluster["h1"])[1] == [("1", "fence-h3"), ("2", "watchdog")]
        said = play_inside(machine, "h3")
        assert "changed=0" in said and "failed=0" in said, said
        time.sleep(max(0.0, joined + WATCHED_S - time.time()))
        assert not machine.resets() and not it.reports()

        it.cluster.cut("h3")
        it.wait_reports("h3 STOPPED NORMAL fenced", timeout=BOOT_S)
        assert it.proofs() == ["unspecified"]  # Pacemaker does not say which level has worked
        assert machine.resets()[0] < it.posts()[0]["t"]
