# SPDX-License-Identifier: Apache-2.0
# The quick lint checks before each commit; `make lint` and CI run all of them.
repos:
  - repo: local
    hooks:
      - id: lint
        name: lint
        entry: tools/lint/run --changed style
        language: system
        pass_filenames: false
