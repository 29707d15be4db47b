# SPDX-License-Identifier: Apache-2.0
"""QEMU is killed before, during and after everything that an owner or Nova can do to an instance.
Each time the instance ends up running exactly once, or off because its owner wanted that.

The selected cases all run in the background (matrix.py); a test waits for the result of its own.
"""
import pytest

from cases import CASES, ESSENTIAL
from matrix import Matrix, batches


@pytest.fixture(scope="module", name="matrix")
def fixture_matrix(request, chain):
    selected = [item.callspec.params["case"] for item in request.session.items
                if item.module is request.module]
    matrix = Matrix(chain, selected)
    yield matrix
    matrix.close()


@pytest.mark.parametrize("case", [
    pytest.param(case, id=case.name, marks=() if case in ESSENTIAL else pytest.mark.full)
    for batch in batches(CASES) for case in batch])
def test_crash(matrix, case):
    matrix.results[case].result()
