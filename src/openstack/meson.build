# SPDX-License-Identifier: Apache-2.0
openstack = static_library('openstack', 'access_rules.c', 'cinder.c', 'credentials.c',
  'keystone_auth.c', 'keystone_projects.c', 'keystone_session.c', 'login_pauses.c',
  'keystone_token.c', 'nova_aggregates.c', 'nova_compute.c', 'nova_groups.c', 'nova_json.c',
  'nova_link.c', 'nova_migrations.c', 'nova_placement.c', 'nova_requests.c',
  'nova_server_changes.c', 'nova_servers.c', 'nova_services.c', 'token_validator.c',
  include_directories: inc, dependencies: [compute_dep, net_dep])
openstack_dep = declare_dependency(link_with: openstack, dependencies: [compute_dep, net_dep])

foreach name : ['access_rules', 'credentials', 'keystone_auth', 'keystone_session', 'keystone_token',
    'login_pauses', 'nova_json', 'token_validator']
  test(name, executable('test-' + name, 'test-@0@.c'.format(name), dependencies: openstack_dep),
    protocol: 'tap', args: ['--tap'], env: test_env, suite: ['unit', 'openstack'])
endforeach
