# SPDX-License-Identifier: Apache-2.0
"""The trial of docs/install/containers.md, beside a model of Nova and Keystone."""
import contextlib
import json
import re

import pytest

from fakes.catalog import ModelCloud
from kit.host import ROOT, wait_until, whole_lines
from kit.machines import containers
from kit.machines.containers import Podman
from kit.services import in_network, write_config

pytestmark = [pytest.mark.xdist_group("image"), pytest.mark.timeout(2400)]
OPENRC = """\
export OS_AUTH_URL={url}/v3
export OS_PROJECT_NAME=admin
export OS_USERNAME=admin
export OS_PASSWORD=pw
"""


@pytest.fixture(name="cloud")
def fixture_cloud(host):
    with contextlib.ExitStack() as stack:
        cloud = in_network(host.init_pid, lambda: stack.enter_context(ModelCloud()))
        cloud.boot("cmp1", "web")
        yield cloud
    assert {method for method, target in cloud.requests if "/auth/tokens" not in target} == {"GET"}


def test_the_assessment_reads_a_private_openrc_file(cloud, host, store):
    openrc = host.dir / "admin-openrc.sh"
    openrc.write_text(OPENRC.format(url=cloud.url))
    openrc.chmod(0o600)
    page = (ROOT / "docs/install/containers.md").read_text(encoding="utf-8")
    options, command = re.search(r"podman run --rm -it (.*) masakari-c:\S+ (.*)", page).groups()
    options = options.replace("--network=host", "")  # which Podman gives to every container
    said = Podman(host, store).run(containers.image(), command.split(),
                                   *options.replace("./", f"{host.dir}/").split())
    assert "1 of 1 instance" in said, said


def test_an_observer_notices_a_dead_host(cloud, host, store):
    directory = host.dir / "observer"
    directory.mkdir()
    write_config(directory / "masakari.conf", {
        "DEFAULT": {"observe_only": "true", "auth_strategy": "noauth2", **cloud.options()},
        "database": {"connection": "sqlite:////var/lib/masakari/observer.sqlite"}})
    podman = Podman(host, store)
    options = ["--read-only", "--uts=host", f"--volume={directory}:/etc/masakari:ro",
               "--volume=masakari:/var/lib/masakari"]

    def run(command):
        return podman.run(containers.image(), command.split(), *options)

    def status(view):
        return json.loads(run(f"masakari-status {view} --json"))[view]

    for command in ("db sync", "segment add trial", "segment follow trial --all-hosts"):
        run(f"masakari-manage {command}")
    api, engine = (podman.start(name, containers.image(), [name], *options)
                   for name in ("masakari-api", "masakari-engine"))
    wait_until(lambda: "is ready" in whole_lines(api.log) or api.must_live(), 120, "the API")
    wait_until(lambda: "cmp1" in run("masakari-status hosts"), 120, "the hosts to join", 0.5)
    cloud.kill_host("cmp1", ago_s=90)
    seen, = wait_until(lambda: status("observations"), 300, "an observation", 1)
    assert (seen["host"], seen["action"]) == ("cmp1", "wait")
    assert (api.stop(), engine.stop()) == (0, 0)
