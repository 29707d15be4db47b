# SPDX-License-Identifier: Apache-2.0
"""Commands of the pages about the deployers that need no image."""
import re
import time

import pytest

from kit.host import Host, ROOT, release_version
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


def page(name):
    return (ROOT / "docs/install" / name).read_text(encoding="utf-8")


@pytest.mark.full
def test_the_engine_of_kolla_stays_stopped():
    command, = re.findall(r"ansible -i INVENTORY masakari-engine --become -a '(.*)'",
                          page("kolla-ansible.md"))
    with Host() as host, Systemd(host) as systemd:
        systemd.unit(UNIT, UNIT_TEXT)
        systemd.ctl("start", UNIT)
        systemd.run(["sh", "-ec", f"{DOCKER}\n{command}"])
        time.sleep(1)
        assert systemd.ctl("show", "--property=ActiveState", "--value", UNIT) == "inactive"


@pytest.mark.parametrize("name", ["kolla-ansible.md", "kubernetes.md"])
def test_the_image_is_pushed_under_the_tag_that_our_settings_name(name):
    assert re.findall(r"buildah push \S+:(\S+) \S+:(\S+)", page(name)) == [(release_version(),) * 2]
