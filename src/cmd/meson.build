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
  programs += executable(name, main, dependencies: [manage_dep, status_dep], install: true,
    install_dir: get_option('bindir'))
endforeach
