# SPDX-License-Identifier: Apache-2.0
"""The committed reference pages, samples and example configurations fit the programs."""
import json
import os
import pathlib
import re
import subprocess

import pytest

pytestmark = pytest.mark.plain_build

ROOT = pathlib.Path(__file__).resolve().parents[3]
SAMPLES_DIR = ROOT / "deploy" / "examples"
BUILD = pathlib.Path(os.environ.get("MSK_BUILD", ROOT / "build")).resolve()
SAMPLES = {"masakari.conf.sample": "masakari-api",
           "masakarimonitors.conf.sample": "masakari-instancemonitor"}
EXAMPLES = {"masakari/masakari-embedded.conf": "masakari-manage",
            "masakarimonitors/masakarimonitors-embedded.conf": "masakari-instancemonitor"}


def test_pages_and_samples_are_up_to_date():
    done = subprocess.run([ROOT / "tools/gen-config-docs", "--check"], capture_output=True,
                          text=True, timeout=60, check=False,
                          env={**os.environ, "MSK_BUILD": str(BUILD)})
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr


@pytest.mark.parametrize("project", ["masakari", "masakarimonitors"])
def test_programs_of_a_project_know_the_same_options(project):
    programs = {"masakari": ["masakari-api", "masakari-engine", "masakari-manage"],
                "masakarimonitors": ["masakari-instancemonitor"]}[project]
    samples = {subprocess.run([BUILD / "src/cmd" / program, "--sample-config"], timeout=60,
                              capture_output=True, check=True).stdout for program in programs}
    assert len(samples) == 1


def uncommented(path):
    """Each option of a sample set to the default that it shows."""
    return "".join(line[1:] if re.match(r"#\w+ = (?!<unset>|<HOSTNAME>)", line) else line
                   for line in path.read_text().splitlines(keepends=True))


def unknown_options(program, path, tmp_path):
    """Starts @program on the file without what it needs, and returns the names it did not know."""
    log = tmp_path / "log"
    home = {**os.environ, "HOME": str(tmp_path), "OS_MASAKARI_CONFIG_DIR": str(tmp_path)}
    command = [BUILD / "src/cmd" / program, "--config-file", path, "--log-file", log, "--debug"]
    if program == "masakari-manage":
        command += ["policy", "reference"]
    done = subprocess.run(command, env=home, capture_output=True, text=True, timeout=60,
                          check=False)
    assert "must be" not in done.stderr
    return re.findall(r"\[\w+\] (\w+) is an unknown option", log.read_text())


@pytest.mark.parametrize("sample", SAMPLES)
def test_samples_are_read(sample, tmp_path):
    path = tmp_path / "sample.conf"
    path.write_text(uncommented(SAMPLES_DIR / sample) + "[DEFAULT]\nno_such_option = 1\n"
                    # so that the monitor, which would run, stops: it has no such way to the API
                    + ("[api]\nauth_type = v3password\n" if "monitors" in sample else ""))
    program = "masakari-manage" if SAMPLES[sample] == "masakari-api" else SAMPLES[sample]
    assert unknown_options(program, path, tmp_path) == ["no_such_option"]


@pytest.mark.parametrize("example", EXAMPLES)
def test_examples_are_read(example, tmp_path):
    path = tmp_path / "example.conf"
    path.write_text((SAMPLES_DIR / example).read_text() + "\n[DEFAULT]\nno_such_option = 1\n"
                    + ("[api]\nauth_type = v3password\n" if "monitors" in example else ""))
    assert unknown_options(EXAMPLES[example], path, tmp_path) == ["no_such_option"]


def samples_of_pages():
    """(page and line, project, text) of each sample of a configuration file."""
    for page in sorted((ROOT / "docs").glob("**/*.md")):
        if "develop" in page.relative_to(ROOT).parts:
            continue
        text = page.read_text(encoding="utf-8")
        for block in re.finditer(r"(?ms)^```ini\n(.*?)^```$", text):
            line = text.count("\n", 0, block.start()) + 1
            named = re.match(r"# (?:.*/)?(\w+)\.conf\b", block[1])
            project = named[1] if named else ("masakarimonitors" if "monitor" in page.name
                                              else "masakari")
            if project.startswith("masakari"):
                yield pytest.param(project, block[1], id=f"{page.name}:{line}")


@pytest.mark.parametrize(("project", "text"), samples_of_pages())
def test_samples_in_pages_are_read_without_a_notice(project, text, tmp_path):
    path = tmp_path / "a.conf"
    path.write_text(text, encoding="utf-8")
    done = subprocess.run([BUILD / "tests/tools/schema-dump", project, path], capture_output=True,
                          check=True, timeout=60)
    assert json.loads(done.stdout).get("notices") == [], done.stdout[-2000:]


def test_the_engine_starts_with_the_sample_of_its_page(tmp_path):
    """On a machine where nothing was prepared, the folder of state_path neither."""
    text = next(sample.values[1] for sample in samples_of_pages()
                if sample.id.startswith("engine.md"))
    path = tmp_path / "masakari.conf"
    path.write_text(text.replace("/var/lib", f"{tmp_path}/var/lib"), encoding="utf-8")
    subprocess.run([BUILD / "src/cmd/masakari-manage", "--config-file", path, "db", "sync"],
                   check=True, timeout=60)
    with subprocess.Popen([BUILD / "src/cmd/masakari-engine", "--config-file", path],
                          stderr=subprocess.PIPE, text=True) as engine:
        said = []
        for line in engine.stderr:
            said.append(line)
            if "is ready" in line:
                break
        engine.terminate()
    assert "is ready" in said[-1], said
