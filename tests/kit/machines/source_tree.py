# SPDX-License-Identifier: Apache-2.0
"""A copy of the source tree for another machine, with the changes that are not yet committed."""
import pathlib
import subprocess

from kit.host import ROOT


def copy_as_repository(path: pathlib.Path) -> pathlib.Path:
    """Makes the directory `path` a git repository of one commit, and returns it."""
    files = subprocess.run(["git", "-C", ROOT, "ls-files", "-coz", "--exclude-standard"],
                           check=True, capture_output=True).stdout
    there = b"\0".join(
        name for name in files.split(b"\0") if name and (ROOT / name.decode()).exists())
    path.mkdir(parents=True)
    pack = subprocess.run(["tar", "-C", ROOT, "--null", "-T", "-", "-c"], input=there, check=True,
                          capture_output=True).stdout
    subprocess.run(["tar", "-C", path, "-x", "--no-same-owner"], input=pack, check=True)
    git = ["git", "-C", path, "-c", "user.name=test", "-c", "user.email=test@localhost"]
    for words in (["init", "-q", "-b", "main"], ["add", "-A"], ["commit", "-q", "-m", "test"]):
        subprocess.run([*git, *words], check=True)
    return path
