# SPDX-License-Identifier: Apache-2.0
"""A cloud whose compute hosts run nova-compute, libvirtd, QEMU and Pacemaker."""
