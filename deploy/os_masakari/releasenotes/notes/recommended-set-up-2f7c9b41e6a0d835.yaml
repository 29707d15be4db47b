---
# SPDX-License-Identifier: Apache-2.0
features:
  - With ``masakari_defaults`` set to ``"0.7"``, the role deploys the recommended set-up. It needs no cluster, takes the storages and the
    uplinks from the variables of Nova, Cinder and Neutron, and keeps the console internal. A run fails if a host cannot be fenced, or if
    nobody would be told of a failure. A cluster that this role has configured stays. Without the variable nothing changes.
  - With ``masakari_ceph_fencing_key``, the engines read the storage heartbeats of the compute hosts, and can put a host on Ceph's blocklist.
