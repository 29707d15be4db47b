# SPDX-License-Identifier: Apache-2.0
"""Runs stages side by side, in the given order, and adds up their results."""
import concurrent.futures as futures
import dataclasses
import itertools
import subprocess
import textwrap
import time
from collections.abc import Callable, Mapping

from checks.results import Counts
from checks.stage import Run, Stage, StageError

# Stages with test beds wait much of their time, so two of them share the processors well. With
# three, the many daemons leave a stage's own commands so little time that cases reach their limit.
SIDE_BY_SIDE = 2


@dataclasses.dataclass(frozen=True)
class Plan:
    """What a stage does, and what it needs. Stages in the background only compute; they run one
    after the other beside the rest, and use the time in which those wait. A stage that runs alone
    waits for those before it, and those after it wait for its end."""
    function: Callable[[Stage], None]
    packages: str = ""  # sets of tools/packages.txt
    programs: str = ""  # names in tools/programs.txt
    in_background: bool = False
    runs_alone: bool = False


def describe(name: str, counts: Counts) -> str:
    """The beginning of a stage's line of results."""
    return f"{name:<16}{counts.passed:5} passed {counts.failed:4} failed {counts.skipped:4} skipped"


def describe_exemptions(counts: Counts) -> list[str]:
    """How often the simulator has used each of its exemptions; nothing if it did not run."""
    uses = ", ".join(f"{name}={count}" for name, count in counts.exemptions.most_common())
    return textwrap.wrap(uses, 100, initial_indent="    exemptions used: ",
                         subsequent_indent=8 * " ", break_on_hyphens=False)


def run_stage(run: Run, name: str, plan: Plan) -> Counts:
    """Runs one stage and prints its result. Whatever goes wrong is a failure with a name."""
    stage = Stage(run, name)
    counts = stage.counts
    run.console.add_running(name, stage.describe)
    try:
        if plan.programs:
            # A program that cannot be installed fails the tests that need it, and no others.
            stage.run(["tools/install-programs.sh", *plan.programs.split()])
        plan.function(stage)
        if counts.total == 0:
            raise StageError("it has no tests")
    except (StageError, OSError, ValueError) as error:
        counts.fail(f"the stage could not run: {error}",
                    stage.log_path.read_text(encoding="utf-8", errors="replace"))
    finally:
        n_left = stage.end_leftovers()
        run.console.remove_running(name)
    run.console.say(f"{describe(name, counts)}  ({stage.elapsed_s():.0f} s)",
                    *(f"    skipped: {reason}" for reason in sorted(counts.skip_reasons)),
                    *describe_exemptions(counts),
                    *([f"    killed {n_left} processes that it left running"] if n_left else []))
    return counts


def summarize(run: Run, results: Mapping[str, Counts]) -> None:
    """Names the failures again and prints the sums last. A forge may keep only the end of the
    output and no log, so the cause of each stage's first failure is repeated too."""
    for name, counts in results.items():
        if counts.failures:
            run.console.say(f"failed in {name}, see {run.logs.relative_to(run.root)}/{name}.log:",
                            *(f"    {failure}" for failure in counts.failures),
                            "    the first ended with:",
                            *(f"    | {line[:300]}" for line in counts.first_output))
    run.console.say(f"{sum(counts.passed for counts in results.values())} passed,"
                    f" {sum(counts.failed for counts in results.values())} failed,"
                    f" {sum(counts.skipped for counts in results.values())} skipped")


def describe_tree(run: Run) -> str:
    """The commit, and whether the files differ from it. A release names the commit of its gate."""
    def git(*words: str) -> str:
        return subprocess.run(["git", "-C", run.root, *words], capture_output=True, text=True,
                              check=False).stdout.strip()

    commit = git("rev-parse", "--verify", "--quiet", "--short=8", "HEAD")
    if not commit:
        return "files that are not in git"
    return f"commit {commit}" + (" with changes" if git("status", "--porcelain") else "")


def run_stages(run: Run, plans: Mapping[str, Plan]) -> bool:
    """Runs all stages, also after a failure. Returns whether nothing failed."""
    run.logs.mkdir(parents=True, exist_ok=True)
    run.console.say(f"stages: {', '.join(plans)}; logs in {run.logs.relative_to(run.root)}")
    began, tree = time.monotonic(), describe_tree(run)
    results: dict[str, Counts] = {}
    with futures.ThreadPoolExecutor(SIDE_BY_SIDE) as foreground, \
            futures.ThreadPoolExecutor(1) as background:
        try:
            for _, names in itertools.groupby(plans, lambda name: plans[name].runs_alone and name):
                jobs = {name: (background if plans[name].in_background else foreground).submit(
                    run_stage, run, name, plans[name]) for name in names}
                results |= {name: job.result() for name, job in jobs.items()}
        except BaseException:
            run.stopping.set()
            foreground.shutdown(wait=False, cancel_futures=True)
            background.shutdown(wait=False, cancel_futures=True)
            raise
    if describe_tree(run) != tree:
        tree = "files that have changed meanwhile"
    run.console.say(f"ran for {(time.monotonic() - began) / 60:.0f} min on {tree}")
    summarize(run, results)
    return not any(counts.failed for counts in results.values())
