# SPDX-License-Identifier: Apache-2.0
manage = static_library('manage', 'call.c', 'manage.c', 'manage_db.c',
  'manage_operation.c', 'manage_policy.c', 'manage_token.c',
  include_directories: inc, dependencies: operate_dep)
manage_dep = declare_dependency(link_with: manage, dependencies: operate_dep)
