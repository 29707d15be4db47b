# SPDX-License-Identifier: Apache-2.0
"""What all programs share: start, signals, metrics, the message bus and systemd units."""
