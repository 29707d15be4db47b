# SPDX-License-Identifier: Apache-2.0
"""Guests, and plain KVM hosts without a cloud."""
