# SPDX-License-Identifier: Apache-2.0
"""masakari-manage and masakari-status."""
