# SPDX-License-Identifier: Apache-2.0
"""The booted hosts that the tests of the role share."""
import shutil

import pytest

from kit.booted import Site
from kit.debian import Debian, IMAGES
from kit.host import short_directory
from role.osa_cloud import Cloud, repository


@pytest.fixture(scope="session")
def cloud(request):
    """One control host and three compute hosts, without Masakari at first, and hosts that are not
    in use; two compute hosts are enough for what is quick."""
    full = any(case.get_closest_marker("full") for case in request.session.items)
    directory = short_directory("cloud")
    builds = IMAGES / "builds"  # the same sources are built once
    try:
        source = repository(directory)
        image = Debian().make()
        builds.mkdir(exist_ok=True)
        names = ["infra1", "compute1", "compute2"]
        names += ["compute3", "infra2", "infra3", "spare1"] if full else []
        with Site(image, names, dir=directory, binds=[source],
                  shares={"/var/cache/masakari-c": builds}) as site:
            yield Cloud(site).prepare()
    finally:
        shutil.rmtree(directory, ignore_errors=True)


@pytest.fixture(scope="session")
def deployed(cloud):
    """The cloud with Masakari in it. With more than two compute hosts there is time to see first
    what --check says to hosts without it."""
    if len(cloud.compute) > 2:
        cloud.checked = cloud.play("--check", ok=False)
    cloud.first = cloud.play("--diff")
    return cloud
