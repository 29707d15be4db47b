# SPDX-License-Identifier: Apache-2.0
"""masakari-status assess, in a directory of its own and without the caller's OS_* variables.

    status, found = assess(tmp_path, "openrc", typed="pw")
    assert outcomes(found) == {"web": ("recovered", None)}
"""
import json
import os
import subprocess

from kit.product.forecast import fates
from kit.services import program


def command(directory, *arguments, **variables):
    """The arguments of subprocess.Popen. No file of this machine's user is found."""
    inherited = {name: value for name, value in os.environ.items()
                 if not name.startswith(("OS_", "XDG_"))}
    return {"args": [program("masakari-status"), "assess", *arguments], "cwd": directory,
            "env": {**inherited, "HOME": str(directory), **variables}, "text": True}


def run_assess(directory, *arguments, typed="", **variables):
    """Runs it to its end, with `typed` as its standard input."""
    return subprocess.run(**command(directory, *arguments, **variables), input=typed,
                          capture_output=True, check=False, timeout=300)


def assess(directory, *arguments, **more):
    """The exit status, and the assessment."""
    done = run_assess(directory, "--json", *arguments, **more)
    assert done.returncode in (0, 1) and done.stderr == "", done.stderr
    return done.returncode, json.loads(done.stdout)


def outcomes(found):
    """The outcome and the reason of each instance, by its name."""
    return fates({one["name"]: one for one in found["instances"]})
