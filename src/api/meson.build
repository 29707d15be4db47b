# SPDX-License-Identifier: Apache-2.0
api_dependencies = [openstack_dep, store_dep, system_dep, bus_dep, cc.find_library('m')]
api = static_library('api', 'api_call.c', 'api_check_ins.c', 'api_events.c',
  'api_extensions.c', 'api_health.c', 'api_hosts.c', 'api_notifications.c', 'api_options.c',
  'api_segments.c', 'api_service.c', 'check_in_desk.c',
  'api_tls.c', 'api_versions.c', 'api_vmoves.c', 'authenticate.c',
  'authorize.c', 'authtoken_options.c', 'caller.c', 'client_view.c', 'cors.c', 'fault.c', 'field.c',
  'inventory.c', 'json_body.c', 'json_schema.c', 'list_page.c', 'microversion.c',
  'middleware_options.c', 'policy_rules.c', 'query.c', 'routes.c', 'schemas.c', 'uuid_like.c',
  'views.c', 'access_notes.c', 'host_scope.c', 'own_tokens.c', 'token_cache.c',
  include_directories: inc,
  dependencies: api_dependencies)
api_dep = declare_dependency(link_with: api, dependencies: api_dependencies)

foreach name : ['access_notes', 'host_scope',
    'caller', 'client_view', 'field', 'microversion',
    'query', 'routes', 'schemas', 'uuid_like']
  test(name, executable('test-' + name, 'test-@0@.c'.format(name), dependencies: api_dep),
    protocol: 'tap', args: ['--tap'], suite: ['unit', 'api'],
    env: test_env)
endforeach
