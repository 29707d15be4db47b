# SPDX-License-Identifier: Apache-2.0
cluster_dependencies = [fence_dep, libxml, dependency('libcmap'), dependency('libcpg'),
  dependency('libquorum'), dependency('libcorosync_common'),
  dependency('pacemaker-cib', version: '>=2.0.5', include_type: 'system'),
  dependency('pacemaker-fencing', include_type: 'system')]
cluster = static_library('cluster', 'cib_devices.c', 'cluster_state.c', 'corosync.c',
  'corosync_links.c', 'crm_mon.c', 'departures.c', 'pacemaker_command.c', 'pacemaker_fence.c',
  'pacemaker_watch.c', 'watchdog_setup.c',
  include_directories: inc, dependencies: cluster_dependencies)
cluster_dep = declare_dependency(link_with: cluster, dependencies: cluster_dependencies)

foreach name : ['cib_devices', 'cluster_state', 'crm_mon', 'departures']
  test(name, executable('test-' + name, 'test-@0@.c'.format(name), dependencies: cluster_dep),
    protocol: 'tap', args: ['--tap'], env: test_env, suite: ['unit', 'cluster'])
endforeach
