# SPDX-License-Identifier: Apache-2.0
"""masakari_defaults and masakari_ceph_fencing_key: what the role makes of the guide's example, and
that a site without them gets what it got before. Ansible runs on this machine."""
import grp
import json
import os
import re

import pytest
import yaml

from kit.host import ROOT
from kit.upgrades import released
from role.play import BMC, UNSET, Play

GUIDE = (ROOT / "docs/install/openstack-ansible.md").read_text(encoding="utf-8")
SETS = (ROOT / "src/config/default_sets.c").read_text(encoding="utf-8")
RBD = {"volume_driver": "cinder.volume.drivers.rbd.RBDDriver", "rbd_pool": "volumes",
       "rbd_user": "cinder", "rbd_secret_uuid": "{{ of_another_role }}"}
NO_CLUSTER_HERE = ("--skip-tags", "masakari-cluster")
RUNS = "active\nenabled\n"


def example(name):
    return yaml.safe_load(re.search(f"# /etc/openstack_deploy/{name}\n([^`]+)", GUIDE)[1])


def recommended(directory, **more):
    """The guide's example, on hosts that have Ceph and the names cmp1 and cmp2."""
    ceph = directory / "ceph"
    ceph.mkdir()
    (ceph / "ceph.conf").write_text("[global]\nmon host = 127.0.0.1\n", encoding="ascii")
    keyring = ceph / "ceph.client.cinder.keyring"
    keyring.touch(0o640)
    if os.getuid() == 0:
        os.chown(keyring, -1, 1)
    variables = {**example("user_variables.yml"), **example("user_secrets.yml")}
    variables["masakari_engine_fence_devices"] = {
        re.sub(r"compute(\d)", r"cmp\1.example.org", name): device
        for name, device in variables["masakari_engine_fence_devices"].items()}
    return Play(directory, **{
        "masakari_cluster_mode": UNSET, "masakari_fence_device": {},
        "masakari_etc_dir": str(directory), "masakari_monitor_etc_dir": str(directory),
        "masakari_service_internaluri": "https://vip:15868", "_masakari_ceph_dir": str(ceph),
        **variables, **more})


def against_the_set(play):
    """The options of the two files that differ from the defaults of 0.7."""
    files = [play.result("infra1", "masakari.conf"), play.result("cmp1", "masakarimonitors.conf")]
    rows = re.findall(r'\{"(\w+)", "(\w+)", "([^"]+)",', SETS)
    assert len(rows) == SETS.count(".reason")
    return {name: conf[group][name].lower() for group, name, value in rows for conf in files
            if conf.get(group, {}).get(name, value).lower() != value}


def test_the_guides_example_is_the_recommended_set_up(tmp_path):
    """cmp2 runs Ceph too, and the number has lost its quotes."""
    play = recommended(
        tmp_path, masakari_defaults=0.7, nova_libvirt_images_rbd_pool="vms", groups={
            "ceph_osd": {"hosts": {"cmp2": {}}},
            "cinder_volume": {"hosts": {"infra1": {"cinder_backends": {"rbd": RBD}}}},
            "nova_compute": {"hosts": {"cmp1": {"masakari_ceph_addresses": ["10.1.0.11"]},
                                       "cmp2": {}}}})
    control = play.result("infra1", "masakari.conf")
    monitors = play.result("cmp1", "masakarimonitors.conf")
    assert control["DEFAULT"]["defaults"] == monitors["DEFAULT"]["defaults"] == "0.7"
    assert against_the_set(play) == {}
    assert control["DEFAULT"]["console_networks"] == "10.99.0.0/24"
    assert play.result("cmp1", "services") == ["masakari-instancemonitor",
                                               "masakari-processmonitor"]
    assert monitors["storage"]["probes"] == "rbd:vms,rbd:volumes"
    group = (tmp_path / "ceph/ceph.client.cinder.keyring").stat().st_gid
    assert grp.getgrgid(group).gr_name in play.result("cmp1", "groups")
    assert control["host_failure"]["shared_instance_disks"] == "True"
    assert control["fencing"]["accept_blocklist"] == "True"
    devices = play.result("infra1", "fencing.conf")
    assert sorted(devices) == ["* heartbeat", "DEFAULT", "cmp1.example.org",
                               "cmp1.example.org ceph", "cmp2.example.org"]
    assert devices["cmp1.example.org ceph"]["hosts"] == '"cmp1.example.org=10.1.0.11"'
    assert play.result("infra1", "packages") == ["fence-agents", "ipmitool", "librados2"]
    assert "NO BLOCKLIST: cmp2.example.org: the host also runs Ceph" in play.text
    assert "NOBODY WOULD BE TOLD" not in play.text and "NO POOL" not in play.text


@pytest.mark.full
def test_a_variable_that_is_set_wins_over_the_set(tmp_path):
    play = recommended(
        tmp_path, masakari_history_retention=0, masakari_alerts_incidents=False,
        masakari_storage_heartbeat=False, masakari_fence_silent_hosts=False,
        masakari_evacuate_without_fencing=True, masakari_accept_blocklist=False,
        masakari_cluster_mode="external", units=RUNS)
    assert against_the_set(play) == {
        "history_retention": "0", "incidents": "false", "storage_heartbeat": "false",
        "fence_silent_hosts": "false", "require_proof": "false"}
    assert play.result("infra1", "masakari.conf")["fencing"]["accept_blocklist"] == "False"
    assert play.result("cmp1", "mode") == ["external"]
    assert "librados2" in play.result("infra1", "packages")
    assert "NO POOL: the role has found no Ceph pool" in play.text


