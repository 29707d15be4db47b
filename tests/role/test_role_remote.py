# SPDX-License-Identifier: Apache-2.0
"""Compute hosts as pacemaker_remote nodes of a cluster of control hosts."""
import pytest

from kit.host import wait_until
from role import more_packages
from role.osa_cloud import CASE_LIMIT, ROLES
from role.test_role import MONITORS, active

# It deploys twice, and waits until a host counts as dead.
pytestmark = [pytest.mark.xdist_group("role"), CASE_LIMIT, pytest.mark.full]


def online(cloud):
    """The remote nodes of the cluster that are there."""
    said = cloud.control.run(["crm_mon", "--one-shot", "--include=none,nodes"]).stdout
    return said.partition("RemoteOnline: [ ")[2].partition(" ]")[0].split()


def test_a_remote_node_that_dies_is_recovered(deployed):
    """With the two commands of docs/install/openstack-ansible.md."""
    more_packages.offer(deployed)
    variables = {"masakari_cluster_mode": "remote", "masakari_evacuate_without_fencing": True,
                 "pacemaker_corosync_install": False, "cache_timeout": 0,
                 "masakari_monitors_conf_overrides": {"host": {"absence_wait": 20}}}
    deployed.play(playbook=f"{ROLES}/os_masakari/examples/cluster.yml")
    deployed.play(**variables)
    wait_until(lambda: online(deployed) == deployed.compute, 120, "the remote nodes to be there",
               interval=1)
    assert list(active(deployed.site["compute1"], *MONITORS)) == MONITORS
    play = deployed.play("--tags", "masakari-cluster", **variables)
    assert set(play.changed.values()) == {0}, play.changes()

    server = deployed.nova("boot", "compute2")
    deployed.nova("kill_host", "compute2")
    deployed.site["compute2"].crash()
    wait_until(lambda: deployed.nova("evacuations", server) == ["done"], 600,
               "the server of compute2 to be evacuated", interval=1)
