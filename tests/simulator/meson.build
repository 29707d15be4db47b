# SPDX-License-Identifier: Apache-2.0
# It has one thread, in which ThreadSanitizer has nothing to see.
simulator_suites = get_option('b_sanitize').contains('thread') ? ['simulator'] : ['unit', 'simulator']
# The clocks, programs and database calls of the engine are replaced by the linker, so that its code
# has no hooks for tests.
wrapped = []
foreach name : ['g_get_real_time', 'g_get_monotonic_time', 'g_uuid_string_random', 'msk_store_look',
    'msk_store_read', 'msk_store_write', 'msk_store_write_lazily', 'msk_store_claim_finish',
    'msk_store_write_event', 'msk_child_process_run', 'msk_fence_agent_run', 'g_str_hash',
    'g_cond_signal', 'g_cond_broadcast', 'msk_storage_heartbeats_read', 'msk_bmc_update_uuid', 'msk_ping_exchange']
  wrapped += '-Wl,--wrap=' + name
endforeach
simulation = static_library('simulation', 'exemptions.c', 'facts.c', 'grades.c', 'properties.c', 'query_cache.c', 'simulated_cloud.c',
  'simulated_check_ins.c', 'simulated_database.c', 'simulated_libvirt.c', 'simulated_monitor.c', 'simulated_operator.c',
  'properties_order.c', 'properties_waits.c', 'simulated_ceph.c', 'simulated_pings.c',
  'simulated_programs.c', 'simulated_spool.c', 'simulated_storage.c', 'simulated_task.c', 'simulation.c',
  '../../src/monitor/instance/event_filter.c', '../../src/monitor/instance/instance_life.c',
  '../../src/monitor/instance/run_list.c',
  # With _FORTIFY_SOURCE, _longjmp() refuses to jump to the stack of another task.
  c_args: '-U_FORTIFY_SOURCE', dependencies: engine_dep)

inbox = files('properties_claims.c', 'properties_deaths.c', 'properties_messages.c',
  'properties_steps.c', 'simulated_inbox.c')

scenario_dir = meson.current_source_dir() / 'scenarios'
scenarios = executable('test-scenarios', 'test-scenarios.c', 'properties_views.c', inbox,
  'simulated_way_back.c', 'properties_outages.c', 'properties_offers.c',
  c_args: '-DSCENARIOS="@0@"'.format(scenario_dir),
  link_with: simulation, link_args: wrapped + ['-Wl,--wrap=msk_compute_new'], dependencies: operate_dep)
# One test for each file, so that they run side by side. The list is made when the build is configured.
foreach subject : run_command('ls', scenario_dir, check: true).stdout().split()
  foreach file : run_command('ls', scenario_dir / subject, check: true).stdout().split()
    name = file.split('.')[0]
    test('scenarios-@0@-@1@'.format(subject, name), scenarios,
      args: ['--tap', '-p', '/@0@/@1@'.format(subject, name)],
      protocol: 'tap', env: test_env, suite: simulator_suites + ['scenarios'], timeout: 900)
  endforeach
  test('full-length-' + subject, scenarios, args: ['--tap', '--full-length', '-r', '/' + subject],
    protocol: 'tap', env: test_env, suite: 'full-length', timeout: 900)
endforeach

# A host that answers no pings loses no protection. The stage unit-full runs the other folders so too.
foreach subject : run_command('ls', scenario_dir, check: true).stdout().split()
  test('unwatched-' + subject, scenarios, args: ['--tap', '--no-pings', '--faults=0', '-r', '/' + subject],
    protocol: 'tap', env: test_env, timeout: 900,
    suite: subject == 'hosts' ? simulator_suites : 'full-length')
endforeach

# For the stage `asan`. A call that fails while a plan is made leads where memory is easily misused.
foreach file : ['hosts/power_off', 'instances/start_order', 'operator/making_room',
                'evacuations/nova_outages']
  test('early-faults-' + '-'.join(file.split('/')), scenarios,
    args: ['--tap', '--skip-polls', '-p', '/' + file],
    protocol: 'tap', env: test_env, suite: 'early-faults', timeout: 900)
endforeach

fault_scenarios = custom_target('fault-scenarios', output: 'fault_scenarios.txt', capture: true,
  build_by_default: true, # meson 1.7 leaves a test's dependencies out of `all`
  command: ['env', test_env,
            executable('fault_scenarios', 'fault_scenarios.c', dependencies: engine_dep)])
test('fault-scenarios', scenarios, depends: fault_scenarios,
  args: ['--tap', '--faults=0', '--file=' + fault_scenarios.full_path()],
  protocol: 'tap', env: test_env, suite: simulator_suites, timeout: 900)

