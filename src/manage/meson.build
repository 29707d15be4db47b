# SPDX-License-Identifier: Apache-2.0
manage = static_library('manage', 'manage.c', 'manage_policy.c',
  include_directories: inc, dependencies: program_dep)
manage_dep = declare_dependency(link_with: manage, dependencies: program_dep)
