#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""TypeScript, with its strict rules, and ESLint find nothing in the JavaScript of console/."""

import argparse
import os
import subprocess
from collections.abc import Iterator

import common

COMMANDS = [['tsc', '--pretty', 'false', '--project', 'console'],
            ['eslint', '--format', 'unix', 'console']]


def check(args: argparse.Namespace) -> Iterator[str]:
    if not common.changed(args, common.files(args.root, r'^console/')):
        return
    # Debian's Node.js looks there by itself; one from elsewhere does not.
    os.environ['NODE_PATH'] = '/usr/share/nodejs'
    for command in COMMANDS:
        common.tool(command[0])
        done = subprocess.run(command, cwd=args.root, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if done.returncode != 0:
            yield from (done.stdout.replace(f'{args.root}/', '').splitlines()
                        or [f'{command[0]} ended with status {done.returncode}'])


common.run(check, __doc__)
