# SPDX-License-Identifier: Apache-2.0
"""The servers of tools/programs.txt, which tools/install-programs.sh has installed."""
import os
import pathlib

from kit.host import ROOT, KitError

DIRECTORY = pathlib.Path(os.environ.get("MSK_PROGRAMS") or ROOT / "build" / "programs")


def find(name, program):
    """The path of a program of the server `name`."""
    path = DIRECTORY / name / "bin" / program
    if not (DIRECTORY / name / "installed").exists():
        raise KitError(f"{path} is not there; 'tools/install-programs.sh {name}' installs it from"
                       " conda-forge")
    return path
