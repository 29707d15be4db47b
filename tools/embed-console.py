#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Write the console's files, and the modules of Preact, into a C file."""

import argparse
import hashlib
import pathlib
import posixpath
import re
import sys

TYPES = {".css": "text/css; charset=utf-8", ".html": "text/html; charset=utf-8",
         ".js": "text/javascript; charset=utf-8", ".svg": "image/svg+xml",
         ".txt": "text/plain; charset=utf-8"}
IMPORT = re.compile(r"""^(import\b[^;]*?from\s*)["'](\.[^"']*?)(?:\.js)?["']""", re.MULTILINE)
NOTICE = "/* Preact, Copyright Jason Miller, under the MIT license; see LICENSE.txt. */\n"


def preact_sources(folder: pathlib.Path) -> dict[str, pathlib.Path]:
    """Its modules and its license, by the names under which they are served."""
    sources = {f"preact/{path.relative_to(folder / 'src')}": path
               for path in sorted(folder.glob("src/**/*.js"))}
    for path in (folder / "LICENSE", folder / "../../doc/node-preact/copyright"):
        if path.is_file():
            sources.setdefault("preact/LICENSE.txt", path.resolve())
    return sources


def check_imports(files: dict[str, str]) -> None:
    """A browser would show an empty page."""
    for name, text in files.items():
        for _, imported in IMPORT.findall(text) if name.endswith(".js") else []:
            wanted = posixpath.normpath(posixpath.join(posixpath.dirname(name), imported)) + ".js"
            if wanted not in files:
                sys.exit(f"{name} imports {wanted}, which console/meson.build does not list")


def read(sources: dict[str, pathlib.Path]) -> dict[str, str]:
    """The files as a browser gets them."""
    files = {name: path.read_text(encoding="utf-8") for name, path in sources.items()}
    modules = [name for name in files if name.endswith(".js")]
    for name in modules:  # Preact's imports are written for a bundler, without ".js"
        files[name] = IMPORT.sub(r'\1"\2.js"', files[name])
    if files:
        files["preact/preact.js"] = NOTICE + files["preact/preact.js"]
        # Otherwise each level of imports would cost a round trip.
        files["index.html"] = files["index.html"].replace("<!-- modules -->", "\n".join(
            f'<link rel="modulepreload" href="{name}">' for name in modules))
    return files


def c_source(files: dict[str, str]) -> str:
    """The table of rest/console.h."""
    arrays, rows = [], []
    for number, (name, text) in enumerate(files.items()):
        data = text.encode()
        lines = (",".join(map(str, data[at:at + 24])) for at in range(0, len(data), 24))
        arrays.append(f"static const unsigned char file_{number}[] = {{\n" + ",\n".join(lines)
                      + "};\n")
        rows.append(f'    {{"/{name}", "{TYPES[posixpath.splitext(name)[1]]}",'
                    f' "\\"{hashlib.sha256(data).hexdigest()[:24]}\\"",'
                    f" file_{number}, sizeof file_{number}}},\n")
    return ('/* SPDX-License-Identifier: Apache-2.0 */\n#include "rest/console.h"\n\n'
            + "".join(arrays) + "\nconst MskConsoleFile msk_console_files[] = {\n" + "".join(rows)
            + "    {0},\n};\n")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    for option in ("--root", "--output", "--depfile"):
        parser.add_argument(option, type=pathlib.Path, required=True)
    parser.add_argument("--preact", type=pathlib.Path)
    parser.add_argument("inputs", type=pathlib.Path, nargs="*")
    args = parser.parse_args()
    sources = {str(path.resolve().relative_to(args.root.resolve())): path for path in args.inputs}
    library = preact_sources(args.preact) if args.preact else {}
    files = read({**sources, **library})
    check_imports(files)
    args.output.write_text(c_source(files), encoding="utf-8")
    args.depfile.write_text(f"{args.output}: " + " ".join(
        str(path).replace(" ", "\\ ") for path in library.values()) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main()
