# SPDX-License-Identifier: Apache-2.0
"""What the playbook for KVM hosts refuses before it changes anything, and what it decides from the
state of the hosts. No host is booted; tests/packages/test_kvm_playbook.py has those."""
import json
import os
import runpy
import socket
import subprocess

import pytest

from kit.host import ROOT
from kit.servers.bmc import PASSWORD, Bmc, Chassis

ROLE = ROOT / "deploy/masakari_kvm"
FILTERS = runpy.run_path(ROLE / "filter_plugins/masakari_kvm.py")
SURVEY = runpy.run_path(ROLE / "library/masakari_kvm_survey.py")
NAMES = ["h1", "h2", "h3"]
ADDRESSES = {f"h{number}": f"192.0.2.{number}" for number in range(1, 7)}
NEW = {
    "addresses": ADDRESSES, "hidden_files": [], "lockspace": None, "kept_authority": None,
    "used_authority": None, "foreign_files": [], "segment_hosts": [], "sees_first": True,
    "storage": {"mount_point": "/srv/kvm", "mount": "nfs4 nfs1:/kvm", "marker": "/srv/kvm/.m"},
    "cluster": {"name": "debian", "nodes": [{"name": "node1", "id": 1, "address": "127.0.0.1"}],
                "members": ["node1"]},
    "database": {"names": [], "has_replicated": False, "is_in_cluster": False, "cluster_id": ""}}
MEMBER = {
    **NEW, "lockspace": "/srv/kvm/locks", "kept_authority": "a", "used_authority": "a",
    "segment_hosts": NAMES,
    "cluster": {"name": "kvm", "members": NAMES, "nodes": [
        {"name": name, "id": number, "address": ADDRESSES[name]}
        for name, number in zip(NAMES, (1, 2, 5))]},
    "database": {"names": ["masakari"], "has_replicated": True, "is_in_cluster": True,
                 "cluster_id": "one"}}
STOPPED = {**MEMBER, "database": {**MEMBER["database"], "is_in_cluster": False}}


def site(**hosts):
    surveys = {name: {**survey, "addresses": {**survey["addresses"], name: "127.0.1.1"}}
               for name, survey in hosts.items()}
    markers = [{"stat": {"exists": one["sees_first"]}} for one in surveys.values()]
    return FILTERS["site"](list(hosts), surveys.values(), markers,
                           [[ADDRESSES[name]] for name in hosts], "/srv/kvm")


def test_new_hosts_get_one_founder_and_the_addresses_that_the_others_know():
    found = site(h1=NEW, h2=NEW, h3=NEW)
    assert found == {
        "problems": [], "addresses": {name: ADDRESSES[name] for name in NAMES}, "members": [],
        "node_ids": {"h1": 1, "h2": 2, "h3": 3}, "key_holder": "h1", "database_founder": "h1",
        "database_order": NAMES}


def test_hosts_that_are_added_or_installed_anew_found_nothing_even_if_they_come_first():
    found = site(h4=NEW, h1=NEW, h2=MEMBER, h3=MEMBER)
    assert found["problems"] == []
    assert (found["key_holder"], found["database_founder"]) == ("h2", None)
    assert found["node_ids"] == {"h4": 6, "h1": 1, "h2": 2, "h3": 5}


def test_a_database_that_has_stopped_joins_before_another_is_restarted():
    assert site(h1=MEMBER, h2=MEMBER, h3=STOPPED)["database_order"] == ["h3", "h1", "h2"]


