# SPDX-License-Identifier: Apache-2.0
"""The role is written as Ansible's own checkers want it, and its reference page is up to date."""
import re
import subprocess

import pytest

from kit.host import ROOT
from role.osa_cloud import HERE

pytestmark = [pytest.mark.xdist_group("role"), pytest.mark.timeout(2400)]
COPY = "/srv/checked/os_masakari"
PATHS = [f"ANSIBLE_COLLECTIONS_PATH={HERE}/standins:/usr/lib/python3/dist-packages",
         f"ANSIBLE_ROLES_PATH=/srv/checked:{HERE}/standins/roles"]


@pytest.fixture(scope="module")
def checked(cloud):
    """A copy of the role that the checkers may write beside."""
    cloud.control.run(["mkdir", "-p", "/srv/checked"])
    cloud.control.run(["cp", "-r", ROOT / "deploy/os_masakari", "/srv/checked/"])
    return cloud.control


@pytest.mark.parametrize("command", [
    ["yamllint", "--strict", "."],
    ["ansible-lint", "--offline", "--strict"],
    ["ansible-playbook", "--syntax-check", "examples/playbook.yml"],
    ["ansible-playbook", "--syntax-check", "examples/cluster.yml"],
], ids=" ".join)
def test_a_checker_finds_nothing(checked, command):
    done = checked.run([*PATHS, "env", f"--chdir={COPY}", *command], check=False, timeout=600)
    assert done.returncode == 0, done.stdout + done.stderr


def test_the_reference_page_is_up_to_date():
    page = subprocess.run([ROOT / "tools/gen-role-docs"], capture_output=True, text=True,
                          check=True)
    assert page.stdout == (ROOT / "docs/reference/role-variables.md").read_text(encoding="utf-8"), \
        "run make docs and commit it"


def declared():
    """The variables that the reference page has."""
    page = (ROOT / "docs/reference/role-variables.md").read_text(encoding="utf-8")
    return set(re.findall(r"^(?:### |\| )(\w+)", page, re.MULTILINE))


def test_each_variable_of_the_python_role_works_or_is_named():
    text = (ROOT / "tests/data/role-variables.txt").read_text(encoding="ascii")
    assert set(re.findall(r"^\w+", text, re.MULTILINE)) - declared() == set()


def test_each_variable_that_the_role_reads_has_a_description():
    role, read = ROOT / "deploy/os_masakari", set()
    for path in [*role.glob("*/*.yml"), *role.glob("templates/*")]:
        text = path.read_text(encoding="utf-8")
        for code in re.findall(r"(?s)\{[{%].*?[%}]\}|(?:when|that):[^\n]*", text):
            read |= set(re.findall(r"(?<![\w'./-])masakari_\w+(?!\w|\.yml)", code))
    groups = {"masakari_all", "masakari_api", "masakari_engine", "masakari_monitor"}
    assert read - declared() - groups == set()
