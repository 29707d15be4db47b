# SPDX-License-Identifier: Apache-2.0
"""The commands of the pages for operators, as they stand there, on a real cloud: there is no room
for the servers of a dead host, so its notification is in error; there is some; the host returns."""
import json
import re
import shlex
import subprocess

import pytest

from kit.daemon import SYSTEM_PATH
from kit.host import ROOT, environment, wait_until
from kit.recovery_site import cloud_site

DEAD, OTHER = "cmp1", "cmp2"


def commands(page, heading, begin):
    """Those of a section of a page under docs/ that begin so."""
    text = (ROOT / "docs" / page).read_text(encoding="utf-8")
    section = text.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    found = re.findall(rf"(?:^    |`)({begin} [^`\n]+)", section, re.MULTILINE)
    assert found, (page, heading)
    return found


@pytest.fixture(name="openstack")
def fixture_openstack(cloud, tmp_path):
    """openstack(COMMAND): whether it succeeded for an administrator."""
    def run(command):
        config = tmp_path / "clouds.yaml"
        config.write_text(json.dumps({"clouds": {"kit": {
            "auth": {"auth_url": cloud.keystone.url, "username": "admin", "password": "pw",
                     "project_name": "admin", "user_domain_id": "default",
                     "project_domain_id": "default"},
            "region_name": "RegionOne"}}}), encoding="utf-8")
        env = environment(PATH=SYSTEM_PATH, OS_CLIENT_CONFIG_FILE=str(config), OS_CLOUD="kit")
        done = subprocess.run(shlex.split(command), env=env, capture_output=True, text=True,
                              timeout=300, check=False)
        return done.returncode == 0 or print(command, done.stdout, done.stderr)

    return run


def test_a_notification_in_error_and_a_host_that_returns(cloud, openstack):
    nova = cloud.nova
    guest = nova.boot("runbook", DEAD)
    others = [name for name in nova.services() if name != DEAD]
    try:
        with cloud_site(cloud) as site:
            site.engine()
            cloud.keystone.register("masakari", "instance-ha",
                                    f"http://127.0.0.1:{site.services.port}/v1/%(tenant_id)s")
            segment = site.segment_of("auto", DEAD, OTHER)
            for name in others:
                nova.enable(name, False)
            nova.kill_host(DEAD)
            nova.force_down(DEAD)
            report = site.report(DEAD)
            shown = site.end(report, ("error", "failed"))
            assert "No valid host was found" in shown["message"]

            nova.enable(OTHER)
            retry, _ = commands("operate/runbooks.md", "A notification is in error, or failed",
                                "masakari-manage")
            site.services.manage(*retry.replace("UUID", report).split()[1:])
            wait_until(lambda: site.is_over(report, ("finished",)), 400, "the second try")
            assert nova.server(guest)["OS-EXT-SRV-ATTR:host"] == OTHER

            nova.start_host(DEAD)
            for command in commands("reference/engine.md", "Hosts that return", "openstack"):
                command = command.replace("SEGMENT", segment).replace("HOST", DEAD)
                wait_until(lambda c=command: openstack(c), 300, command)
            seen = nova.services()[DEAD]
            assert (seen["state"], seen["status"], seen["forced_down"]) == ("up", "enabled", False)
            hosts = site.rest.get(f"/segments/{segment}/hosts")["hosts"]
            assert not any(host["on_maintenance"] for host in hosts)
    finally:
        for name in others:
            nova.enable(name)
        nova.revive(DEAD)
        nova.delete(guest)
