# SPDX-License-Identifier: Apache-2.0
"""The parts of tools/run-checks.py; docs/develop/TESTING.md describes them."""
