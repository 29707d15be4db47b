# SPDX-License-Identifier: Apache-2.0
"""The engine on plain KVM hosts, with real libvirtd and QEMU."""