@pytest.mark.full
def test_a_host_that_is_down_keeps_its_blocklist_device(tmp_path):
    """It needs that to return to service. Its disks are local, so those of all hosts count so."""
    (tmp_path / "ceph-hosts.json").write_text(json.dumps({"cmp2": {
        "name": "nova2", "addresses": ["10.1.0.12"], "has_daemons": False}}), encoding="ascii")
    play = recommended(
        tmp_path, cmp2={"is_down": True, "ansible_connection": "ssh"}, masakari_alerts_program="",
        groups={"nova_compute": {"hosts": {"cmp1": {"nova_libvirt_images_rbd_pool": "vms"},
                                           "cmp2": {}}}})
    assert play.result("infra1", "fencing.conf")["nova2 ceph"]["hosts"] == (
        '"nova2=10.1.0.12,10.99.0.2"')
    assert play.result("infra1", "masakari.conf")["host_failure"][
        "shared_instance_disks"] == "False"
    assert "NO BLOCKLIST: cmp1.example.org: the addresses from which" in play.text
    assert "NOBODY WOULD BE TOLD" in play.text


@pytest.mark.full
def test_a_cluster_of_this_role_stays(tmp_path):
    """Also in a run that has only the control hosts."""
    (tmp_path / "masakarimonitors.conf").write_text("pacemaker_node_type = cluster\n", "ascii")
    play = recommended(tmp_path, units=f"{RUNS}X-Program = masakari-c\n",
                       arguments=[*NO_CLUSTER_HERE, "--limit", "infra1"],
                       masakari_engine_fence_devices={}, masakari_ceph_fencing_key="")
    assert play.result("infra1", "mode") == ["cluster"]


DOWN = {"ansible_connection": "ssh", "is_down": True}


@pytest.mark.full
@pytest.mark.parametrize("variables, said", [
    ({"masakari_defaults": "0.8"}, "is 0.8, and there is no such set of defaults. Set it to"),
    ({"units": RUNS}, "enabled on cmp1, cmp2, in a cluster that this role has not configured"),
    ({"groups": {"masakari_monitor": {"hosts": {"cmp1": DOWN}}}}, "reaches no compute host"),
    ({"masakari_ceph_fencing_key": "key = AQ5ec4e7"}, "is no key of Ceph"),
    ({"masakari_engine_fence_devices": {"DEFAULT": {"lanplus": 1}}}, "would get its options"),
    ({"_masakari_ceph_dir": "/nonexistent"}, "Deploy Nova with Ceph first"),
    ({"masakari_ceph_addresses": "10.1.0.1"}, "they all have the address 10.1.0.1"),
    ({"masakari_engine_fence_devices": {}}, "there is no fence device for cmp1"),
], ids=["set", "cluster", "all down", "key", "DEFAULT", "no Ceph", "address", "no BMC"])
def test_what_cannot_work_stops_the_role(tmp_path, variables, said):
    play = recommended(tmp_path, **variables)
    assert play.status != 0 and said in play.text and "5ec4e7" not in play.text, play.text
    assert not (tmp_path / "infra1.json").exists()


def test_the_role_knows_the_sets_of_the_programs():
    known = yaml.safe_load((ROOT / "deploy/os_masakari/vars/main.yml").read_text("utf-8"))
    assert known["_masakari_default_sets"] == re.findall(r'\{"([0-9.]+)", of_', SETS)


# What the role reads with masakari_defaults, and has to ignore without.
NEIGHBOURS = {"nova_libvirt_images_rbd_pool": "vms",
              "cinder_ceph_client": "other", "cinder_backends": {"rbd": RBD},
              "neutron_provider_networks": {"network_mappings": "physnet1:eth0"},
              "masakari_alerts_program": "mail", "masakari_alerts_settings": {"to": "a@b"}}


@pytest.mark.parametrize("variables", [
    {"masakari_cluster_mode": UNSET, "units": RUNS},
    pytest.param({"masakari_storage_probes": ["rbd:a"], "masakari_alerts_incidents": True,
                  "masakari_service_internaluri": "https://vip"}, marks=pytest.mark.full),
    pytest.param({"masakari_cluster_mode": "cluster", "masakari_cluster_fencing": "engine",
                  "masakari_evacuate_without_fencing": True}, marks=pytest.mark.full),
], ids=["defaults", "no cluster", "the engine fences"])
def test_without_the_variable_the_role_writes_what_0_6_0_wrote(tmp_path, variables):
    plays = [Play(tmp_path / name, tree=tree, arguments=NO_CLUSTER_HERE, **NEIGHBOURS, **variables,
                  cmp2={"masakari_fence_device": {**BMC, "ip": "10.0.0.2"}})
             for name, tree in (("old", released.source(released.SIXTH)), ("new", ROOT))]
    for host in ("infra1", "cmp1"):
        old, new = ({name: sorted(value) if isinstance(value, list) else value
                     for name, value in play.results(host).items()} for play in plays)
        assert new == old
    old, new = (re.findall(r"(?m)^TASK \[(.*)\].*\n(?:skipping.*\n)*(?:ok|changed)", play.text)
                for play in plays)
    assert new == old
