# SPDX-License-Identifier: Apache-2.0
"""The role's variables and templates render for each distribution, with the names that things have
there. Hosts of most of them cannot be booted here, so distributions.yml makes their facts up."""
import json
import re

import pytest
import yaml

from kit.host import ROOT
from role.osa_cloud import CASE_LIMIT, HERE

pytestmark = [pytest.mark.xdist_group("role"), CASE_LIMIT]
ROLE = ROOT / "deploy/os_masakari"
DIRECTORY = "/srv/distributions"

# Family, distribution and release as Ansible finds them, the fence agent for that host, and its
# processor type. Each host gets the packages of all these agents.
SYSTEMS = {
    "bookworm": ("Debian", "Debian", "12", "fence_idrac", "x86_64"),
    "trixie": ("Debian", "Debian", "13", "fence_ipmilan", "x86_64"),
    "trixie2": ("Debian", "Debian", "13", "fence_ipmilan", "x86_64"),
    "arm": ("Debian", "Debian", "13", "fence_ipmilan", "aarch64"),
    "noble": ("Debian", "Ubuntu", "24", "fence_ilo", "x86_64"),
    "rocky": ("RedHat", "Rocky", "10", "fence_apc_snmp", "x86_64"),
}
ONE_PACKAGE = ["fence-agents"]
PACKAGES = ["fence-agents-ipmilan", "fence-agents-ilo2", "fence-agents-apc-snmp"]
DEBIAN = {
    "_masakari_cluster_packages": ["pacemaker-cli-utils"],
    "_masakari_corosync_options": "/etc/default/corosync",
    "_masakari_libvirt_unit": "libvirtd",
    "_masakari_ssh_unit": "ssh",
}
VARIABLES = {
    "bookworm": {**DEBIAN, "_masakari_fence_packages": ONE_PACKAGE},
    **dict.fromkeys(["trixie", "trixie2", "arm"], {**DEBIAN, "_masakari_fence_packages": PACKAGES}),
    "noble": {**DEBIAN, "_masakari_fence_packages": ONE_PACKAGE},
    "rocky": {
        "_masakari_cluster_packages": ["pacemaker-cli"],
        "_masakari_corosync_options": "/etc/sysconfig/corosync",
        "_masakari_fence_packages": PACKAGES,
        "_masakari_libvirt_unit": "libvirtd",
        "_masakari_ssh_unit": "sshd",
    },
}


def inventory():
    """A host of each system, which is a control host and a compute host."""
    hosts = {}
    for number, (name, system) in enumerate(SYSTEMS.items(), 1):
        hosts[name] = {"ansible_connection": "local", "address": f"10.99.0.{number}",
                       "system": system, "masakari_fence_device": {"agent": system[3]}}
    group = {"hosts": dict.fromkeys(SYSTEMS, {})}
    return {"all": {"hosts": hosts, "children": {
        name: group for name in ("masakari_api", "masakari_engine", "masakari_monitor")}}}


def render(ansible_host, names, **variables):
    """{host: {"variables": those that are named, "templates": {file name: text}}}."""
    templates = sorted((ROLE / "templates").iterdir())
    ansible_host.write(f"{DIRECTORY}/hosts.yml", json.dumps(inventory()))
    done = ansible_host.run(
        [f"ANSIBLE_ROLES_PATH={ROOT}/deploy", "ansible-playbook", "--inventory",
         f"{DIRECTORY}/hosts.yml", HERE / "distributions.yml", "--extra-vars",
         json.dumps({"names": names, "templates": list(map(str, templates)),
                     "directory": DIRECTORY, **variables})],
        check=False, timeout=600)
    assert done.returncode == 0, done.stdout + done.stderr
    rendered = {name: json.loads(ansible_host.read(f"{DIRECTORY}/{name}.json"))
                for name in SYSTEMS}
    for system in rendered.values():
        assert len(system["templates"]) == len(templates) and all(system["templates"])
        system["templates"] = dict(zip((path.name for path in templates), system["templates"]))
    return rendered


def test_the_role_renders_for_each_distribution(ansible_host):
    files = [path for path in (ROLE / "vars").glob("*.yml")
             if path.stem.startswith(("debian", "ubuntu", "redhat"))]
    names = sorted(set().union(*(yaml.safe_load(path.read_text("utf-8")) for path in files)))
    rendered = {name: system["variables"]
                for name, system in render(ansible_host, [*names, "masakari_c_build_host"]).items()}
    builders = {name: values.pop("masakari_c_build_host") for name, values in rendered.items()}
    assert rendered == VARIABLES
    assert builders == {**{name: name for name in SYSTEMS}, "trixie2": "trixie"}


def test_it_renders_for_ipv6_and_for_an_older_release(ansible_host):
    rendered = render(
        ansible_host, ["masakari_service_internaluri", "_masakari_own_url", "masakari_pki_san"],
        galera_address="fd00::1", oslomsg_rpc_servers="fd00::2, [fd00::3],broker",
        internal_lb_vip_address="fd00::4", management_address="fd00::5",
        openstack_service_bind_address="::", openstack_release="31.1.0")["trixie"]
    assert rendered["variables"] == {
        "masakari_service_internaluri": "https://[fd00::4]:15868",
        "_masakari_own_url": "https://[fd00::5]:15868",
        "masakari_pki_san": "DNS:trixie,IP:fd00::5"}
    assert re.findall(r"@([^,/]+)", rendered["templates"]["masakari.conf.j2"])[:4] == [
        "[fd00::2]:5672", "[fd00::3]:5672", "broker:5672", "[fd00::1]:3306"]


def test_it_renders_the_settings_for_storage(ansible_host):
    files = render(ansible_host, [], masakari_storage_probes=["rbd:vms", "dir:/srv"],
                   masakari_storage_heartbeat=True, masakari_uplinks=["bond1", "br-vlan"],
                   masakari_fence_on_storage_loss=True)["trixie"]["templates"]
    assert "[uplink]\ninterfaces = bond1,br-vlan" in files["masakarimonitors.conf.j2"]
    assert ("[storage]\nstorage_heartbeat = true\nprobes = rbd:vms,dir:/srv\nceph_user = cinder"
            in files["masakarimonitors.conf.j2"])
    assert "[host_failure]\nfence_on_storage_loss = True\n" in files["masakari.conf.j2"]
