# SPDX-License-Identifier: Apache-2.0
"""What the tests on real services share: one cloud for all of them.

With pytest-xdist all tests that use the cloud run on one worker (--dist loadgroup), so that a run
starts one. Each file of the others has servers of its own, and is a group beside it.
"""
import pathlib

import pytest

from kit.cloud import Cloud
from kit.keystone import WITH_CACHE

HERE = pathlib.Path(__file__).parent


@pytest.hookimpl(tryfirst=True)  # before pytest-xdist reads the marks
def pytest_collection_modifyitems(items):
    """Puts every test that is in no group of its own into that of the cloud or of its file.
    The cloud is too slow for `make check`, where the real chain has the same services."""
    for item in items:
        if HERE not in item.path.parents:
            continue
        has_cloud = "cloud" in item.fixturenames
        if has_cloud:
            item.add_marker(pytest.mark.full)
        if item.get_closest_marker("xdist_group") is None:
            item.add_marker(pytest.mark.xdist_group("cloud" if has_cloud else item.path.stem))


@pytest.fixture(scope="session")
def cloud():
    """MariaDB, RabbitMQ, memcached, Keystone, Placement and Nova with four hosts."""
    made = Cloud()
    made.keystone.more_options = WITH_CACHE
    with made:
        yield made
