# SPDX-License-Identifier: Apache-2.0
"""Helpers that use masakari-c as operators and monitors do, and read its answers."""
