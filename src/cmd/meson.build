# SPDX-License-Identifier: Apache-2.0
programs = []
foreach name, main : {
  'masakari-api': 'api.c',
  'masakari-engine': 'engine_main.c',
  'masakari-hostmonitor': 'hostmonitor.c',
  'masakari-instancemonitor': 'instancemonitor.c',
  'masakari-introspectiveinstancemonitor': 'introspectiveinstancemonitor.c',
  'masakari-manage': 'masakari_manage.c',
  'masakari-processmonitor': 'processmonitor.c',
  'masakari-processmonitor-root': 'processmonitor_root.c',
  'masakari-status': 'masakari_status.c',
}
  programs += executable(name, main, dependencies: [manage_dep, rest_dep, status_dep], install: true,
    install_dir: get_option('bindir'))
endforeach

# Among the other fence agents, where the engine and Pacemaker look for it.
blocklist_agent = executable('fence_ceph_blocklist', 'fence_ceph_blocklist.c',
  dependencies: fence_dep, install: true, install_dir: get_option('sbindir'))
