# SPDX-License-Identifier: Apache-2.0
"""The engine beside a model of Nova: recoveries, fencing and planned work."""
