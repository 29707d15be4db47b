# SPDX-License-Identifier: Apache-2.0
"""The booted hosts that the tests of the role share."""
import json
import shutil

import pytest

from kit.host import short_directory
from kit.machines import packages
from kit.machines.booted import Site
from kit.machines.debian import Debian, IMAGES
from role.deployed import CLUSTER, EXAMPLE
from role.osa_cloud import BUILDS, REAL, ROLES, Cloud, repository

# The role for the Python services runs this monitor on every compute host.
PYTHON_MONITOR = "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n"


def pytest_itemcollected(item):
    """The stage `role` leaves the cases that need the cloud to the stage `role-hosts`."""
    if "cloud" in item.fixturenames:
        item.add_marker(pytest.mark.role_hosts)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items):
    """The cloud gets its cluster once, and keeps it."""
    items.sort(key=lambda item: "clustered" in getattr(item, "fixturenames", ()))


@pytest.fixture(scope="module")
def ansible_host():
    """A host with the Ansible of Debian 13 and the exported role, and without any service."""
    directory = short_directory("ansible")
    try:
        tree, role = repository(directory)
        with Site(Debian().make(), ["infra1"], binds=[tree, role], dir=directory) as site:
            host = site["infra1"]
            host.run(["git", "clone", "--quiet", f"file://{role}", f"{ROLES}/os_masakari"])
            host.write("/etc/site/playbook.yml", json.dumps(Cloud.branch.plays()))
            yield host
    finally:
        shutil.rmtree(directory, ignore_errors=True)


@pytest.fixture(scope="session")
def cloud(request):
    """One control host and three compute hosts, without Masakari at first, and hosts that are not
    in use; two compute hosts are enough for what is quick. The role compiles the programs itself
    only in a run with the slow cases."""
    full = any(case.get_closest_marker("full") for case in request.session.items)
    directory = short_directory("cloud")
    builds = IMAGES / "builds"  # the same sources are built once
    try:
        debs = packages.build()
        builds.mkdir(exist_ok=True)
        names = ["infra1", "compute1", "compute2"]
        names += ["compute3", "infra2", "infra3", "spare1"] if full else []
        with Site(Debian().make(), names, dir=directory, shares={BUILDS: builds},
                  binds=[*repository(directory), debs, *REAL, *Cloud.branch.binds()]) as site:
            made = Cloud(site).prepare()
            if not full:
                made.repack(debs)
            yield made
    finally:
        shutil.rmtree(directory, ignore_errors=True)


@pytest.fixture(scope="session")
def first_deployment(cloud):
    """The cloud with Masakari in it, as the guide sets it up. With more than two compute hosts
    there is time to see first what --check says to hosts without it."""
    cloud.choose(EXAMPLE, builds_cluster=False)
    unit = "masakari-introspectiveinstancemonitor.service"
    cloud.site["compute2"].write(f"/etc/systemd/system/{unit}", PYTHON_MONITOR)
    cloud.site["compute2"].run(["systemctl", "enable", "--now", unit])
    if len(cloud.compute) > 2:
        cloud.checked = cloud.play("--check", ok=False)
    cloud.first = cloud.play("--diff")
    cloud.save()
    return cloud


@pytest.fixture(scope="session")
def first_cluster(first_deployment):
    """The same cloud after it has got a cluster in place of the engines' devices."""
    if first_deployment.is_changed:
        first_deployment.restore()
    first_deployment.choose(CLUSTER, builds_cluster=True)
    first_deployment.first_with_cluster = first_deployment.play()
    first_deployment.has_cluster = True
    first_deployment.save()
    return first_deployment


def lend(request, saved):
    """Gives a case the cloud as its snapshot has it, whichever cases have run since."""
    if saved.is_changed:
        saved.restore()
    n_failed = request.session.testsfailed
    yield saved
    if request.session.testsfailed > n_failed:  # it may have left a host half edited
        saved.is_changed = True


@pytest.fixture
def deployed(request, first_deployment):
    """The cloud as its first deployment has left it."""
    assert not first_deployment.has_cluster
    yield from lend(request, first_deployment)


@pytest.fixture
def clustered(request, first_cluster):
    """The cloud with a cluster that has no fence devices."""
    yield from lend(request, first_cluster)
