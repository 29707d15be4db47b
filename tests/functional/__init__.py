# SPDX-License-Identifier: Apache-2.0
"""The real programs, on loopback or in throw-away hosts. README.md has the folders."""
