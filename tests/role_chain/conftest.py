# SPDX-License-Identifier: Apache-2.0
"""Each test gets a site of its own, on which Masakari is not deployed yet."""
import shutil

import pytest

from kit.host import short_directory
from kit.machines import packages
from role.osa_cloud import repository
from role_chain.booted_cloud import BootedCloud
from role_chain.deployer import Deployer


@pytest.fixture(name="deployer")
def prepared_deployer():
    directory, debs = short_directory("role"), packages.build()
    try:
        _, role = repository(directory)
        with BootedCloud([role, debs]) as cloud:
            deployer = Deployer(cloud)
            deployer.prepare(role, debs)
            yield deployer
    finally:
        shutil.rmtree(directory)
