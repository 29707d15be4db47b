# SPDX-License-Identifier: Apache-2.0
"""What a deployed site shows to its operator, and the operator's commands."""
import csv
import json

from kit.host import wait_until
from role.osa_cloud import VIP
from role_chain.booted_cloud import COMPUTE, LIMIT_S

CONTROL = {"masakari-api", "masakari-engine"}
MONITORS = {"masakari-instancemonitor", "masakari-processmonitor"}
CLUSTER = {"masakari-hostmonitor", "corosync", "pacemaker"}
SHOW_SERVERS = r"""
import socket
haproxy = socket.socket(socket.AF_UNIX)
haproxy.connect("/run/haproxy.stat")
haproxy.sendall(b"show stat -1 4 -1\n")
print(haproxy.makefile().read())
"""


def masakari(cloud, command, check=True):
    """Runs masakari-manage or masakari-status in the first container."""
    return cloud.containers[0].run(
        ["sh", "-c", f"/openstack/venvs/masakari-c-*/bin/masakari-{command}"], check, LIMIT_S)


def hosts(cloud):
    return json.loads(masakari(cloud, "status hosts --json").stdout)["hosts"]


def notifications(cloud):
    """Through HAProxy, whose certificate curl verifies."""
    return json.loads(cloud.site["infra2"].run(
        ["curl", "--silent", "--show-error", "--fail",
         "--header", f"X-Auth-Token: {cloud.keystone.token()}",
         f"https://{VIP}:15868/v1/notifications"]).stdout)["notifications"]


def balanced(deployer):
    """The servers that HAProxy sends requests to."""
    table = deployer.host.run(["python3", "-c", SHOW_SERVERS]).stdout
    return {row["svname"] for row in csv.DictReader(table.splitlines()) if row["status"] == "UP"}


def switched(cloud, since):
    """The power commands of each BMC that has had any."""
    return {name: commands for name, hypervisor in cloud.hypervisors.items()
            if (commands := hypervisor.bmc.switched(since))}


def services(cloud):
    """{host or container: {running service: its process ID}}"""
    units = sorted(CONTROL | MONITORS | CLUSTER)
    found = {}
    for machine in (*cloud.containers, *(cloud.site[name] for name in COMPUTE)):
        pids = machine.run(["systemctl", "show", "--property=MainPID", "--value", *units]).stdout
        found[machine.name] = {unit: pid for unit, pid in zip(units, pids.split(), strict=True)
                               if pid != "0"}
    return found


def check_services(cloud, on_compute):
    for name, running in services(cloud).items():
        assert running.keys() == (on_compute if name in COMPUTE else CONTROL), name


def wait_balanced(deployer):
    wait_until(lambda: balanced(deployer) == {each.name for each in deployer.cloud.containers},
               LIMIT_S, "HAProxy to use both APIs", interval=2)


def wait_states(cloud, **others):
    """Until all hosts are in service, but for those that are named with another state."""
    expected = dict.fromkeys(COMPUTE, "in_service") | others
    wait_until(lambda: {host["name"]: host["state"] for host in hosts(cloud)} == expected, LIMIT_S,
               f"the hosts to be {expected}", interval=2)


def return_host(cloud, name):
    """Takes back a host that has been powered on."""
    cloud.hypervisors[name].wait_booted()
    # The command gives up while nova-compute is still starting.
    wait_until(lambda: masakari(cloud, f"manage host return {name}", check=False).returncode == 0,
               LIMIT_S, f"'masakari-manage host return {name}' to succeed", interval=5)
    cloud.wait_in_service()
