# SPDX-License-Identifier: Apache-2.0
"""Debian's openstack client, with the plugin of client/ as pip installs it without a network."""
import json
import pathlib
import shutil
import subprocess
from typing import Any

from kit.daemon import SYSTEM_PATH
from kit.host import ROOT, environment


class OpenStack:
    """Everything that pip and the client write goes into `directory`."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.site = directory / "site"
        self.env = environment(PATH=SYSTEM_PATH, HOME=str(directory), PYTHONPATH=str(self.site))
        source = shutil.copytree(ROOT / "client", directory / "client")
        subprocess.run(["/usr/bin/python3", "-m", "pip", "install", "--quiet", "--no-index",
                        "--no-build-isolation", "--no-deps", "--target", self.site, source],
                       env=self.env, check=True, timeout=300)

    def run(self, *words: str, typed: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run(["/usr/bin/openstack", *words], env=self.env, input=typed,
                              capture_output=True, text=True, timeout=300, check=False)

    def json(self, *words: str, typed: str = "") -> Any:
        """The output of a command that has to succeed."""
        done = self.run(*words, "-f", "json", typed=typed)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)
