# SPDX-License-Identifier: Apache-2.0
"""The images, and a host that has them."""
import pytest

from kit import containers
from kit.host import Host


@pytest.fixture(name="store", scope="session")
def built_images():
    return containers.build()


@pytest.fixture(name="host")
def host_with_images(store):
    with Host("h1", binds=[store]) as made:
        yield made
