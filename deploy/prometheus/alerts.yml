# SPDX-License-Identifier: Apache-2.0
groups:
  - name: masakari
    rules:
      - alert: MasakariNotificationsWait
        expr: max(masakari_queue_oldest_seconds{status="new"}) > 30
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Failures are reported and nobody recovers them
          description: >-
            The oldest new notification is {{ $value | humanizeDuration }} old; engines claim them
            within two seconds. Is an engine running, and does its log say why it takes none?
      - alert: MasakariNoEngine
        # The queue is the engines' to tell: without one, MasakariNotificationsWait is silent.
        expr: absent(masakari_engine_lease_end_seconds)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No masakari-engine runs, or Prometheus reaches none
          description: Failed hosts and VMs are not recovered before one runs again.
      - alert: MasakariRecoveryHeld
        expr: sum by (gate) (masakari_recoveries_held) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The safety gate {{ $labels.gate }} holds the recovery of a failed host
          description: >-
            {{ $value }} recoveries wait. masakari-status hosts shows why, and the command that
            would help.
      - alert: MasakariHostNotRecovered
        # One series for the three states, so that a change between them does not restart the wait.
        expr: sum(max by (state) (masakari_hosts{state=~"suspect|fencing|evacuating"})) > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: Failed hosts have been waiting for their recovery for 15 minutes
          description: >-
            Instances of {{ $value }} hosts may be down. masakari-status hosts shows what each host
            waits for.
      - alert: MasakariHostOutOfService
        expr: max by (state) (masakari_hosts{state=~"down|returning|degraded|maintenance"}) > 0
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: Hosts have been in the state {{ $labels.state }} for a day
          description: >-
            {{ $value }} hosts are out of service. masakari-status hosts names them; take a
            repaired one back with masakari-manage host return.
      - alert: MasakariHostWithoutStorage
        expr: max by (fault) (masakari_hosts_without_storage) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} hosts cannot use a storage; the {{ $labels.fault }} is at fault"
          description: >-
            Their instances on that storage are stalled. masakari-status hosts names the storage.
      - alert: MasakariHostBlocklisted
        expr: max(masakari_hosts_blocklisted) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} hosts are on Ceph's blocklist"
          description: >-
            They cannot use Ceph. masakari-status hosts says why the entry stays.
      - alert: MasakariStorageFailed
        expr: max(masakari_instances_down{state="storage_failed"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} instances have lost their storage, or it is full"
          description: >-
            They are resumed or restarted when the storage works again. masakari-status hosts names
            them, and the log of masakari-instancemonitor names the disks.
      - alert: MasakariInstancesWait
        expr: max(masakari_instances_down{state="waiting"}) > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} instances have been waiting to be started for 15 minutes"
          description: >-
            masakari-status hosts shows what they wait for. If one is to stay down, run
            masakari-manage instance give-up.
      - alert: MasakariInstanceRanTwice
        expr: sum(increase(masakari_stale_copies_stopped_total[1h])) > 0
        labels: {severity: critical}
        annotations:
          summary: A host that came back started an instance that was running elsewhere
          description: >-
            The engine has stopped that copy, and its log names the instance. Check the instance's
            file systems, and run masakari-status doctor --only host on that host.
      - alert: MasakariRecoveryPaused
        expr: max(masakari_recovery_paused_seconds) > 4 * 3600
        labels: {severity: warning}
        annotations:
          summary: The recovery of hosts has been paused for {{ $value | humanizeDuration }}
          description: >-
            Failed hosts are not evacuated. If the planned work is done, run masakari-manage
            recovery resume.
      - alert: MasakariRecoveryFailed
        # A counter that is not there before its first event does not increase by it. This alert
        # and the next end as soon as a further attempt has brought everything back.
        expr: >-
          sum by (type) (
            (masakari_notifications_total{status=~"error|failed"}
             unless masakari_notifications_total offset 10m)
            or increase(masakari_notifications_total{status=~"error|failed"}[10m])) > 0
          and on () (sum(masakari_instances_down) > 0
                     or sum(masakari_hosts{state=~"suspect|fencing|evacuating|degraded"}) > 0)
        labels: {severity: critical}
        annotations:
          summary: A recovery ({{ $labels.type }}) has failed
          description: >-
            The message of the notification says why, and when the next attempt is due.
            masakari-status hosts shows what is still down.
      - alert: MasakariMovesFail
        expr: >-
          sum((masakari_moves_total{status="failed"} unless masakari_moves_total offset 10m)
              or increase(masakari_moves_total{status="failed"}[10m])) > 0
          and on () (sum(masakari_instances_down) > 0
                     or sum(masakari_hosts{state=~"suspect|fencing|evacuating"}) > 0)
        labels: {severity: critical}
        annotations:
          summary: Instances could not be evacuated from a failed host
          description: masakari-status report names them, each with the reason.
      - alert: MasakariSegmentToleratesNoFailure
        expr: min by (segment) (masakari_segment_tolerated_failures) < 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Segment {{ $labels.segment }} does not tolerate the failure of a host
          description: >-
            Some instances would find no other host. masakari-status instances --unprotected lists
            them with the reason.
      - alert: MasakariInstancesUnprotected
        # Instances that you have excluded, or that their owners have not marked, are meant to stay.
        expr: max by (reason) (masakari_instances_unprotected{reason!~"excluded|not_marked"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Instances would stay down if their host failed ({{ $labels.reason }})
          description: >-
            masakari-status instances --unprotected lists these {{ $value }}, and masakari-status
            doctor has the remedy.
      - alert: MasakariForecastOutdated
        # An engine with [host_failure] forecast_interval = 0 shows 0.
        expr: time() - max(masakari_forecast_time_seconds > 0) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: No engine has updated the forecast for an hour
          description: The engines' logs say what they cannot read from Nova or Placement.
      - alert: MasakariEngineLeaseNearItsEnd
        expr: masakari_engine_lease_end_seconds - time() < 5
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: The engine {{ $labels.instance }} does not renew its lease
          description: It gives no orders any more. Is the database there, and fast enough?
      - alert: MasakariEngineTakenForDead
        expr: increase(masakari_engine_leases_lost_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: The engine {{ $labels.instance }} was taken for dead and began again
          description: The database did not answer it in time, or the process stood still.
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
      - alert: MasakariApiFails
        expr: >-
          sum(rate(masakari_api_requests_total{code=~"5.."}[5m]))
          / sum(rate(masakari_api_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: masakari-api answers with errors of its own
          description: "{{ $value | humanizePercentage }} of the answers are 5xx."
      - alert: MasakariReportsWait
        expr: masakari_monitor_reports_waiting > 0 and increase(masakari_monitor_post_failures_total[5m]) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The monitor {{ $labels.instance }} cannot deliver its reports
          description: >-
            {{ $value }} notifications are undelivered. Does the API answer, and is the monitor's user
            allowed to post?
      - alert: MasakariFenceDeviceFails
        expr: masakari_fence_devices{result="failed"} > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} fence devices failed their check on {{ $labels.instance }}"
          description: >-
            Their hosts may not be evacuated after a failure. The log of that engine or host
            monitor names the devices.
      - alert: MasakariFenceFileInvalid
        expr: masakari_fence_file_invalid > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The file of fence devices on {{ $labels.instance }} is invalid
          description: >-
            The engine uses the last valid version, and will not start again until the file is
            corrected. masakari-status doctor names the line.
