# SPDX-License-Identifier: Apache-2.0
"""The images, and a host that has them."""
import pytest

from kit.host import Host
from kit.machines import containers


@pytest.fixture(name="store", scope="session")
def built_images():
    return containers.build()


@pytest.fixture(name="host")
def host_with_images(store):
    with Host("h1", binds=[store]) as made:
        yield made
