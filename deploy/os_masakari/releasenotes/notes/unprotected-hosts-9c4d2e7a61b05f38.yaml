---
# SPDX-License-Identifier: Apache-2.0
features:
  - A run ends by naming the hosts that are not protected. With ``masakari_require_protection``, such a host fails the run.
  - An entry of ``masakari_segments`` can follow an ``aggregate``, a ``zone`` or ``all_hosts`` of Nova.
  - "``masakari_engine_fence_devices`` takes patterns, such as ``cmp*``, and a section ``DEFAULT``."
  - The utility hosts get the commands ``openstack ha``; see ``masakari_client_hosts``.
other:
  - The role refuses Enterprise Linux 9, whose libraries are too old for masakari-c.
