# SPDX-License-Identifier: Apache-2.0
"""The commands `openstack ha ...`, one for each route below /ops/v1 of masakari-api."""
