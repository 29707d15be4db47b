# SPDX-License-Identifier: Apache-2.0
"""The OpenStack services beyond Keystone and Nova, and the helpers of kit.nova."""
