# SPDX-License-Identifier: Apache-2.0
"""Runs stages side by side, in the given order, and adds up their results."""
import concurrent.futures as futures
import dataclasses
from collections.abc import Callable, Mapping

from checks.results import Counts
from checks.stage import Run, Stage, StageError

# Stages wait much of their time, so two of them share the processors well. With three, the many
# daemons of the others leave a stage's own commands so little time that cases reach their limit.
SIDE_BY_SIDE = 2


@dataclasses.dataclass(frozen=True)
class Plan:
    """What a stage does, and how long it may take. A stage in the background runs beside the
    others from the start; it has to lower its own priority."""
    function: Callable[[Stage], None]
    limit_s: float
    in_background: bool = False


def run_stage(run: Run, name: str, plan: Plan) -> Counts:
    """Runs one stage and prints its result. Whatever goes wrong is a failure with a name."""
    stage = Stage(run, name, plan.limit_s)
    counts = stage.counts
    run.console.add_running(name, stage.describe)
    try:
        plan.function(stage)
        if counts.total == 0:
            raise StageError("it has no tests")
    except (StageError, OSError, ValueError) as error:
        counts.fail(f"the stage could not run: {error}",
                    stage.log_path.read_text(encoding="utf-8", errors="replace"))
    finally:
        run.console.remove_running(name)
    run.console.say(f"{name:<16}{counts.passed:5} passed {counts.failed:4} failed"
                    f" {counts.skipped:4} skipped  ({stage.elapsed_s():.0f} s)",
                    *(f"    skipped: {reason}" for reason in sorted(counts.skip_reasons)))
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


def run_stages(run: Run, plans: Mapping[str, Plan]) -> bool:
    """Runs all stages, also after a failure. Returns whether nothing failed."""
    run.logs.mkdir(parents=True, exist_ok=True)
    run.console.say(f"stages: {', '.join(plans)}; {SIDE_BY_SIDE} at a time, logs in"
                    f" {run.logs.relative_to(run.root)}")
    with futures.ThreadPoolExecutor(SIDE_BY_SIDE) as foreground, \
            futures.ThreadPoolExecutor(1) as background:
        try:
            jobs = {name: (background if plan.in_background else foreground).submit(
                run_stage, run, name, plan) for name, plan in plans.items()}
            results = {name: job.result() for name, job in jobs.items()}
        except BaseException:
            run.stopping.set()
            foreground.shutdown(wait=False, cancel_futures=True)
            background.shutdown(wait=False, cancel_futures=True)
            raise
    summarize(run, results)
    return not any(counts.failed for counts in results.values())
