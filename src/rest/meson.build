# SPDX-License-Identifier: Apache-2.0
rest_sources = files(
  'command_routes.c',
  'console.c',
  'console_sign_in.c',
  'fault.c',
  'openapi.c',
  'rest.c',
  'snapshot.c',
  'view_cache.c',
  'view_route.c',
  'view_routes.c',
)

openapi_parts = files(
  'openapi/base.json',
  'openapi/commands.json',
  'openapi/console.json',
  'openapi/views.json',
)
openapi_text = custom_target('openapi', input: openapi_parts, output: 'openapi_text.c',
  command: [find_program('../../tools/embed-openapi.py'), '@OUTPUT@', '@INPUT@'])

rest = static_library('rest', rest_sources, console_files, openapi_text,
  include_directories: inc, dependencies: operate_dep)
rest_dep = declare_dependency(link_with: rest, dependencies: operate_dep)

test('view_cache', executable('test-view_cache', 'test-view_cache.c', dependencies: rest_dep),
  protocol: 'tap', args: ['--tap'], env: test_env, suite: ['unit', 'rest'])
