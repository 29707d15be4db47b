# SPDX-License-Identifier: Apache-2.0
"""masakari-status what-if and instances.

    status, verdicts = what_if(services, "cmp1")     # {name of an instance: its entry}
    assert fates(verdicts) == {"web": ("recovered", None), "win": ("stays", "vtpm")}
"""
import json
import subprocess

from kit.services import Services, program

Verdicts = dict[str, dict[str, object]]


def run_status(services: Services, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Runs masakari-status to its end."""
    return subprocess.run(
        [program("masakari-status"), "--config-file", services.config_file(), *arguments],
        text=True, capture_output=True, check=False, timeout=300)


def what_if(services: Services, *hosts: str) -> tuple[int, Verdicts]:
    """The exit status, and the forecast for each instance of these hosts, as the planner has
    it: no engine has to run yet."""
    done = run_status(services, "what-if", "--json", "--ignore-lapses", *hosts)
    assert done.returncode in (0, 1), done.stderr
    return done.returncode, {one["name"]: one for one in json.loads(done.stdout)["instances"]}


def fates(verdicts: Verdicts) -> dict[str, tuple[object, object]]:
    """The outcome and the reason of each instance."""
    return {name: (one["outcome"], one["reason"]) for name, one in verdicts.items()}
