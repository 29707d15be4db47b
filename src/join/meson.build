# SPDX-License-Identifier: Apache-2.0
join = static_library('join', 'joiner.c', 'roster.c', 'roster_reader.c',
  include_directories: inc, dependencies: program_dep)
join_dep = declare_dependency(link_with: join, dependencies: program_dep)

test('roster', executable('test-roster', 'test-roster.c', dependencies: join_dep),
  protocol: 'tap', args: ['--tap'], env: test_env, suite: ['unit', 'join'])
