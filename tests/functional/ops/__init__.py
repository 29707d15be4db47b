# SPDX-License-Identifier: Apache-2.0
"""The routes below /ops/v1."""
