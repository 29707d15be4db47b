# SPDX-License-Identifier: Apache-2.0
"""Clusters with Corosync and Pacemaker, fence devices and watchdogs."""
