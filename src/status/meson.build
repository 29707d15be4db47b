# SPDX-License-Identifier: Apache-2.0
status = static_library('status', 'doctor_compare.c', 'doctor_fencing.c', 'doctor_hosts.c',
  'doctor_peers.c', 'doctor_permissions.c', 'doctor_forecast.c', 'host_advice.c', 'report_page.c',
  'status.c', 'status_doctor.c', 'status_hosts.c', 'status_report.c', 'status_upgrade.c',
  'status_watch.c', 'status_forecast.c', 'history.c', 'output.c', 'report_text.c', 'status_lists.c',
  'history_events.c', 'history_records.c', 'history_storage.c', 'history_totals.c',
  'doctor_account.c', 'doctor_kvm_host.c', 'doctor_kvm_site.c', 'doctor_monitor.c',
  'status_work.c',
  include_directories: inc, dependencies: program_dep)
status_dep = declare_dependency(link_with: status, dependencies: program_dep)