@pytest.mark.parametrize("change, said", [
    ({"storage": {"error": "missing"}}, "h2: /srv/kvm is no directory"),
    ({"storage": {"error": "hung"}}, "h2: /srv/kvm does not answer"),
    ({"storage": {"error": "unwritable", "cause": "x"}}, "no_root_squash"),
    ({"storage": {"mount_point": "/"}, "sees_first": False}, "own root file system"),
    ({"sees_first": False}, "h2: /srv/kvm (nfs4 nfs1:/kvm) does not show a file that h1"),
    ({"lockspace": "/srv/old/locks"}, "keeps its locks in /srv/old/locks"),
    ({"hidden_files": ["/var/lib/libvirt/swtpm"]}, "move the files to /srv/kvm/swtpm."),
    ({"addresses": {**ADDRESSES, "h3": None}}, "h3: its name has no IPv4 address on h2"),
    ({"addresses": {**ADDRESSES, "h3": "192.0.2.9"}}, "to 192.0.2.3, 192.0.2.9, and it has"),
    ({"used_authority": "b"}, "h2: libvirt trusts an authority that no host has"),
    ({"foreign_files": ["/etc/masakari/masakari.conf"]}, "was not written by this playbook"),
    ({"cluster": {**MEMBER["cluster"], "name": "web"}}, "member of the Corosync cluster web"),
    ({"database": {**NEW["database"], "names": ["shop"]}}, "shop, which Galera would overwrite"),
    ({"database": {**MEMBER["database"], "names": ["shop"]}}, "shop, which Galera would overwrite"),
], ids=lambda value: value if isinstance(value, str) else "")
def test_what_is_wrong_with_a_new_host_is_named_once(change, said):
    problem, = site(h1=NEW, h2={**NEW, **change}, h3=NEW)["problems"]
    assert said in problem


@pytest.mark.parametrize("hosts, said", [
    ({"h1": STOPPED, "h2": STOPPED, "h3": NEW}, "h1, h2: it has Masakari's database, and Galera"),
    ({"h1": MEMBER, "h2": MEMBER, "h4": NEW}, "h3: it is in the cluster or in a segment"),
    ({**dict.fromkeys(NAMES, MEMBER), "h4": NEW, "h5": NEW, "h6": NEW},
     "h4, h5, h6: the 3 running members would have no majority"),
    ({"h1": MEMBER, "h2": MEMBER, "h3": {**MEMBER, "kept_authority": "b"}},
     "h3: /etc/kvm-ca has another authority than on h1"),
    ({"h1": MEMBER, "h2": MEMBER,
      "h3": {**MEMBER, "database": {**MEMBER["database"], "cluster_id": "two"}}},
     "different Galera clusters"),
], ids=lambda value: value if isinstance(value, str) else "")
def test_a_run_that_would_harm_running_hosts_is_refused(hosts, said):
    problem, = site(**hosts)["problems"]
    assert said in problem


def test_the_storage_is_tried_and_corosyncs_file_is_read(tmp_path):
    assert SURVEY["survey_storage"](f"{tmp_path}/typo") == {"error": "missing"}
    assert os.path.exists(SURVEY["survey_storage"](str(tmp_path))["marker"])
    assert SURVEY["survey_storage"]("/proc/sys")["error"] == "unwritable"
    assert SURVEY["parse_corosync"](
        "totem {\n\tcluster_name: kvm\n}\nnodelist {\n node {\n  name: h1\n  nodeid: 7\n"
        "  #ring0_addr: old\n  ring0_addr: h1\n }\n # node {\n # }\n}\n") == {
            "name": "kvm", "nodes": [{"name": "h1", "id": 7, "address": "h1"}]}


@pytest.mark.parametrize("files, said", [
    (["a_1_all.deb", "b_1_amd64.deb"], None),
    ([], "/debs lacks the packages of masakari-c. Run `make packages`"),
    (["a_1_all.deb"], "/debs lacks b."),
    (["a_1_all.deb", "a_2_all.deb", "b_1_amd64.deb"], "several versions of a."),
])
def test_each_package_has_to_be_there_once(files, said):
    problems = FILTERS["package_problems"]("/debs", files, ["a", "b"])
    assert [said in problem for problem in problems] == ([True] if said else [])


def test_a_finding_is_shown_once_and_names_its_hosts_unless_all_have_it():
    def said(*lines):
        return [{"stdout_lines": [line], "stderr_lines": []} for line in lines]

    assert FILTERS["findings"]({"h1": said("h1, h2: a", "h2, h1: a"),
                                "h2": said("h1, h2: a", "b")}) == ["h1, h2: a", "b (seen on h2)"]


