# SPDX-License-Identifier: Apache-2.0
# docs/operate/alerts.md sets these rules up. They hold for scrape and evaluation intervals of up to
# a minute: a range has at least five samples then, and a wait outlasts a single one.
# All engines export the same figures of hosts and findings, which max() makes one alert.
groups:
  - name: masakari
    rules:
      # ---- what the engines' checks find
      - alert: MasakariFinding
        # One alert for each finding, such as monitor_dead, no_api or host_down. The engines store a
        # finding only once it has lasted. Those that are left out have an alert of their own below,
        # which their acknowledgement ends too.
        expr: >-
          max by (name, level, host, segment, object) (
            masakari_finding{acknowledged="false",
              name!~"device_unreachable|storage_lost|host_blocklisted|storage_failed",
              name!~"instances_unprotected|recovery_held"}
            or (masakari_finding{acknowledged="false", name="recovery_held"}
                unless on (host) masakari_host_condition{condition=~"held|recovery_failed"}))
        labels:
          severity: '{{ if eq $labels.level "warning" }}warning{{ else }}critical{{ end }}'
        annotations:
          summary: >-
            {{ $labels.name }}{{ if $labels.host }} on host {{ $labels.host }}{{ else if
            $labels.segment }} in segment {{ $labels.segment }}{{ end }}{{ with $labels.object }}
            ({{ . }}){{ end }}
          description: >-
            masakari-status findings shows the cause and the remedy. If this is known, run
            masakari-manage finding acknowledge.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/reference/findings.md#{{ $labels.name }}
      - alert: MasakariFenceDeviceFails
        # The second part is for devices that only a host monitor checks.
        expr: >-
          max by (host, segment, object) (
            masakari_finding{acknowledged="false", name="device_unreachable"})
          or (max(masakari_fence_devices{result="failed"}) > 0
              unless on () masakari_finding{name="device_unreachable"})
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            A fence device{{ with $labels.host }} of host {{ . }}{{ end }} has failed its check
          description: >-
            That host may not be evacuated after a failure. masakari-status findings, or else the
            log of the engine or the host monitor, names the device.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/reference/findings.md#device_unreachable

      # ---- hosts and instances that are down
      - alert: MasakariRecoveryHeld
        expr: >-
          max by (host, segment, gate) (label_replace(
            masakari_host_condition{condition="held"}, "gate", "$1", "detail", "(.*)"))
          unless on (host) masakari_finding{acknowledged="true", name="recovery_held"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The gate {{ $labels.gate }} holds the recovery of host {{ $labels.host }}
          description: masakari-status hosts shows why, and the command that would help.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#a-recovery-is-held
      - alert: MasakariHostNotRecovered
        # One series for these states, so that a change between them does not restart the wait.
        expr: >-
          max by (host, segment) (
            masakari_host_state{state=~"missing|suspect|fencing|evacuating"})
          unless on (host) masakari_finding{acknowledged="true", name="recovery_held"}
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: Host {{ $labels.host }} has been waiting for its recovery for 15 minutes
          description: >-
            Its instances may be down, unless it is only isolated. masakari-status hosts shows what
            the host waits for.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md
      - alert: MasakariHostOutOfService
        expr: >-
          max by (host, segment, state) (
            masakari_host_state{state=~"down|returning|degraded|maintenance"}
            or label_replace(masakari_host_condition{condition="maintenance"},
                             "state", "maintenance", "", ""))
          unless on (host) masakari_finding{acknowledged="true", name=~"host_down|hold_forgotten"}
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: Host {{ $labels.host }} has been in the state {{ $labels.state }} for a day
          description: >-
            When it is ready, take it back with masakari-manage host return {{ $labels.host }}.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#a-host-has-been-repaired
      - alert: MasakariHostWithoutStorage
        expr: >-
          max by (host, segment, fault) (label_replace(
            masakari_host_condition{condition="no_storage"}, "fault", "$1", "detail", "(.*)"))
          unless on (host) masakari_finding{acknowledged="true", name="storage_lost"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            Host {{ $labels.host }} cannot use a storage; the {{ $labels.fault }} is at fault
          description: >-
            Its instances on that storage are stalled. masakari-status hosts names the storage.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#a-host-has-lost-its-storage
      - alert: MasakariHostBlocklisted
        expr: >-
          max by (host, segment) (masakari_host_condition{condition="blocklisted"})
          unless on (host) masakari_finding{acknowledged="true", name="host_blocklisted"}
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Host {{ $labels.host }} is on Ceph's blocklist
          description: It cannot use Ceph. masakari-status hosts says why the entry stays.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#a-host-has-lost-its-storage
      - alert: MasakariStorageFailed
        expr: >-
          max by (host, segment) (masakari_host_instances_down{state="storage_failed"})
          unless on () masakari_finding{acknowledged="true", name="storage_failed"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $value }} instances on host {{ $labels.host }} have lost their storage, or it is full
          description: >-
            They are resumed or restarted when the storage works again. masakari-status hosts names
            them, and the log of masakari-instancemonitor names the disks.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#instances-wait-for-their-storage-or-their-host
      - alert: MasakariInstancesWait
        expr: max by (host, segment) (masakari_host_instances_down{state="waiting"})
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $value }} instances on host {{ $labels.host }} have been waiting to be started for 15
            minutes
          description: >-
            masakari-status hosts shows what they wait for. If one is to stay down, run
            masakari-manage instance give-up.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#instances-wait-for-their-storage-or-their-host
      - alert: MasakariRecoveryFailed
        # This alert and the next end as soon as a further attempt has brought everything back.
        expr: >-
          max by (host, segment, type) (label_replace(
            masakari_host_condition{condition="recovery_failed"}, "type", "$1", "detail", "(.*)"))
          unless on (host) masakari_finding{acknowledged="true", name="recovery_held"}
        labels: {severity: critical}
        annotations:
          summary: A recovery ({{ $labels.type }}) on host {{ $labels.host }} has failed
          description: >-
            The message of the notification says why, and when the next attempt is due.
            masakari-status hosts shows what is still down.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#a-recovery-failed
      - alert: MasakariMovesFail
        # A counter that is not there before its first event does not increase by it.
        expr: >-
          max by (host, segment) (
            masakari_host_condition{condition="recovery_failed", detail="COMPUTE_HOST"})
          and on () sum((masakari_moves_total{status="failed"} unless masakari_moves_total offset 10m)
                        or increase(masakari_moves_total{status="failed"}[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: Instances could not be evacuated from host {{ $labels.host }}
          description: masakari-status report names them, each with the reason.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#a-recovery-failed
      - alert: MasakariInstanceRanTwice
        expr: max by (host) (masakari_stale_copy_time_seconds) > time() - 3600
        labels: {severity: critical}
        annotations:
          summary: >-
            Host {{ $labels.host }} came back and started an instance that was running elsewhere
          description: >-
            The engine has stopped that copy, and its log names the instance. Check the instance's
            file systems, and run masakari-status doctor --only host on that host.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#an-instance-has-run-twice

      # ---- what would stay down after a failure
      - alert: MasakariRecoveryPaused
        expr: >-
          max(masakari_recovery_paused_seconds) > 4 * 3600
          unless on () masakari_finding{acknowledged="true", name="recovery_paused"}
        labels: {severity: warning}
        annotations:
          summary: The recovery of hosts has been paused for {{ $value | humanizeDuration }}
          description: >-
            Failed hosts are not evacuated. If the planned work is done, run masakari-manage
            recovery resume.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#planned-work
      - alert: MasakariSegmentToleratesNoFailure
        expr: >-
          min by (segment) (masakari_segment_tolerated_failures) < 1
          unless on (segment) masakari_finding{acknowledged="true", name="no_room"}
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Segment {{ $labels.segment }} does not tolerate the failure of a host
          description: >-
            Some instances would find no other host. masakari-status instances --unprotected lists
            them with the reason.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#instances-are-unprotected
      - alert: MasakariInstancesUnprotected
        # Instances that you have excluded, or that their owners have not marked, are meant to stay.
        # The reasons of the next line are findings, which have alerts of their own.
        expr: >-
          max by (host, segment, reason) (masakari_host_instances_unprotected{
            reason!~"excluded|not_marked",
            reason!~"no_engine|no_recovery|held|failure_unseen|not_fenceable|crash_unseen"})
          unless on () masakari_finding{acknowledged="true", name="instances_unprotected"}
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value }} instances would stay down if host {{ $labels.host }} failed ({{
            $labels.reason }})
          description: >-
            masakari-status instances --unprotected lists them, and masakari-status doctor has the
            remedy.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#instances-are-unprotected
      - alert: MasakariForecastOutdated
        # An engine with [host_failure] forecast_interval = 0 shows 0.
        expr: time() - max(masakari_forecast_time_seconds > 0) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: No engine has updated the forecast for an hour
          description: The engines' logs say what they cannot read from Nova or Placement.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#nova-or-libvirt-does-not-answer

      # ---- the services themselves
      - alert: MasakariNoEngine
        # Only engines export the queue and the findings, so most other rules are silent then.
        # An engine whose lease has not changed in two minutes cannot write to the database.
        expr: >-
          absent(masakari_engine_lease_end_seconds
            unless masakari_engine_lease_end_seconds == masakari_engine_lease_end_seconds offset 2m)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No masakari-engine runs and reaches its database, or Prometheus reaches none
          description: >-
            Failed hosts and instances are not recovered, and no finding is updated. Check the
            engines and the database.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#the-engine-or-the-database-is-down
      - alert: MasakariNotificationsWait
        expr: max(masakari_queue_oldest_seconds{status="new"}) > 30
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Failures are reported, and no engine recovers them
          description: >-
            The oldest new notification is {{ $value | humanizeDuration }} old; engines claim them
            within two seconds. The engines' logs say why they take none.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#the-engine-or-the-database-is-down
      - alert: MasakariEngineLeaseNearItsEnd
        # A lease lasts 12 s, so the last sample of a healthy engine has often expired. Two samples
        # are compared instead, which needs no clock.
        expr: masakari_engine_lease_end_seconds == masakari_engine_lease_end_seconds offset 2m
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The engine {{ $labels.instance }} does not renew its lease
          description: >-
            It sends no more requests to Nova or libvirt. Check that the database answers, and is
            fast enough.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#the-engine-or-the-database-is-down
      - alert: MasakariEngineTakenForDead
        expr: increase(masakari_engine_leases_lost_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            The lease of the engine {{ $labels.instance }} has expired, and it has registered again
          description: The database did not answer it in time, or the process was stalled.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#the-engine-or-the-database-is-down
      - alert: MasakariComputeCallsFail
        expr: >-
          sum(rate(masakari_compute_call_errors_total{code=~"unavailable|denied|internal"}[5m]))
          / sum(rate(masakari_compute_call_seconds_count[5m])) > 0.2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Nova or libvirt refuses or does not answer
          description: >-
            {{ $value | humanizePercentage }} of the calls fail. Recoveries wait for it.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#nova-or-libvirt-does-not-answer
      - alert: MasakariApiFails
        expr: >-
          sum(rate(masakari_api_requests_total{code=~"5.."}[5m]))
          / sum(rate(masakari_api_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: masakari-api answers with errors of its own
          description: >-
            {{ $value | humanizePercentage }} of the answers are 5xx.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#the-engine-or-the-database-is-down
      - alert: MasakariReportsWait
        expr: >-
          masakari_monitor_reports_waiting > 0
          and increase(masakari_monitor_post_failures_total[5m]) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The monitor {{ $labels.instance }} cannot deliver its notifications
          description: >-
            {{ $value }} are undelivered. Check that the API answers, and that the monitor's user
            may post.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/operate/runbooks.md#the-engine-or-the-database-is-down
      - alert: MasakariFenceFileInvalid
        expr: masakari_fence_file_invalid > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The file of fence devices on {{ $labels.instance }} is invalid
          description: >-
            The engine uses the last valid version, and will not start again until the file is
            corrected. masakari-status doctor names the line.
          runbook_url: >-
            {{ or $externalLabels.masakari_docs "docs" }}/install/fencing.md
