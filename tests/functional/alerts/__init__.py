# SPDX-License-Identifier: Apache-2.0
"""The alert program and its examples, the rules for Prometheus, and the dashboard."""
