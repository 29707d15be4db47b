# SPDX-License-Identifier: Apache-2.0
sqlite = dependency('sqlite3', version: '>=3.40')
mariadb = dependency('libmariadb', version: '>=3.3')

migrations = []
common_steps = ['0001-8f848eb45d03', '0002-8bdf5929c5a6', '0003-13adff5efb9a', '0004-taskflow',
                '0005-claims', '0006-moves']
foreach kind, own_steps : {
  'sqlite': ['0007-guests', '0008-indexes', '0009-states', '0010-converted', '0011-down-instances'],
  'mariadb': ['0007-writers', '0008-guests', '0009-indexes', '0010-states', '0011-converted',
              '0012-down-instances'],
}
  steps = []
  foreach step : common_steps + own_steps
    steps += files('migrations/@0@/@1@.sql'.format(kind, step))
  endforeach
  migrations += custom_target(kind + '-migrations', input: steps, output: kind + '_migrations.c',
    command: [find_program('../../tools/embed-sql.py'), kind, '@OUTPUT@', '@INPUT@'])
endforeach

mariadb_driver = static_library('mariadb-driver', 'mariadb.c', 'mariadb_statement.c',
  include_directories: inc, c_args: '-DMSK_WITH_MARIADB', dependencies: [config_dep, mariadb])

store_modules = ['claim_rows', 'claim_take', 'connection_pool', 'connection_string', 'database_url',
  'db', 'down_instances',
  'engine_rows', 'event', 'event_rows', 'general_ci', 'group_commit', 'guest_rows', 'host',
  'host_rows', 'host_states', 'host_status', 'lease_watch', 'list_query', 'migrate', 'moves',
  'notification', 'notification_create', 'notification_end', 'notification_rows',
  'notification_status', 'pauses', 'progress', 'progress_rows', 'purge', 'queue_rows',
  'reserved_hosts', 'rows', 'segment', 'segment_rows', 'sqlite', 'store', 'store_options',
  'server_nodes', 'upgrade', 'vmove', 'vmove_rows']
store_sources = []
foreach name : store_modules
  store_sources += files(name + '.c')
endforeach
store = static_library('store', store_sources, migrations, include_directories: inc,
  dependencies: [config_dep, sqlite, mariadb])
store_dep = declare_dependency(link_with: [store, mariadb_driver],
  dependencies: [config_dep, sqlite])

store_tests = ['claim_rows', 'database_url', 'db', 'down_instances', 'engine_rows', 'event',
  'general_ci',
  'group_commit', 'growth', 'guest_rows', 'host', 'host_rows', 'host_states', 'lease_watch',
  'list_query', 'migrate', 'notification', 'notification_rows', 'pauses', 'progress',
  'progress_rows', 'purge', 'queue_rows', 'reserved_hosts', 'segment', 'segment_rows', 'sqlite',
  'store', 'store_lost_answer', 'store_options', 'store_torture', 'upgrade', 'vmove', 'vmove_rows']

foreach name : store_tests
  test(name, executable('test-' + name, 'test-@0@.c'.format(name), dependencies: store_dep),
    protocol: 'tap', args: ['--tap'], env: test_env, suite: ['unit', 'store'])
endforeach
