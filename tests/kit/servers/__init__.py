# SPDX-License-Identifier: Apache-2.0
"""Servers that tests start on loopback, and the means to secure or to disturb a connection."""
