# SPDX-License-Identifier: Apache-2.0
rest_sources = files(
  'command_routes.c',
  'console.c',
  'console_sign_in.c',
  'fault.c',
  'rest.c',
  'view_routes.c',
)

rest = static_library('rest', rest_sources, console_files, include_directories: inc, dependencies: operate_dep)
rest_dep = declare_dependency(link_with: rest, dependencies: operate_dep)
