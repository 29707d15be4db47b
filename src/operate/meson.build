# SPDX-License-Identifier: Apache-2.0
operate_views = files(
  'views/work.c',
)

operate_commands = files(
)

operate = static_library('operate', operate_views, operate_commands,
  include_directories: inc, dependencies: checks_dep)
operate_dep = declare_dependency(link_with: operate, dependencies: checks_dep)
