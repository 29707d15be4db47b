---
# SPDX-License-Identifier: Apache-2.0
features:
  - The host variable ``masakari_cluster_second_address`` gives Corosync a second link, so that a member which loses one network is not
    fenced. A running cluster takes the link without a restart.
