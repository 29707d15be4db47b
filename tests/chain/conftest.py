# SPDX-License-Identifier: Apache-2.0
"""One real chain for all tests of this folder, which therefore run in one process."""
import pathlib
import typing

import pytest

from kit.real_chain.chain import Chain

HERE = pathlib.Path(__file__).parent
TEST_LIMIT_S = 1800


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """A test may have to wait for the chain to start, and for a whole batch of the matrix."""
    for item in items:
        if HERE in item.path.parents:
            item.add_marker(pytest.mark.timeout(TEST_LIMIT_S))


@pytest.fixture(scope="session")
def chain() -> typing.Iterator[Chain]:
    """See kit/real_chain/chain.py."""
    with Chain(say=print) as made:
        yield made
