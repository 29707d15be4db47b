# SPDX-License-Identifier: Apache-2.0
"""The released programs, and sites that are upgraded from them."""
