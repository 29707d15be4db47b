# SPDX-License-Identifier: Apache-2.0
"""What masakari-manage and masakari-status share: the list of commands, help, and options."""
import re
import shlex
import subprocess

import pytest

from kit.services import program, write_config


def run(name, *arguments):
    return subprocess.run([program(name), *map(str, arguments)], text=True, capture_output=True,
                          check=False, timeout=60)


@pytest.mark.parametrize("name", ["masakari-manage", "masakari-status"])
def test_each_command_is_listed_and_has_a_short_help_whose_example_is_accepted(name, tmp_path):
    bare, listed = run(name), run(name, "--help")
    assert (bare.returncode, bare.stdout, bare.stderr) == (2, "", listed.stdout)
    commands = re.findall(r"^  ([a-z-]+(?: [a-z-]+)?)  +[A-Z]", listed.stdout.partition(
        "\nOptions")[0], re.MULTILINE)
    assert len(commands) > 5 and len(listed.stdout.splitlines()) <= len(commands) + 14
    missing = tmp_path / "missing.conf"
    for command in commands:
        shown = run(name, *command.split(), "--help").stdout
        lines = shown.splitlines()
        assert lines[0].startswith(f"Usage: {name} {command}") and len(lines) < 30, shown
        assert max(map(len, lines)) <= 80, shown
        # The configuration is read only once the command line is found to be right.
        example = shlex.split(re.split("[|>]", lines[-1])[0])
        assert str(missing) in run(*example, "--config-file", missing).stderr, shown
    assert run(name, "help", *commands[-1].split()).stdout == shown


def test_options_stand_anywhere(tmp_path):
    config = write_config(tmp_path / "m.conf",
                          {"database": {"connection": f"sqlite:///{tmp_path}/m.sqlite"}})
    assert run("masakari-manage", "db", "sync", "--config-file", config).returncode == 0
    added = run("masakari-manage", "--recovery-method", "rh_priority", "segment",
                f"--config-file={config}", "add", "rack1")
    assert added.stdout == "Added segment rack1 with recovery method rh_priority.\n", added
    assert run("masakari-status", "--json", "hosts", "--config-file", config).stdout[0] == "{"


@pytest.mark.parametrize("typed, meant", [
    ("masakari-status docter", "doctor"), ("masakari-status host", "hosts"),
    ("masakari-manage confirm-off cmp1", "host confirm-off"),
    ("masakari-manage host list", "masakari-status hosts"),
    ("masakari-manage db purge --age-in-days 3", "--age_in_days")])
def test_a_typo_gets_a_suggestion(typed, meant):
    done = run(*typed.split())
    assert done.returncode == 2 and f"did you mean '{meant}'?" in done.stderr, done
