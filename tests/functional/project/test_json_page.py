# SPDX-License-Identifier: Apache-2.0
"""docs/reference/json.md is current, and has all of the OpenAPI description's routes and keys."""
import json
import re
import subprocess

import pytest

from kit.host import ROOT

pytestmark = pytest.mark.plain_build

PAGE = (ROOT / "docs/reference/json.md").read_text(encoding="utf-8")


def test_the_page_is_up_to_date():
    made = subprocess.run([ROOT / "tools/gen-api-docs"], capture_output=True, text=True,
                          check=True, timeout=60)
    assert made.stdout == PAGE, "run make docs and commit it"


def test_the_page_has_each_route_and_key():
    paths, keys = set(), set()

    def collect(one):
        paths.update(one.get("paths", {}))
        keys.update(one.get("properties", {}))
        return one

    for part in (ROOT / "src/rest/openapi").glob("*.json"):
        json.loads(part.read_text(encoding="utf-8"), object_hook=collect)
    assert paths == set(re.findall(r"(?m)^### [A-Z]+ (/.*)$", PAGE))
    assert keys == set(re.findall(r"(?m)^\| `(?:\S+\.)?(\w+)` \|", PAGE))
