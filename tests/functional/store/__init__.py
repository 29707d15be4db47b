# SPDX-License-Identifier: Apache-2.0
"""The database under faults, and with several processes."""
