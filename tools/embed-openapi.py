#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Merge the parts of the OpenAPI description into a C file: embed-openapi.py OUTPUT PART.json..."""

import json
import pathlib
import sys
from typing import Any


def merge(into: dict[str, Any], part: dict[str, Any], where: str, depth: int = 0) -> None:
    """Two parts may add to one path, but not to one operation or one schema."""
    for key, value in part.items():
        if key not in into:
            into[key] = value
        elif depth < 2 and isinstance(value, dict):
            merge(into[key], value, f"{where} {key}", depth + 1)
        elif into[key] != value:
            sys.exit(f"{where} {key}: another part has that too")


def main() -> None:
    output, *parts = sys.argv[1:]
    whole: dict[str, Any] = {}
    for path in parts:
        part = json.loads(pathlib.Path(path).read_text(encoding="utf-8"))
        part.pop("$comment", None)
        merge(whole, part, f"{path}:")
    text = json.dumps(whole, separators=(",", ":")).encode("ascii") + b"\0"
    rows = (",".join(map(str, text[at:at + 24])) for at in range(0, len(text), 24))
    pathlib.Path(output).write_text(
        "/* SPDX-License-Identifier: Apache-2.0 */\nextern const char msk_openapi_text[];\n"
        "const char msk_openapi_text[] = {\n" + ",\n".join(rows) + "};\n", encoding="ascii")


if __name__ == "__main__":
    main()
