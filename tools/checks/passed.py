# SPDX-License-Identifier: Apache-2.0
"""Remembers which stages have passed on a commit, so that a long run fits into several sittings."""
import dataclasses
import json
import pathlib
import subprocess


@dataclasses.dataclass(frozen=True)
class Pass:
    """A stage in which nothing failed and nothing was skipped."""
    count: int
    seconds: float


def clean_commit(root: pathlib.Path) -> str | None:
    """The commit that is checked out, or None if the tree differs from it or is not in git."""
    def git(*words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["git", "-C", root, *words], capture_output=True, text=True,
                              check=False)

    head, changes = git("rev-parse", "HEAD"), git("status", "--porcelain")
    return head.stdout.strip() if head.returncode == 0 and not changes.stdout else None


class Passes:
    """The passes on the commit that was checked out when the run began: a file for each stage."""

    def __init__(self, root: pathlib.Path) -> None:
        self._root = root
        self.commit = clean_commit(root)

    def _path(self, stage: str) -> pathlib.Path:
        return self._root / "build" / "passed" / str(self.commit) / f"{stage}.json"

    def find(self, stage: str) -> Pass | None:
        """None if the stage has still to run. A file that was cut short counts as none."""
        try:
            return Pass(**json.loads(self._path(stage).read_bytes())) if self.commit else None
        except (OSError, ValueError, TypeError):
            return None

    def forget(self, stage: str) -> None:
        """For a stage that runs again, whose new result replaces the old one."""
        self._path(stage).unlink(missing_ok=True)

    def add(self, stage: str, result: Pass) -> None:
        """Does nothing if the tree has changed during the run."""
        if self.commit is not None and clean_commit(self._root) == self.commit:
            self._path(stage).parent.mkdir(parents=True, exist_ok=True)
            self._path(stage).write_text(json.dumps(dataclasses.asdict(result)), encoding="ascii")
