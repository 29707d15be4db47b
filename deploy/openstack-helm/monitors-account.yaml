---
# SPDX-License-Identifier: Apache-2.0
#
# Values that give the monitors an account that can only report, in place of the chart's administrator. Create the account first, and
# set conf.masakarimonitors.api.password beside your other passwords; see docs/install/kubernetes-switch.md.

conf:
  masakarimonitors:
    api:
      username: masakari-monitors
      project_name: masakari-monitors
      user_domain_name: Default
      project_domain_name: Default
