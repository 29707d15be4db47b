# SPDX-License-Identifier: Apache-2.0
# It has one thread, in which ThreadSanitizer has nothing to see.
simulator_suites = get_option('b_sanitize').contains('thread') ? ['simulator'] : ['unit', 'simulator']
# The clocks, programs and database calls of the engine are replaced by the linker, so that its code
# has no hooks for tests.
wrapped = []
foreach name : ['g_get_real_time', 'g_get_monotonic_time', 'g_uuid_string_random', 'msk_store_look',
    'msk_store_read', 'msk_store_write', 'msk_store_write_lazily', 'msk_store_claim_finish',
    'msk_store_write_event', 'msk_child_process_run', 'msk_fence_agent_run', 'g_str_hash',
    'g_cond_signal', 'g_cond_broadcast']
  wrapped += '-Wl,--wrap=' + name
endforeach
simulation = static_library('simulation', 'exemptions.c', 'facts.c', 'properties.c', 'query_cache.c', 'simulated_cloud.c',
  'simulated_database.c', 'simulated_libvirt.c', 'simulated_monitor.c', 'simulated_operator.c',
  'simulated_programs.c', 'simulated_task.c', 'simulation.c',
  # With _FORTIFY_SOURCE, _longjmp() refuses to jump to the stack of another task.
  c_args: '-U_FORTIFY_SOURCE', dependencies: engine_dep)

scenario_dir = meson.current_source_dir() / 'scenarios'
scenarios = executable('test-scenarios', 'test-scenarios.c',
  c_args: '-DSCENARIOS="@0@"'.format(scenario_dir),
  link_with: simulation, link_args: wrapped, dependencies: engine_dep)
# One test for each file, so that they run side by side. The list is made when the build is configured.
foreach subject : run_command('ls', scenario_dir, check: true).stdout().split()
  foreach file : run_command('ls', scenario_dir / subject, check: true).stdout().split()
    name = file.split('.')[0]
    test('scenarios-@0@-@1@'.format(subject, name), scenarios,
      args: ['--tap', '-p', '/@0@/@1@'.format(subject, name)],
      protocol: 'tap', env: test_env, suite: simulator_suites, timeout: 900)
  endforeach
endforeach

histories = executable('test-histories', 'test-histories.c', 'events.c', 'events_hosts.c',
  'events_instances.c', 'events_operator.c', 'events_services.c', 'events_work.c',
  'properties_settled.c', 'simulated_cluster.c', '../../src/status/history.c',
  '../../src/status/history_events.c', '../../src/status/history_records.c',
  '../../src/status/history_storage.c', '../../src/status/host_advice.c',
  link_with: simulation, link_args: wrapped, dependencies: engine_dep)
test('histories', histories, args: ['--histories=120'],
  protocol: 'tap', env: test_env, suite: simulator_suites, timeout: 900)
test('libvirt-histories', histories, args: ['--libvirt', '--histories=80'],
  protocol: 'tap', env: test_env, suite: simulator_suites, timeout: 900)

# Histories that have found a fault which no scenario shows. Kinds that were added since are left
# out, so that the seeds stay the same histories.
kinds_3 = '--kinds=all,-instance-stop,-instance-start,-instance-move'
kinds_2 = kinds_3 + ',-hooks,-storage-flaps,-save'
kinds_1 = kinds_2 + ',-give-up,-fence,-power-on'
foreach name, arguments : {
  'hang-during-a-storage-outage': ['--libvirt', '--seed=701587'],
  'boot-of-a-host-that-it-has-left': ['--seed=803623'],
  'cancelled-process-notification': ['--seed=704632'],
  'crash-in-the-second-of-an-io-error': ['--libvirt', '--seed=814197'],
  'late-target-on-a-returning-host': ['--seed=804425'],
  'move-that-ends-after-its-target': ['--seed=700827'],
  'outage-of-a-host-that-is-added-again': ['--libvirt', '--seed=810843'],
  'rebuild-in-the-second-of-a-stop': ['--seed=803595'],
  'start-by-hand-on-a-host-that-was-unreachable': ['--libvirt', '--seed=843818'],
  'receipt-of-a-removed-host': ['--libvirt', '--seed=704014'],
  'shutdown-before-a-resize-is-confirmed': ['--seed=702942'],
  'two-failures-after-an-unseen-migration': ['--libvirt', '--seed=824344'],
  'answer-just-after-a-confirmation': ['--libvirt', '--seed=860799'],
  'power-off-on-a-host-whose-clock-is-behind': ['--seed=860215'],
  'crash-after-a-stop-and-a-clock-step': ['--seed=860552'],
  'power-off-after-a-clock-step': ['--seed=903869'],
  'power-off-after-a-failed-stop-and-an-evacuation': ['--seed=901179'],
  'io-errors-just-after-a-restart': ['--seed=903590'],
  'late-hang-after-io-errors': ['--libvirt', '--seed=902048'],
  'dry-run-with-open-moves': ['--seed=904262'],
  'shutdown-after-a-clock-step': ['--libvirt', '--seed=902110'],
  'arrival-on-a-host-that-is-added-again': ['--libvirt', '--seed=902211'],
  'stop-on-the-target-of-a-held-move': ['--libvirt', '--seed=903234'],
  'target-with-the-only-definition': ['--libvirt', '--seed=901526'],
  'migration-to-a-host-that-is-removed': ['--libvirt', '--seed=860895'],
}
  test(name, histories, args: ['--histories=1', kinds_1, arguments],
    protocol: 'tap', env: test_env, suite: simulator_suites, timeout: 900)
