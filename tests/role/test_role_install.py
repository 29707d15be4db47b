# SPDX-License-Identifier: Apache-2.0
"""The role installs a finished build, and our packages, as well as it builds."""
import pytest

from role import more_packages
from role.more_packages import BUILDS
from role.test_role import CONTROL, MONITORS, active

# Each deploys twice more, and one builds the packages.
pytestmark = [pytest.mark.xdist_group("role"), pytest.mark.timeout(2400), pytest.mark.full]


def run_from(host, names, tree):
    """Whether all of these services run, from programs below that directory."""
    pids = active(host, *names)
    programs = [host.run(["readlink", f"/proc/{pid}/exe"]).stdout for pid in pids.values()]
    return list(pids) == names and all(path.startswith(tree) for path in programs)


def deploy(cloud, hosts, **variables):
    """Installs and configures some hosts; the others and what all share stay as they are."""
    return cloud.play("--limit", hosts, "--tags", "masakari-install,masakari-config", "--skip-tags",
                      "common-db,common-mq,common-service", masakari_canary={}, **variables)


def deploy_twice(cloud, hosts, **variables):
    """The second time nothing may change."""
    deploy(cloud, hosts, **variables)
    play = deploy(cloud, hosts, **variables)
    assert set(play.changed.values()) == {0}, play.changes()


def test_a_host_without_services_may_come_first(deployed):
    deployed.place(["infra1"], deployed.compute, without_nova=["compute1"])
    play = deployed.play("--limit", "compute1,compute2", "--tags", "masakari-install",
                         ok=False, masakari_api_serial="100%")
    deployed.place(["infra1"], deployed.compute)
    assert play.status == 0, play.text[-4000:]
    assert "no monitors here: compute1" in play.text


def test_it_installs_an_artifact(deployed):
    """From a web server, for a deployment host that has never built anything."""
    control = deployed.control
    archive = control.run(["sh", "-c", f"ls -t {BUILDS}/masakari-c-*.tar.gz | head -1"]).stdout
    name = archive.strip().rpartition("/")[2]
    checksum = control.run(["sha256sum", f"{BUILDS}/{name}"]).stdout.split()[0]
    control.run(["systemd-run", "--unit=site-web", "python3", "-m", "http.server", "8000",
                 "--directory", BUILDS])
    try:
        deploy_twice(
            deployed, "compute2", masakari_venv_tag="artifact",
            masakari_c_build_dir="/var/cache/artifacts",
            masakari_c_artifact_url=f"http://{control.address}:8000/{name}",
            masakari_c_artifact_checksum=f"sha256:{checksum}")
    finally:
        control.run(["systemctl", "stop", "site-web"])
    assert run_from(deployed.site["compute2"], MONITORS, "/openstack/venvs/masakari-c-artifact/")


def test_it_installs_our_packages(deployed):
    more_packages.build(deployed)
    more_packages.offer(deployed, "ours")
    deploy_twice(deployed, "infra1,compute1", masakari_install_method="distro",
                 cache_timeout=0)
    assert run_from(deployed.control, CONTROL, "/usr/bin/masakari-")
    assert run_from(deployed.site["compute1"], MONITORS, "/usr/bin/masakari-")
