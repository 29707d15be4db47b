# SPDX-License-Identifier: Apache-2.0
"""Ceph, and sites whose storage can be taken away."""
