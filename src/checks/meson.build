# SPDX-License-Identifier: Apache-2.0
checks = static_library('checks', 'check_account.c', 'check_compare.c', 'check_fencing.c',
  'check_forecast.c', 'check_hosts.c', 'check_kvm_host.c', 'check_kvm_site.c',
  'check_monitor_setup.c', 'check_peers.c', 'check_permissions.c', 'host_advice.c',
  include_directories: inc, dependencies: program_dep)
checks_dep = declare_dependency(link_with: checks, dependencies: program_dep)
