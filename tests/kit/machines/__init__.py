# SPDX-License-Identifier: Apache-2.0
"""Debian images, and what is built or booted in them."""
