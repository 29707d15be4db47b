# SPDX-License-Identifier: Apache-2.0
"""The Makefile, the test runner, the test kit, the demo and the manual."""
