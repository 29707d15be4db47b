# SPDX-License-Identifier: Apache-2.0
"""masakari_defaults on booted hosts: a cloud that has the role's cluster, and the final check of
one that has none. tests/role_chain has real BMCs, mail and Ceph."""
import json

import pytest

from role import more_packages
from role.deployed import FENCE_AGENT, MONITORS, active
from role.osa_cloud import CASE_LIMIT, USER_RC

pytestmark = [pytest.mark.xdist_group("role"), CASE_LIMIT, pytest.mark.full]
ALERT = "#!/bin/sh\n[ ! -e /etc/alert.broken ] || { echo no route >&2; exit 1; }\ncat >>/run/told\n"
KEY = "AQ5ec4e7" + "A" * 30 + "=="


def failure(play):
    assert play.status != 0 and "The services are deployed" in play.text, play.text[-4000:]
    return play.text[play.text.rindex("\nfatal: "):]


def test_the_roles_cluster_stays_and_the_run_says_what_is_missing(deployed):
    said = failure(deployed.configure(ok=False, masakari_defaults=0.7))
    assert f"FENCING DOES NOT WORK: {', '.join(deployed.compute)}: no device for HOST" in said
    assert "NOBODY WOULD BE TOLD of a failure: the engines have no alert program" in said
    compute = deployed.site["compute1"]
    assert list(active(compute, "pacemaker", *MONITORS)) == ["pacemaker", *MONITORS]
    assert "defaults = 0.7" in compute.read("/etc/masakarimonitors/masakarimonitors.conf")


def leave_cluster(cloud):
    """As the guide says. Returns the variables of the recommended set-up."""
    cloud.is_changed = True
    for unit in ("masakari-hostmonitor", "pacemaker", "corosync"):
        for name in cloud.compute:
            cloud.site[name].run(["systemctl", "disable", "--now", unit], timeout=300)
    cloud.control.write(USER_RC, "export ANSIBLE_SKIP_TAGS=pacemaker-corosync\n")
    cloud.control.write("/usr/sbin/fence_site", FENCE_AGENT, 0o755)
    cloud.control.write("/etc/site/alert", ALERT, 0o755)
    cloud.control.run(["install", "-m", "666", "/dev/null", "/run/told"])
    return {"masakari_defaults": "0.7", "masakari_alerts_program": "/etc/site/alert",
            "masakari_engine_fence_packages": [], "provider_networks": [{"network": {
                "type": "geneve", "container_bridge": "host0", "group_binds": ["nova_compute"]}}],
            "masakari_engine_fence_devices": {
                "compute*": {"agent": "fence_site", "plug": "{host}"}}}


def test_a_run_passes_only_when_a_message_has_arrived_and_each_device_works(deployed):
    control, variables = deployed.control, leave_cluster(deployed)
    control.write("/etc/alert.broken", "")
    said = failure(deployed.configure(ok=False, **variables))
    assert "the test message from infra1 has failed: no route" in said and "FENCING" not in said

    control.run(["rm", "/etc/alert.broken"])
    assert "All hosts are protected." in deployed.configure(**variables).text
    assert control.read("/run/told").count("A test from infra1") == 1
    assert "interfaces = host0" in deployed.site["compute1"].read(
        "/etc/masakarimonitors/masakarimonitors.conf")

    more_packages.offer(deployed)  # the role installs librados2
    control.run(["apt-get", "update"], timeout=300)
    # Nothing answers at the address of this Ceph monitor.
    for name in deployed.compute:
        deployed.site[name].write("/etc/ceph/ceph.conf",
                                  f"[global]\nmon_host = {control.address}\n")
    play = deployed.configure("--diff", ok=False, masakari_ceph_fencing_key=KEY, **variables)
    assert "fence_ceph_blocklist" in failure(play) and KEY not in play.text
    assert "NO POOL" in play.text[play.text.rindex("the blocklist still need"):]
    assert control.read("/run/told").count("A test from infra1") == 1
    assert KEY in control.run(["runuser", "-u", "masakari", "cat",
                               "/etc/masakari/ceph.client.fence.keyring"]).stdout
    assert json.loads(control.read("/etc/masakari/ceph-hosts.json")) == {
        name: {"name": name, "addresses": [deployed.site[name].address], "has_daemons": False}
        for name in deployed.compute}
