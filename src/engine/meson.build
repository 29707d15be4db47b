# SPDX-License-Identifier: Apache-2.0
engine_dependencies = [compute_dep, store_dep, cluster_dep, bus_dep]
engine = static_library('engine',
  'core/engine.c', 'core/engine_events.c', 'core/engine_flows.c', 'core/engine_lock.c',
  'core/engine_metrics.c', 'core/engine_service.c', 'core/engine_settings.c', 'core/hooks.c',
  'core/outage_log.c', 'core/recovery.c', 'core/recovery_flow.c', 'core/rpc_server.c',
  'core/triage.c',
  'host/evacuation_plan.c', 'host/host_recovery.c', 'host/host_return.c', 'host/process_recovery.c',
  'host/safety_gates.c',
  'instance/attempt.c', 'instance/instance_history.c', 'instance/instance_recovery.c',
  'instance/restart_decision.c', 'instance/saved_state.c',
  'libvirt/libvirt_host_recovery.c', 'libvirt/libvirt_hosts.c', 'libvirt/libvirt_instance.c',
  'nova/evacuation.c', 'nova/heartbeats.c', 'nova/instance_actions.c',
  'nova/nova_host_recovery.c', 'nova/nova_instance.c', 'nova/server_poller.c',
  include_directories: inc, dependencies: engine_dependencies)
engine_dep = declare_dependency(link_with: engine, dependencies: engine_dependencies)

foreach name : ['core/engine_events', 'core/engine_lock', 'core/engine_metrics',
    'core/engine_settings', 'core/recovery_flow', 'core/triage', 'host/host_return',
    'host/safety_gates', 'instance/restart_decision', 'instance/saved_state', 'nova/evacuation',
    'nova/heartbeats', 'nova/instance_actions']
  place = name.split('/')
  test(place[1], executable('test-' + place[1], place[0] / 'test-@0@.c'.format(place[1]),
      dependencies: engine_dep),
    protocol: 'tap', args: ['--tap'], env: test_env, suite: ['unit', 'engine'], timeout: 180)
endforeach
