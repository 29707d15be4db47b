# SPDX-License-Identifier: Apache-2.0
"""The role is written as Ansible's own checkers want it, and its reference page is up to date."""
import re
import runpy
import subprocess

import jinja2
import pytest
import yaml

from kit.host import ROOT, release_version
from role.osa_cloud import CASE_LIMIT, HERE, ROLES, repository

pytestmark = [pytest.mark.xdist_group("role"), CASE_LIMIT]
PATHS = [f"ANSIBLE_COLLECTIONS_PATH={HERE}/standins:/usr/lib/python3/dist-packages",
         f"ANSIBLE_ROLES_PATH={ROLES}:{HERE}/standins/roles"]


@pytest.mark.parametrize("command", [
    ["yamllint", "--strict", "."],
    ["ansible-lint", "--offline", "--strict"],
    ["ansible-playbook", "--syntax-check", "examples/playbook.yml"],
    ["ansible-playbook", "--syntax-check", "examples/cluster.yml"],
    ["ansible-playbook", "--syntax-check", "examples/check.yml"],
], ids=" ".join)
def test_a_checker_finds_nothing(ansible_host, command):
    """In the exported role."""
    done = ansible_host.run([*PATHS, "env", f"--chdir={ROLES}/os_masakari", *command],
                            check=False, timeout=600)
    assert done.returncode == 0, done.stdout + done.stderr


def test_ansible_lint_finds_nothing_in_the_playbook_for_kvm_hosts(ansible_host):
    done = ansible_host.run([*PATHS[:1], "sh", "-ec", f"""
        cd "$(mktemp -d)"
        cp -r {ROOT}/deploy/kvm-hosts.yml {ROOT}/deploy/masakari_kvm {ROOT}/deploy/os_masakari .
        cp os_masakari/.yamllint .
        ansible-lint --offline --strict --config-file masakari_kvm/.ansible-lint \
            --project-dir . --exclude os_masakari -- kvm-hosts.yml masakari_kvm
        """], check=False, timeout=600)
    assert done.returncode == 0, done.stdout + done.stderr


def conditions(node):
    """All conditions in a list of tasks or plays, and in its blocks."""
    if isinstance(node, list):
        for item in node:
            yield from conditions(item)
    elif isinstance(node, dict):
        for key, value in node.items():
            if key in ("when", "changed_when", "failed_when", "until", "that"):
                yield from value if isinstance(value, list) else [value]
            else:
                yield from conditions(value)


def test_each_condition_can_be_read_by_an_ansible_core_before_2_19():
    """It puts a condition into an if statement, where `a if b else c` needs parentheses."""
    paths = [*ROOT.glob("deploy/os_masakari/*/*.yml"), *ROOT.glob("deploy/masakari_kvm/*/*.yml"),
             ROOT / "deploy/kvm-hosts.yml"]
    found = [one for path in paths for one in conditions(yaml.safe_load(path.read_text("utf-8")))]
    assert found
    for condition in found:
        jinja2.Environment().parse(f"{{% if {condition} %}}{{% endif %}}")


@pytest.fixture(name="exported", scope="module")
def exported_role(tmp_path_factory):
    """The repository of the tree, and that of the role."""
    return repository(tmp_path_factory.mktemp("export"))


@pytest.mark.parametrize("pages, words", [("doc", "masakari_fence_device"),
                                          ("releasenotes", "converts the database")])
def test_sphinx_builds_the_documentation(exported, tmp_path, pages, words):
    subprocess.run(["/usr/bin/python3", "-m", "sphinx", "-q", "-W", f"{pages}/source", tmp_path],
                   cwd=exported[1], check=True)
    assert words in (tmp_path / "index.html").read_text(encoding="utf-8")


def test_an_export_adds_no_empty_commit_and_overwrites_nothing_else(exported, tmp_path):
    tree, role = exported
    subprocess.run([tree / "tools/export-role", role], check=True)
    log = subprocess.run(["git", "-C", role, "log", "--format=%s"], check=True,
                         capture_output=True, text=True).stdout
    assert log == f"Export masakari-c {release_version()}\n"
    (tmp_path / "mine").touch()
    refused = subprocess.run([tree / "tools/export-role", tmp_path], check=False,
                             capture_output=True, text=True)
    assert refused.returncode == 1 and "name another directory" in refused.stderr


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


@pytest.mark.parametrize("name", ["os_masakari", "masakari_kvm"])
def test_each_variable_that_the_role_reads_has_a_description(name):
    role, read = ROOT / "deploy" / name, set()
    # A playbook with variables of its own, which the page "Rolling reboot" describes.
    for path in {*role.glob("*/*.yml"), *role.glob("templates/*")} - {
            role / "examples/rolling-reboot.yml"}:
        text = path.read_text(encoding="utf-8")
        for code in re.findall(r"(?s)\{[{%].*?[%}]\}|(?:when|that):[^\n]*", text):
            read |= set(re.findall(r"(?<![\w'./-])masakari_\w+(?!\w|\.yml)", code))
    groups = {"masakari_all", "masakari_api", "masakari_engine", "masakari_monitor"}
    filters = {one for path in ROOT.glob("deploy/*/filter_plugins/*.py")
               for one in runpy.run_path(path)["FilterModule"]().filters()}
    assert read - declared() - groups - filters == set()
