#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The manual builds into a site without a warning of Sphinx, and its own warnings are boxes."""

import argparse
import pathlib
import subprocess
from collections.abc import Iterator

import common

BUILDER = pathlib.Path(__file__).resolve().parents[1] / 'docs-site'


def check(args: argparse.Namespace) -> Iterator[str]:
    if not common.changed(args, common.files(args.root, r'\.md$|^docs/|^tools/docs-site$')):
        return
    done = subprocess.run([BUILDER, '--root', args.root, '--build', args.build], text=True,
                          check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if done.returncode != 0:
        yield from done.stdout.splitlines() or [f'{BUILDER} ended with status {done.returncode}']
    for page in sorted(pathlib.Path(args.build, 'site').glob('**/*.html')):
        if '<strong>Warning:</strong>' in page.read_text(encoding='utf-8'):
            yield f'{page}: a warning is not a box; begin a paragraph with it'


common.run(check, __doc__)
