# SPDX-License-Identifier: Apache-2.0
status = static_library('status',
  'history.c', 'history_events.c', 'history_records.c', 'history_storage.c', 'history_totals.c',
  'output.c', 'report_page.c', 'report_text.c',
  'status.c', 'status_doctor.c', 'status_findings.c', 'status_monitors.c',
  'status_forecast.c', 'status_hosts.c', 'status_lists.c', 'status_report.c', 'status_upgrade.c',
  'status_watch.c', 'status_work.c',
  'open_findings.c',
  include_directories: inc, dependencies: operate_dep)
status_dep = declare_dependency(link_with: status, dependencies: operate_dep)
