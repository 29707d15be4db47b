# SPDX-License-Identifier: Apache-2.0
"""tools/run-checks.py counts correctly, prints a failure at once, and cannot miss one."""
import shutil
import subprocess

import pytest

from checks import results
from checks.schedule import Plan, run_stages
from checks.stage import Run
from checks.stages import GROUPS, STAGES
from kit.host import ROOT, began

pytestmark = pytest.mark.plain_build


def counted(counts):
    return counts.passed, counts.failed, counts.skipped


@pytest.fixture(name="run")
def _run(tmp_path):
    """Runs made-up stages in an empty tree; returns whether they passed, and the printed lines.
    The file `printed` appears with the first failure, so that a made-up test can wait for it."""
    def run(silence_s=600, **functions):
        made, printed = Run(tmp_path, silence_s), []

        def say(*lines):
            printed.extend(lines)
            if "FAILED" in lines[0]:
                (tmp_path / "printed").touch()

        made.console.say = say
        plans = {name: Plan(function) for name, function in functions.items()}
        return run_stages(made, plans), printed

    return run


def write_script(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n", encoding="ascii")
    path.chmod(0o755)


@pytest.mark.parametrize("stdout, result, expected", [
    ("TAP version 13\nok 1 /a\nok 2 /b\n1..2\n", "OK", (2, 0, 0)),
    ("ok 1 /a\nnot ok 2 /b - why\n", "FAIL", (1, 1, 0)),
    ("ok 1 /a # SKIP no root\nok 2 /b\n", "OK", (1, 0, 1)),
    ("ok 1 /a\nok 2 /b\n", "ERROR", (2, 1, 0)),
    ("", "TIMEOUT", (0, 1, 0)),
    ("", "OK", (0, 1, 0)),
    (None, "SKIP", (0, 0, 1)),
    ("ok 1 /a # SKIP no root\n", "SKIP", (0, 0, 1)),
    (None, "FAIL", (0, 1, 0)),
    ("# ok 1 in a comment\nbook 2\nok 3 /c\n", "OK", (1, 0, 0)),
])
def test_tap_is_counted(stdout, result, expected):
    counts = results.Counts()
    results.count_meson_test({"name": "t", "stdout": stdout, "result": result}, counts)
    assert counted(counts) == expected


EACH_OUTCOME = """
import pytest

@pytest.fixture
def broken_before():
    raise OSError

@pytest.fixture
def broken_after():
    yield
    raise OSError

def test_passes(): pass
def test_skips(): pytest.skip("no root")
def test_setup(broken_before): pass
def test_teardown(broken_after): pass
def test_twice(broken_after): assert False
def test_prints():
    print("said by the program")
    assert 1 == 2
"""


def pytest_stage(directory, text, workers):
    (directory / "test_made_up.py").write_text(text, encoding="ascii")
    return lambda stage: stage.pytest(directory, ["test_made_up.py"], workers=workers)


@pytest.mark.parametrize("workers", [0, 1])
def test_each_pytest_case_is_counted_once(run, tmp_path, workers):
    passed, lines = run(cases=pytest_stage(tmp_path, EACH_OUTCOME, workers))
    assert (passed, lines[-1]) == (False, "1 passed, 4 failed, 1 skipped")
    assert "    skipped: Skipped: no root" in lines
    output = lines[lines.index("cases: FAILED test_made_up.py::test_prints"):]
    assert output[1] == "    | said by the program"
    assert any("assert 1 == 2" in line for line in output)


@pytest.mark.parametrize("text, workers, said", [
    ("import no_such_module", 0, "no_such_module"),
    ("import no_such_module", 1, "no_such_module"),
    ("", 0, "no results"),
    ("import os\ndef test_dies(): os._exit(1)", 0, "no results"),
    ("import os\ndef test_dies(): os._exit(1)", 1, "test_dies"),
])
def test_pytest_that_breaks_is_a_failure(run, tmp_path, text, workers, said):
    passed, lines = run(cases=pytest_stage(tmp_path, text, workers))
    assert (passed, lines[-1]) == (False, "0 passed, 1 failed, 0 skipped")
    assert any(said in line for line in lines)


# In the next three, the second test ends only after the failure of the first was printed.
WAIT = "until [ -e {}/printed ]; do sleep 0.05; done"


def test_a_pytest_failure_is_printed_while_the_stage_runs(run, tmp_path):
    text = ("import os\ndef test_first(): assert False\n"
            f"def test_second(): os.system('{WAIT.format(tmp_path)}')")
    assert run(cases=pytest_stage(tmp_path, text, 1))[1][-1] == "1 passed, 1 failed, 0 skipped"


def test_a_meson_failure_is_printed_while_the_stage_runs(run, tmp_path):
    write_script(tmp_path / "first", "echo 1..1; echo not ok 1 broken")
    write_script(tmp_path / "second", f"{WAIT.format(tmp_path)}; echo 1..1; echo ok 1")
    (tmp_path / "meson.build").write_text(
        "project('made-up')\n" + "".join(f"test('{name}', files('{name}'), protocol: 'tap')\n"
                                         for name in ("first", "second")), encoding="ascii")
    _, lines = run(unit=lambda stage: stage.meson(stage.build("build"), []))
    assert lines[-1] == "1 passed, 1 failed, 0 skipped"
    assert "    | not ok 1 broken" in lines


def test_a_lint_failure_is_printed_while_the_stage_runs(run, tmp_path):
    write_script(tmp_path / "tools/lint/run", "printf 'FAILED  text  0.1 s\\n    a.c:1: a tab\\n'\n"
                 f"{WAIT.format(tmp_path)}; echo 'ok      tidy  0.1 s'; exit 1")
    _, lines = run(lint=lambda stage: stage.lint([]))
    assert lines[1:3] == ["lint: FAILED text", "    |     a.c:1: a tab"]
    assert lines[-5:] == ["failed in lint, see build/logs/lint.log:", "    text",
                          "    the first ended with:", "    |     a.c:1: a tab",
                          "1 passed, 1 failed, 0 skipped"]


@pytest.mark.parametrize("script", ["true", "echo 'ok      tidy  0.1 s'; exit 2"])
def test_lint_that_says_nothing_or_breaks_is_a_failure(run, tmp_path, script):
    def lint(stage):
        stage.counts.passed += 1
        stage.lint([])

    write_script(tmp_path / "tools/lint/run", script)
    passed, lines = run(lint=lint)
    assert not passed and lines[-1].endswith(" passed, 1 failed, 0 skipped")


# It stands in for test-histories, and the history with the seed 77 goes wrong without Nova.
SIMULATOR = """case "$*" in
*--libvirt*--seed=57\\ *) echo "{verdict}"; echo "not ok 1 49 of 50 histories went well";;
*) echo "ok 1 50 of 50 histories went well";;
esac"""


@pytest.mark.parametrize("verdict, passes, said", [
    ("# seed 77: WRONG in grade 1: a runs twice", False, "--libvirt --kinds=all --seed=77"),
    ("# seed 77: WRONG in grade 2: a is forgotten", False, "FAILED grade 2: a is forgotten"),
    ("# seed 77: WRONG: it has ended with signal 11", False, "FAILED grade 1: it has ended"),
    ("# nothing", False, "without the result of each history"),
    ("# seed 77: WRONG in grade 3: a waits", True, "0 in the second, 1 in the third"),
])
def test_only_the_first_two_grades_fail_new_seeds(run, tmp_path, monkeypatch, verdict, passes,
                                                  said):
    monkeypatch.setenv("MSK_SEED", "7")
    write_script(tmp_path / "build/tests/simulator/test-histories",
                 SIMULATOR.format(verdict=verdict))
    passed, printed = run(seeds=lambda stage: stage.draw_histories(tmp_path / "build", 2000))
    assert passed == passes
    assert "seeds: seed: MSK_SEED=7 repeats this run" in printed
    assert any(said in line for line in printed), printed
    assert printed[-1] == f"3999 passed, {0 if passes else 1} failed, 0 skipped"


def test_the_last_line_adds_up(run):
    def some(stage):
        stage.counts.passed += 2

    def more(stage):
        stage.counts.passed += 3
        stage.counts.skip("no root")

    passed, lines = run(some=some, more=more)
    assert (passed, lines[-1]) == (True, "5 passed, 0 failed, 1 skipped")


def test_a_stage_that_cannot_run_is_a_failure(run):
    def passes(stage):
        stage.counts.passed += 1

    passed, lines = run(silence_s=0.3, passes=passes, empty=lambda stage: None,
                        breaks=lambda stage: stage.must(["sh", "-c", "exit 3"]),
                        absent=lambda stage: stage.must(["no-such-program"]),
                        hangs=lambda stage: stage.run(["sleep", "100"]))
    assert (passed, lines[-1]) == (False, "1 passed, 4 failed, 0 skipped")


def test_a_slow_stage_is_not_stopped_while_it_prints(run):
    def slow(stage):
        stage.must(["sh", "-c", "for i in $(seq 40); do echo $i; sleep 0.1; done"])
        stage.counts.passed += 1

    assert run(silence_s=3, slow=slow)[0]


def test_the_exemptions_of_the_simulator_are_added_up(run):
    def simulate(stage):
        for stdout in ("# exemption: 2 late-stop\n# exemption: 0 unused\nok 1 /a\n",
                       "ok 1 /b\n# exemption: 3 late-stop\n"):
            results.count_meson_test({"name": "t", "stdout": stdout, "result": "OK"}, stage.counts)

    assert run(unit=simulate)[1][2] == "    exemptions used: late-stop=5, unused=0"


def test_a_stage_that_is_stopped_leaves_no_daemon(run, tmp_path):
    script = "setsid -f sh -c 'echo $$ >pid; exec sleep 100'; sleep 100"
    _, lines = run(silence_s=2, hangs=lambda stage: stage.run(["sh", "-c", script]))
    assert began(int((tmp_path / "pid").read_text(encoding="ascii"))) is None
    assert any("that it left running" in line for line in lines)


def git_in(directory, *words):
    subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *words],
                   cwd=directory, check=True, capture_output=True)