nova_scripts = executable('test-nova-scripts', 'test-nova-scripts.c', '../tools/nova_script.c',
  c_args: '-DSCRIPTS="@0@"'.format(meson.project_source_root() / 'tests/contract/nova/scripts.txt'),
  link_with: simulation, link_args: wrapped, dependencies: operate_dep)
test('nova-scripts', nova_scripts, args: ['--tap'], protocol: 'tap', env: test_env,
  suite: simulator_suites, timeout: 900)

histories = executable('test-histories', 'test-histories.c', 'events.c', 'events_hosts.c',
  'events_instances.c', 'events_monitors.c', 'events_operator.c', 'events_services.c', 'events_work.c',
  'events_network.c', 'properties_settled.c', 'properties_views.c', 'simulated_cluster.c',
  'events_messages.c', 'events_pings.c', 'properties_offers.c', 'properties_outages.c',
  'properties_headlines.c', 'properties_protection.c', inbox,
  link_with: simulation, link_args: wrapped + ['-Wl,--wrap=msk_compute_new'], dependencies: operate_dep)
test('histories', histories, args: ['--histories=120'],
  protocol: 'tap', env: test_env, suite: simulator_suites, timeout: 900)
test('libvirt-histories', histories, args: ['--libvirt', '--histories=80'],
  protocol: 'tap', env: test_env, suite: simulator_suites, timeout: 900)
test('local-disk-histories', histories,
  args: ['--histories=15', '--grade=2',
         '--kinds=messages,local-disks,all-devices,no-cluster,ceph,host-dies,host-reboots,crash,call-faults'],
  protocol: 'tap', env: test_env, suite: simulator_suites, timeout: 900)
site_kinds = 'messages,no-cluster,duplicate-reports,slight-clock-skew,call-faults,'
foreach name, kinds : {'switch': 'all-devices,unconfirmed-reports,switch-restarts,crash',
                       'shifted-devices': 'shifted-devices,host-dies',
                       'freezing-guest': 'all-devices,auto-return,auto-move-back,guest-freezes-hosts',
                       'isolation': 'all-devices,corosync,ceph,cable-pulled,' +
                                    'cords-pulled,corosync-restarts,rack-cut-off,ceph-fails,' +
                                    'host-freezes,call-fails'}
  foreach prefix, backend : {'': [], 'libvirt-': ['--libvirt']}
    test(prefix + name + '-histories', histories,
      args: backend + ['--histories=15', '--grade=3', '--kinds=' + site_kinds + kinds],
      protocol: 'tap', env: test_env, suite: simulator_suites, timeout: 900)
  endforeach
endforeach
message_kinds = 'messages,all-devices,no-cluster,slight-clock-skew,'
foreach name, kinds : {'message': 'messages-followed,unmovable-instance,local-disks,host-dies,host-reboots,' +
                                  'host-stays-off,crash,fence-device-breaks,pause',
                       'planned-message': 'only-planned-work,planned-reboot,drain'}
  foreach prefix, backend : {'': [], 'libvirt-': ['--libvirt']}
    test(prefix + name + '-histories', histories,
      args: backend + [name == 'message' ? '--histories=10' : '--histories=4', '--grade=3',
                       '--kinds=' + message_kinds + kinds],
      protocol: 'tap', env: test_env, suite: simulator_suites, timeout: 900)
  endforeach
endforeach
order_kinds = 'messages,start-order,order-checked,all-devices,cluster-fences,slight-clock-skew,'
order_kinds += 'host-dies,host-reboots,host-shuts-down,power-cut,call-fails,stop,pause'
foreach prefix, backend : {'': [], 'libvirt-': ['--libvirt']}
  test(prefix + 'order-histories', histories,
    args: backend + ['--histories=10', '--kinds=' + order_kinds],
    protocol: 'tap', env: test_env, suite: simulator_suites, timeout: 900)
  foreach name, kinds : {'order': order_kinds, 'mixed-order': 'all,start-order'}
    test('more-' + prefix + name + '-histories', histories,
      args: backend + ['--histories=60', '--kinds=' + kinds],
      protocol: 'tap', env: test_env, suite: 'full-length', timeout: 900)
  endforeach
endforeach

# The views that query Nova or libvirt get the simulated ones.
promises = executable('test-promises', 'test-promises.c', 'properties_headlines.c', link_with: simulation,
  link_args: wrapped + ['-Wl,--wrap=msk_compute_new'], dependencies: operate_dep)
foreach prefix, backend : {'': [], 'libvirt-': ['--libvirt']}
  test(prefix + 'promises', promises, args: backend + ['--clouds=4'],
    protocol: 'tap', env: test_env, suite: simulator_suites, timeout: 900)
  test('more-' + prefix + 'promises', promises, args: backend + ['--seed=5', '--clouds=12'],
    protocol: 'tap', env: test_env, suite: 'full-length', timeout: 900)
endforeach
