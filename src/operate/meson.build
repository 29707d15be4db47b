# SPDX-License-Identifier: Apache-2.0
operate_views = files(
  'views/work.c',
)

operate_commands = files(
  'commands/delegation.c',
  'commands/finding_commands.c',
  'commands/host_commands.c',
  'commands/inventory_commands.c',
  'commands/operation.c',
  'commands/recovery_commands.c',
  'commands/runner.c',
  'commands/work_commands.c',
)

operate = static_library('operate', operate_views, operate_commands,
  include_directories: inc, dependencies: checks_dep)
operate_dep = declare_dependency(link_with: operate, dependencies: checks_dep)