endforeach
foreach name, arguments : {
  'group-and-a-lost-list-of-services': ['--seed=924512'],
  'maintenance-during-a-return': ['--seed=930496'],
  'crash-in-a-migration-after-an-evacuation': ['--seed=930677'],
  'stop-after-a-migration-that-libvirtd-forgets': ['--libvirt', '--seed=934506'],
  'shutdown-behind-a-python-api': ['--seed=921112'],
  'stop-elsewhere-that-libvirtd-forgets': ['--libvirt', '--seed=924108'],
  'third-host-dies-after-an-unseen-migration': ['--libvirt', '--seed=940771'],
  'dead-host-without-storage': ['--libvirt', '--seed=940462'],
  'migration-to-another-segment-that-boots': ['--libvirt', '--seed=944534'],
  'own-stop-before-an-evacuation': ['--seed=941895'],
  'target-dies-before-the-stop': ['--seed=920640'],
  'late-crash-after-a-power-off-elsewhere': ['--seed=930505'],
  'death-just-after-a-boot-of-a-degraded-host': ['--seed=961373'],
  'power-off-after-a-failed-move-and-a-boot': ['--seed=972133'],
  'shutdown-in-the-second-of-a-storage-failure': ['--libvirt', '--seed=972968'],
  'start-that-nova-compute-repeats-after-a-boot': ['--seed=982236'],
  'return-after-the-clock-was-set-back': ['--seed=990736'],
  'boot-after-a-cancelled-evacuation': ['--seed=993792'],
  'late-report-of-a-return': ['--libvirt', '--seed=950027'],
  'late-crash-during-a-storage-outage': ['--libvirt', '--seed=951556'],
  'source-and-target-of-a-drain-die': ['--libvirt', '--seed=952577'],
  'shutdown-before-the-first-reading': ['--libvirt', '--seed=953129'],
  'death-during-a-boot-behind-a-python-api': ['--libvirt', '--seed=1000617'],
  'power-off-before-a-snapshot': ['--seed=1000998'],
  'source-of-a-drain-is-renamed': ['--libvirt', '--seed=1002518'],
  'lost-evacuation-beside-its-group': ['--seed=1020530'],
  'only-definition-of-a-presumed-instance': ['--libvirt', '--seed=1023549'],
  'paused-and-given-errors': ['--seed=1021408'],
  'confirmed-before-a-storm': ['--libvirt', '--seed=1022289'],
  'queued-start-during-a-storage-outage': ['--seed=1024042'],
  'crash-before-a-resize-is-confirmed': ['--seed=1024058'],
}
  test(name, histories, args: ['--histories=1', kinds_2, arguments],
    protocol: 'tap', env: test_env, suite: simulator_suites, timeout: 900)
endforeach
foreach name, arguments : {
  'death-that-nothing-would-show': ['--seed=1046219'],
  'spooled-return-during-a-power-on': ['--seed=1060062'],
  'dead-neighbour-whose-flag-is-cleared': ['--libvirt', '--seed=1070262'],
  'save-after-an-unseen-migration': ['--libvirt', '--seed=1071299'],
  'hang-just-before-a-storage-loss': ['--libvirt', '--seed=1073270'],
}
  test(name, histories, args: ['--histories=1', kinds_3, arguments],
    protocol: 'tap', env: test_env, suite: simulator_suites, timeout: 900)
