# SPDX-License-Identifier: Apache-2.0
"""The role upgrades two control hosts while notifications arrive: from the latest release, and from
0.3.0, whose engines have to stop together. A first run is refused after it has installed the new
programs."""
import shutil

import pytest

from kit.host import release_version
from kit.upgrades import released
from role.crashes import Crashes
from role.deployed import CONTROL, active
from role.osa_cloud import CASE_LIMIT, VIP

# It deploys to a second control host, and then to both.
pytestmark = [pytest.mark.xdist_group("role"), CASE_LIMIT, pytest.mark.full]
HOSTS = ["infra1", "infra2"]
BIN = "/openstack/venvs/masakari-c-31.0.0/bin"


def go_back(cloud, commit):
    """Gives the control hosts the programs and an empty database of that release."""
    old = released.build(commit)
    for host in (cloud.site[name] for name in HOSTS):
        host.run(["systemctl", "stop", *CONTROL])
        for name in [*CONTROL, "masakari-manage"]:
            shutil.copy(old / "src/cmd" / name, host.path(f"{BIN}/{name}"))
    cloud.control.run(["mariadb", "-e", "DROP DATABASE masakari; CREATE DATABASE masakari"])
    cloud.control.run(["runuser", "-u", "masakari", "--", f"{BIN}/masakari-manage", "db", "sync"])
    for name in HOSTS:
        cloud.site[name].run(["systemctl", "start", *CONTROL])
    cloud.play("--limit", "infra1", "--tags", "masakari-segments")


@pytest.mark.parametrize("commit", [released.LATEST, released.THIRD], ids=lambda commit: commit[:7])
def test_no_notification_is_lost(deployed, commit):
    limit = ("--limit", ",".join(HOSTS))
    deployed.place(HOSTS, deployed.compute)
    deployed.balance(HOSTS)
    deployed.play(*limit, masakari_canary={})
    go_back(deployed, commit)

    with Crashes(deployed.control, "compute1", deployed.token(),
                 f"https://{VIP}:15868/v1") as crashes:
        crashes.wait_for(3)
        api = active(deployed.control, "masakari-api")
        refused = deployed.play(*limit, ok=False, masakari_masakari_conf_overrides={
            "host_failure": {"heartbeat_age": "long"}})
        assert "stays as it is" in refused.text
        assert active(deployed.control, "masakari-api") == api
        play = deployed.play(*limit)
        crashes.finish()
    has_stopped_others = "changed: [infra1 -> infra2] => (item=infra2)" in play.changes()
    assert has_stopped_others == (commit in released.CONVERTED)
    for host in (deployed.site[name] for name in HOSTS):
        running = active(host, *CONTROL)
        assert [host.run([f"/proc/{pid}/exe", "--version"]).stdout.split()
                for pid in running.values()] == [[name, release_version()] for name in CONTROL]