def test_a_run_names_the_commit_that_it_has_tested(run, tmp_path):
    def passes(stage):
        stage.counts.passed += 1

    def edits(stage):
        passes(stage)
        (tmp_path / "edited").touch()

    def tested(function):
        return run(one=function)[1][-2].partition(" min on ")[2]

    (tmp_path / ".gitignore").write_text("build\n", encoding="ascii")
    git_in(tmp_path, "init")
    assert tested(passes) == "files that are not in git"
    git_in(tmp_path, "add", "--all")
    git_in(tmp_path, "commit", "--message", "first")
    commit = subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=tmp_path, text=True)[:8]
    assert tested(passes) == f"commit {commit}"
    assert tested(edits) == "files that have changed meanwhile"
    assert tested(passes) == f"commit {commit} with changes"


def test_the_manual_says_when_to_run_each_stage_that_is_in_no_group():
    grouped = {name for names in GROUPS.values() for name in names}
    page = (ROOT / "docs/develop/TESTING.md").read_text(encoding="utf-8")
    assert grouped <= set(STAGES)
    assert [name for name in STAGES if name not in grouped and f"`{name}`" not in page] == []


def test_lint_of_what_changed(tmp_path):
    """It sees the commits of the branch, edits and new files, and not what main has as well."""
    def git(*words):
        git_in(tmp_path, *words)

    def misspell(name, commit):
        (tmp_path / name).write_text(f"{name} rec" + "ieve\n", encoding="ascii")
        if commit:
            git("add", "--all")
            git("commit", "--message", name)

    def found(*options):
        done = subprocess.run([tmp_path / "tools/lint/run", *options, "spelling"], text=True,
                              capture_output=True, check=False)
        return sorted(line.split(":")[0].strip() for line in done.stdout.splitlines()
                      if "==>" in line)

    shutil.copytree(ROOT / "tools/lint", tmp_path / "tools/lint")
    git("init", "--initial-branch", "main")
    (tmp_path / "edited.md").touch()
    misspell("on-main.md", commit=True)
    assert found("--changed") == []
    git("switch", "--create", "topic")
    misspell("on-branch.md", commit=True)
    misspell("edited.md", commit=False)
    misspell("new.md", commit=False)
    assert found("--changed") == ["edited.md", "new.md", "on-branch.md"]
    assert found() == ["edited.md", "new.md", "on-branch.md", "on-main.md"]


def test_a_stage_that_runs_alone_has_no_other_beside_it(tmp_path):
    steps = []

    def note(stage):
        steps.append(stage.name)
        stage.must(["true"])
        stage.counts.passed += 1
        steps.append(stage.name)

    heavy = Plan(note, runs_alone=True)
    assert run_stages(Run(tmp_path), {"a": Plan(note), "b": heavy, "c": heavy, "d": Plan(note)})
    assert steps == list("aabbccdd")