endforeach
foreach name, arguments : {
  'crash-during-a-stop-with-a-clock-that-is-ahead': ['--libvirt', '--seed=1090788'],
  'power-off-after-a-failed-migration': ['--seed=1092313'],
  'crash-on-the-way-back-from-a-resize': ['--seed=1093006'],
  'late-crash-after-io-errors': ['--seed=1112585'],
  'host-dies-in-a-snapshot-after-a-rebuild': ['--seed=1113999'],
  'quick-return-with-a-slow-clock': ['--seed=1113009'],
  'power-off-soon-after-a-crash-and-a-resize': ['--seed=1102616'],
  'start-by-hand-after-a-refused-boot': ['--seed=1101018'],
  'crash-in-a-snapshot-after-io-errors': ['--seed=1100179'],
  'boot-during-a-stop-and-a-clock-step': ['--libvirt', '--seed=1100189'],
  'shutdown-after-an-arrival-that-no-engine-saw': ['--libvirt', '--seed=1101538'],
  'return-after-a-confirmation-with-a-slow-clock': ['--seed=1120170'],
  'rebuild-of-a-crashed-server-on-a-dead-host': ['--seed=1123996'],
  'crash-during-a-stop-is-repeated': ['--libvirt', '--seed=1124252'],
  'stop-on-the-target-of-an-open-move': ['--libvirt', '--seed=1124697'],
  'stop-during-a-drain-to-a-host-that-is-fenced': ['--libvirt', '--seed=1130202'],
  'crash-reported-for-a-server-on-a-removed-host': ['--seed=1133176'],
  'source-of-a-migration-is-removed': ['--libvirt', '--seed=1131183'],
  'move-after-a-cancelled-restart': ['--libvirt', '--seed=1141140'],
  'deleted-server-reported-by-a-host-that-dies': ['--libvirt', '--seed=1152937'],
  'storage-hangs-twice-before-a-request-to-fence': ['--libvirt', '--seed=1152374'],
  'degraded-host-that-an-operator-forces-down': ['--seed=1160535'],
  'cluster-reports-a-return-after-a-storage-fencing': ['--libvirt', '--seed=1152657'],
  'storage-fails-after-a-stop-with-a-slow-clock': ['--libvirt', '--seed=1173697'],
  'start-in-a-given-up-outage-with-a-slow-clock': ['--seed=1173947'],
  'lost-evacuation-of-a-stopped-server-that-is-to-run': ['--seed=1182939'],
  'found-off-after-it-was-reported-as-back': ['--seed=1184204'],
  'resume-is-taken-over-after-its-pause': ['--seed=1192476'],
  'crash-after-a-shutdown-with-a-slow-clock': ['--seed=1205384'],
  'crash-from-a-wrong-host-before-a-resume': ['--seed=1210446'],
  'removed-host-dies-with-its-autostart-back': ['--libvirt', '--seed=1222841'],
  'rebuild-just-after-the-storage-is-back': ['--seed=1223412'],
  'stop-before-a-restart-is-taken-over': ['--libvirt', '--seed=1252391'],
  'both-hosts-of-an-unread-migration-boot': ['--libvirt', '--seed=1260185'],
  'started-after-a-boot-while-its-hang-is-recovered': ['--libvirt', '--seed=1261749'],
  'clock-steps-back-between-a-shutdown-and-its-boot': ['--seed=1272185'],
  'removed-host-is-added-under-another-name': ['--libvirt', '--seed=1273058'],
  'errors-from-before-a-boot-are-repeated-in-a-dry-run': ['--seed=1282460'],
  'outage-from-before-a-boot-is-refused': ['--seed=1291388'],
  'pause-whose-answer-is-lost': ['--seed=1311705'],
  'stopped-server-is-evacuated-to-a-host-that-dies': ['--libvirt', '--seed=1311925'],
  'target-boots-before-a-lost-evacuation-is-repeated': ['--seed=1321089'],
  'arrival-after-the-list-of-a-booted-host': ['--libvirt', '--seed=1350475'],
  'crash-between-a-pause-and-its-unpause': ['--seed=1352041'],
  'host-of-an-engine-dies-while-it-boots': ['--seed=1352668'],
  'power-off-while-the-database-is-away': ['--seed=1362750'],
  'crash-from-a-wrong-host-after-a-give-up': ['--seed=1371965'],
  'lost-evacuation-with-a-wrong-clock-keeps-its-work': ['--seed=1380271'],
  'start-after-a-crash-in-a-given-up-outage': ['--seed=1394017'],
  'crash-on-the-target-of-a-stopped-server': ['--seed=1402781'],
  'crash-in-a-migration-back-after-a-resize': ['--seed=1422523'],
  'storm-with-a-host-that-is-added-again': ['--libvirt', '--seed=1433635'],
  'stopped-server-whose-source-boots-and-dies': ['--libvirt', '--seed=1440824'],
}
  test(name, histories, args: ['--histories=1', arguments],
    protocol: 'tap', env: test_env, suite: simulator_suites, timeout: 900)
endforeach
