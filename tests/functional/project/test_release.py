# SPDX-License-Identifier: Apache-2.0
"""The list of the packages, and the version of the release."""
import re
import subprocess

from kit.host import ROOT, release_version
from kit.services import program


def test_programs_and_changelog_have_the_version_of_the_sources():
    version = release_version()
    shown = subprocess.run([program("masakari-manage"), "--version"], check=True,
                           capture_output=True, text=True).stdout
    changelog = (ROOT / "CHANGELOG.md").read_text(encoding="utf-8")
    assert shown == f"masakari-manage {version}\n"
    assert re.search(r"^## (\d\S+)", changelog, re.MULTILINE)[1] == version


def test_each_service_has_a_package():
    units = {path.name.removesuffix(".service.in")
             for path in (ROOT / "deploy/systemd").glob("*.service.in") if "@" not in path.name}
    lines = (ROOT / "deploy/packages/services.txt").read_text(encoding="utf-8").splitlines()
    assert units == {line.split()[0] for line in lines if line and not line.startswith("#")}
