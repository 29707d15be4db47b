---
# SPDX-License-Identifier: Apache-2.0
features:
  - With ``masakari_cluster_mode`` set to ``engine``, the engines find dead hosts by their ``masakari_fence_device``. That needs no
    Corosync, Pacemaker or host monitor, and has no limit of 16 hosts.
  - "``masakari_alerts_program`` sends alerts by mail, to a webhook, or through a program of your own."
  - "``masakari_metrics_enabled`` makes all services serve metrics for Prometheus."
  - The role queries each fence device, and names those that do not answer.
  - "With ``masakari_history_retention``, the engines delete finished notifications after that many days."
fixes:
  - The role installs ``ipmitool`` and the SNMP tools where a fence agent needs them. On Debian 12, ``fence_ipmilan`` failed without it.
