# SPDX-License-Identifier: Apache-2.0
"""The long-lived site passes its default history in each mode, also while an instance waits."""
import os
import subprocess
import sys

import pytest

from kit.host import ROOT, environment
from kit.long_lived.modes import Mode

pytestmark = [pytest.mark.full, pytest.mark.timeout(90 * 60), pytest.mark.xdist_group("long_lived")]


@pytest.fixture(scope="module", name="runs", params=[[], ["--waiting"]], ids=["green", "waiting"])
def start_sites(request):
    """The sites mostly wait, so those of all selected modes start at once."""
    modes = [item.callspec.params["mode"] for item in request.session.items
             if item.module is request.module and item.callspec.params["runs"] == request.param]
    runs = {mode: subprocess.Popen(
        ["setpriv", "--pdeathsig", "KILL", sys.executable, "-m", "kit.long_lived", mode,
         "--seed", os.environ.get("MSK_SEED", "1"), *request.param],
        env=environment(PYTHONPATH=str(ROOT / "tests"))) for mode in modes}
    yield runs
    for run in runs.values():
        run.kill()
        run.wait()


@pytest.mark.parametrize("mode", [mode.value for mode in Mode])
def test_judge_finds_no_fault(runs, mode):
    assert runs[mode].wait() == 0, f"search the output for '{mode}: FAILED'"
