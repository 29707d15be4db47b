# SPDX-License-Identifier: Apache-2.0
engine_dependencies = [compute_dep, store_dep, libvirt_dep, cluster_dep, bus_dep]
engine = static_library('engine',
  'core/backends.c', 'core/dispatch.c', 'core/engine.c', 'core/engine_flows.c',
  'core/engine_lock.c', 'core/engine_metrics.c', 'core/engine_service.c', 'core/engine_settings.c',
  'core/hooks.c', 'core/intake.c', 'core/jobs.c', 'core/outage_log.c', 'core/permit.c',
  'core/records.c', 'core/recovery.c', 'core/recovery_flow.c', 'core/rpc_server.c',
  'core/triage.c', 'core/versioned_events.c', 'core/wishes.c', 'host/gatekeeper.c', 'host/gates.c',
  'host/blocklist_watch.c', 'host/storage_step.c', 'host/storage_watch.c',
  'host/host_fencing.c', 'host/host_recovery.c', 'host/host_table.c', 'host/host_watch.c',
  'host/life_check.c', 'host/liveness.c', 'host/next_step.c', 'host/operator_commands.c',
  'nova/process_recovery.c', 'instance/attempt.c', 'instance/instance_recovery.c',
  'instance/instance_resume.c', 'instance/instance_watch.c', 'instance/instance_work.c',
  'instance/next_step.c', 'instance/restart_decision.c', 'libvirt/autostart.c',
  'libvirt/guest_search.c', 'libvirt/guest_wish.c', 'libvirt/host_boot.c',
  'libvirt/host_reading.c', 'libvirt/inventory.c', 'libvirt/libvirt_host.c',
  'libvirt/libvirt_instance.c', 'libvirt/libvirt_move.c', 'libvirt/libvirt_survey.c',
  'libvirt/probes.c', 'libvirt/relocation.c', 'move/evacuation.c', 'move/move_round.c',
  'move/move_turn.c', 'move/pace.c', 'move/recovery_method.c', 'nova/compute_service.c',
  'nova/evacuation_step.c', 'nova/heartbeats.c', 'nova/instance_actions.c', 'nova/late_target.c',
  'nova/lost_evacuation.c', 'nova/nova_host.c', 'nova/nova_instance.c', 'nova/nova_move.c',
  'nova/nova_survey.c', 'nova/refusals.c', 'nova/server_poller.c', 'plan/forecast.c',
  'plan/instance_rules.c',
  'plan/planner.c', 'plan/reasons.c', 'plan/room_watch.c', 'plan/shared_plan.c', 'plan/survey.c',
  'libvirt/libvirt_work.c', 'nova/nova_work.c', 'planned/next_step.c', 'planned/work_change.c',
  'planned/work_commands.c', 'planned/work_plan.c', 'planned/work_run.c', 'planned/work_step.c',
  include_directories: inc, dependencies: engine_dependencies)
engine_dep = declare_dependency(link_with: engine, dependencies: engine_dependencies)

foreach name : [
    'core/engine_lock', 'core/engine_metrics', 'core/engine_settings', 'core/recovery_flow',
    'core/triage', 'core/versioned_events', 'core/wishes', 'host/gates', 'host/liveness',
    'host/next_step', 'instance/next_step',
    'instance/restart_decision', 'libvirt/guest_wish', 'libvirt/host_boot',
    'move/pace', 'nova/evacuation_step', 'nova/heartbeats', 'nova/instance_actions',
    'nova/refusals',
    'plan/instance_rules', 'plan/planner']
  place = name.split('/')
  title = name == 'instance/next_step' ? name.underscorify() : place[1]
  test(title, executable('test-' + title, place[0] / 'test-@0@.c'.format(place[1]),
      dependencies: engine_dep),
    protocol: 'tap', args: ['--tap'], env: test_env, suite: ['unit', 'engine'], timeout: 180)
endforeach
