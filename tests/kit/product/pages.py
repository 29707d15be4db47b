# SPDX-License-Identifier: Apache-2.0
"""The shell commands of the manual's pages, for tests that run them as they stand."""
import re

from kit.host import ROOT


def shell_blocks(page: str, heading: str) -> list[str]:
    """The ```sh blocks in the section of a page under docs/ whose heading begins with `heading`."""
    return code_blocks(page, heading, "sh")


def code_blocks(page: str, heading: str, language: str) -> list[str]:
    """The same for any language."""
    text = (ROOT / "docs" / page).read_text(encoding="utf-8")
    section = text.partition(f"\n## {heading}")[2].partition("\n## ")[0]
    blocks = re.findall(rf"(?ms)^```{language}\n(.*?)^```$", section)
    assert blocks, f"{page} has no {language} block under '{heading}'"
    return blocks
