# SPDX-License-Identifier: Apache-2.0
manage = static_library('manage', 'call.c', 'manage.c', 'manage_db.c', 'manage_findings.c',
  'manage_host.c', 'manage_inventory.c', 'manage_policy.c', 'manage_recovery.c',
  'manage_work.c',
  include_directories: inc, dependencies: checks_dep)
manage_dep = declare_dependency(link_with: manage, dependencies: checks_dep)