def query(directory, devices):
    """The problems after each host has queried the devices of the others."""
    answers = {}
    for name in devices:
        arguments = directory / "arguments.json"
        arguments.write_text(json.dumps({"ANSIBLE_MODULE_ARGS": {
            "devices": FILTERS["queries"](devices, name), "needs_agents": True,
            "_ansible_no_log": True}}), encoding="ascii")
        answers[name] = json.loads(subprocess.run(
            ["/usr/bin/python3", ROLE / "library/masakari_kvm_devices.py", arguments],
            capture_output=True, text=True, timeout=600, check=True).stdout)
    assert PASSWORD not in json.dumps(answers)
    return FILTERS["device_problems"](answers)


def test_bmcs_are_queried_and_never_switched(tmp_path):
    with (Bmc(tmp_path / "on", Chassis(lambda: True, pytest.fail, pytest.fail)) as running,
          Bmc(tmp_path / "off", Chassis(lambda: False, pytest.fail, pytest.fail)) as other,
          socket.socket(type=socket.SOCK_DGRAM) as refusing):
        refusing.bind(("127.0.0.1", 0))
        refusing.connect(refusing.getsockname())  # so it refuses everybody else
        port, good = refusing.getsockname()[1], {**running.device(), "lanplus": True}
        problems = query(tmp_path, {
            "h1": good, "h2": {**good, "password": "mistyped"}, "h3": other.device(),
            "h4": {**good, "ipport": port}, "h5": {"agent": "fence_typo"}})
        assert [one.name for one in running.commands + other.commands] == ["status", "status"]
    assert [problem.partition(". ")[0].partition(" (")[0] for problem in problems] == [
        "h2: fence_ipmilan on h1 cannot read its power status",
        "h3: its fence device says that the power is off, so it is that of another machine",
        "h4: its BMC does not answer h1, h2, h3, h5", "h5: h4 has no fence agent fence_typo"]


@pytest.mark.parametrize("inventory, said", [
    ({"kvm": {"hosts": {"h1": {"masakari_fence_device": {"agent": "fence_ipmilan", "ip": "a"}},
                        "h2": {"masakari_fence_device": {"agent": "fence_ipmilan", "ip": "a"}},
                        "h3": {"masakari_fence_device": {"ip": "{{ bmc }}"}}},
              "vars": {"masakari_kvm_storage": "srv/kvm", "masakari_history_retension": 30}}},
     ["h1, h2, h3: Ansible cannot connect to it", "h3: masakari_fence_device is missing",
      "h1, h2: they have the same fence device (a)", "has to be an absolute path",
      "Did you mean masakari_history_retention?", "Nothing was changed."]),
    pytest.param({"kvm": {"hosts": {"h1": {}}}}, ["has 1 hosts, and needs 3", "storage is not set"],
                 marks=pytest.mark.full),
    pytest.param({"kwm": {"hosts": {"h1": {}}}}, ["no hosts in the group kvm"],
                 marks=pytest.mark.full),
], ids=["mistakes", "too little", "group"])
def test_the_playbook_names_all_mistakes_of_an_inventory(tmp_path, inventory, said):
    """No host is reachable: `ssh` fails at once."""
    (tmp_path / "hosts.json").write_text(json.dumps(inventory), encoding="ascii")
    (tmp_path / "ssh").write_text("#!/bin/sh\nexit 255\n", encoding="ascii")
    (tmp_path / "ssh").chmod(0o755)
    done = subprocess.run(
        ["ansible-playbook", "-i", tmp_path / "hosts.json", ROOT / "deploy/kvm-hosts.yml"],
        capture_output=True, text=True, input="", timeout=600, check=False,
        env={**os.environ, "HOME": str(tmp_path), "LC_ALL": "C.UTF-8",
             "ANSIBLE_SSH_EXECUTABLE": f"{tmp_path}/ssh", "PYTHONDONTWRITEBYTECODE": "1"})
    assert done.returncode != 0
    assert [words for words in said if words not in done.stdout] == [], done.stdout + done.stderr
