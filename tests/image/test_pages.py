# SPDX-License-Identifier: Apache-2.0
"""Commands of the pages about the deployers that need no image."""
import re
import time

import pytest

from image.deployments import merged, page, settings
from kit.host import Host, release_version
from kit.machines.systemd import Systemd

# Kolla-Ansible names the unit after the container, and restarts it always, after 11 s.
UNIT = "kolla-masakari_engine-container.service"
UNIT_TEXT = """\
[Unit]
DefaultDependencies=no
[Service]
ExecStart=/bin/sleep infinity
Restart=always
RestartSec=0
SuccessExitStatus=143
"""
# When the container stops, so does the unit's `docker start -a`.
DOCKER = f'docker() {{ kill "$(systemctl show --property=MainPID --value {UNIT})"; }}'


@pytest.mark.full
def test_the_engine_of_kolla_stays_stopped():
    command, = re.findall(r"ansible -i INVENTORY masakari-engine --become -a '(.*)'",
                          page("kolla-ansible-switch.md"))
    with Host() as host, Systemd(host) as systemd:
        systemd.unit(UNIT, UNIT_TEXT)
        systemd.ctl("start", UNIT)
        systemd.run(["sh", "-ec", f"{DOCKER}\n{command}"])
        time.sleep(1)
        assert systemd.ctl("show", "--property=ActiveState", "--value", UNIT) == "inactive"


@pytest.mark.parametrize("name", ["kolla-ansible.md", "kubernetes.md"])
def test_the_image_is_pushed_under_the_tag_that_our_settings_name(name):
    assert re.findall(r"buildah push \S+:(\S+) \S+:(\S+)", page(name)) == [(release_version(),) * 2]


@pytest.mark.parametrize("path", ["masakari-c.yml", "recommended/globals.d/masakari-c.yml"])
def test_kollas_settings_name_this_release(path):
    image = settings(f"kolla-ansible/{path}")["masakari_c_image"]
    assert image.endswith(f"/masakari-c-kolla:{release_version()}")


@pytest.mark.parametrize("path", ["masakari-c.yaml", "recommended/values.yaml"])
def test_the_values_name_this_release_and_do_not_set_the_pace_of_evacuations(path):
    values = settings(f"openstack-helm/{path}")
    assert values["images"]["tags"]["masakari_api"].endswith(f"/masakari-c:{release_version()}")
    options = merged("helm-masakari.conf", values["conf"]["masakari"])
    assert "host_failure_recovery_threads" not in options["DEFAULT"]
