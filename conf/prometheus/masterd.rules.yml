# Alerts for masters, which the job `masterd` in prometheus.yml scrapes. The label `cluster` distinguishes clusters;
# without it, all masters count as one cluster. Check changes with: promtool check rules masterd.rules.yml

groups:
  - name: masterd
    rules:
      # Without the second half of the expression, there would be no alert if all masters are down.
      - alert: MasterdNoLeader
        expr: |
          (
              sum by (job, cluster) (masterd_role{state="leader"})
            or
              sum by (job, cluster) (up{job="masterd"}) * 0
          ) == 0
            unless on (job, cluster)
          masterd_finding{name="application-ended"}
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "No master of {{ $labels.cluster }} leads"
          description: "Nothing runs that only a leader may run. `masterd doctor` says why nobody leads. See docs/reference/findings.md#no-leader"

      # `for: 1m`, because a former leader that was killed is counted until the next scrape.
      - alert: MasterdSeveralLeaders
        expr: sum by (job, cluster) (masterd_role{state="leader"}) > 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} masters of {{ $labels.cluster }} say that they lead"
          description: "Either two clusters share this label, or the masters do not use the same ZooKeeper root and cluster-id. See docs/reference/findings.md#rivals"

      # The label `severity` comes from the finding.
      - alert: MasterdFinding
        expr: max by (job, cluster, name, severity) (masterd_finding{severity!="ok"})
        for: 5m
        annotations:
          summary: "{{ $labels.cluster }} has the finding {{ $labels.name }}"
          description: "`masterd doctor` says what to do. See docs/reference/findings.md#{{ $labels.name }}"
          # Each master serves the entry, so this links to one that answers. With HTTPS or a proxy, change the URL here.
          runbook_url: &finding_entry >-
            {{ with printf "up{job=%q,cluster=%q} == 1" $labels.job $labels.cluster | query -}}
            http://{{ . | sortByLabel "instance" | first | label "instance" }}/findings/{{ $labels.name }}
            {{- end }}

      # In normal operation, the lease never falls below a third of the session timeout.
      - alert: MasterdLeaseNearlyOver
        expr: |
          masterd_lease_left_seconds
            < 0.25 * last_over_time(masterd_session_timeout_seconds[10m])
        labels:
          severity: warning
        annotations:
          summary: "The lease of {{ $labels.instance }} is down to {{ $value | humanizeDuration }}"
          description: "Its heartbeat is not acknowledged: ZooKeeper is slow or out of reach. It stops leading when the lease ends. See docs/failover-time.md"

      # increase() extrapolates, so it can be slightly higher than the actual number, but not lower.
      - alert: MasterdFlapping
        expr: |
          max by (job, cluster) (increase(masterd_leader_changes_total[15m])) >= 4
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.cluster }} changed its leader {{ $value | printf `%.0f` }} times in 15 minutes"
          description: "`masterd history` tells what ended each leadership. See docs/reference/findings.md#repeated-moves"

      # Planned work, and a cluster that was built without a reserve, have other states.
      - alert: MasterdFailoverImpossible
        expr: max by (job, cluster) (masterd_failover_state{state="impossible"}) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.cluster }} would not survive the loss of its leader's host"
          description: "`masterd doctor` says why. See docs/monitoring.md#would-a-failover-work"

      # Clusters with a single master are excluded, because they never have a standby. So is planned work.
      - alert: MasterdStandbyMissing
        expr: |
          (
              sum by (job, cluster) (masterd_ready)
            or
              sum by (job, cluster) (up{job="masterd"}) * 0
          ) < 2
            and
          count by (job, cluster) (up{job="masterd"}) > 1
            unless on (job, cluster)
          masterd_failover_state{state="planned"} == 1
            unless on (job, cluster)
          masterd_finding{name="application-ended"}
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.cluster }} has no standby"
          description: "If the leader dies, nobody takes over: the other masters are down, or cannot reach ZooKeeper. See docs/reference/findings.md#masters-missing"

      - alert: MasterdMasterDown
        expr: up{job="masterd"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The master {{ $labels.instance }} does not answer"
          description: "Its process is gone or frozen, or its host cannot be reached. See docs/reference/findings.md#masters-missing"

      - alert: MasterdStateDegraded
        expr: masterd_state_health{state="degraded"} == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The state of {{ $labels.cluster }} is degraded"
          description: "Entries are broken, or the storage fails. The status of {{ $labels.instance }} names them; `masterd state fsck` looks through all. See docs/reference/findings.md#state-degraded"

      - alert: MasterdStorageFailing
        expr: increase(masterd_state_errors_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "The storage of {{ $labels.cluster }} failed"
          description: "{{ $labels.instance }} could not read or write the storageDir; its log says what failed. See docs/reference/findings.md#storage-failing"

      - alert: MasterdCommandRestarting
        expr: increase(masterd_command_restarts_total[10m]) >= 3
        labels:
          severity: warning
        annotations:
          summary: "The leader's command ends again and again on {{ $labels.instance }}"
          description: "What it prints stands in the log directory, in masterd-jobmanager-...-command.log. See docs/reference/findings.md#command-failing"

      # A leader that no other master can replace stays the leader. The range covers the short runs of its command.
      - alert: MasterdCommandFailing
        expr: |
          max by (job, cluster, name) (max_over_time(masterd_finding{name="command-failing"}[30s]))
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The command of {{ $labels.cluster }} keeps failing"
          description: "`masterd doctor` names the master and the cause. See docs/reference/findings.md#{{ $labels.name }}"
          runbook_url: *finding_entry

      - alert: MasterdFenced
        expr: |
          sum by (job, cluster, event) (increase(masterd_fence_events_total{event=~"off|on-failed|watchdog"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "A former leader of {{ $labels.cluster }} had to be fenced: {{ $labels.event }}"
          description: "`masterd history` names the host. Check that it is back. See docs/reference/findings.md#host-down"

      # The range covers the moments between two turns.
      - alert: MasterdFenceFailed
        expr: |
          max by (job, cluster, name) (max_over_time(masterd_finding{name="fence-failed"}[30s]))
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.cluster }} cannot fence its former leader, and starts nothing"
          description: "`masterd doctor` names the host and the cause. See docs/reference/findings.md#{{ $labels.name }}"
          runbook_url: *finding_entry

      - alert: MasterdCommandGivenUp
        expr: masterd_command_state{state="cooling-down"} == 1
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} gave leadership away because its command failed"
          description: "It lets the other masters go first until its cool-down ends. See docs/reference/findings.md#cooling-down"

      - alert: MasterdSessionSuspended
        expr: |
          max by (job, cluster, instance) (
            masterd_session_state{state=~"connecting|suspended|lost"}
          ) == 1
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has no connection to ZooKeeper"
          description: "A leader goes on until its lease ends; a standby cannot take over. See docs/reference/findings.md#masters-disconnected"

      # A heartbeat must be acknowledged within a third of the session timeout, so a tenth is a warning sign. A short
      # burst affects the rate for five minutes, which does not trigger the alert.
      - alert: MasterdHeartbeatSlow
        expr: |
          histogram_quantile(
            0.99,
            sum by (job, cluster, instance, le) (
              rate(masterd_heartbeat_duration_seconds_bucket[5m])
            )
          )
            > on (job, cluster, instance) group_left ()
          0.1 * last_over_time(masterd_session_timeout_seconds[10m])
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "ZooKeeper answers {{ $labels.instance }} slowly"
          description: "One of a hundred heartbeats takes {{ $value | humanizeDuration }} or longer, more than a tenth of the session timeout. See docs/failover-time.md"

  # For Apache Flink, with the ports of masterd.flink.status-port as targets. The alerts above apply, too.
  - name: masterd-flink
    rules:
      # The range covers the moments in which a restarting job runs.
      - alert: MasterdFlinkJobFailing
        expr: |
          max by (job, cluster, name) (
            max_over_time(masterd_finding{name=~"jobs-failed|jobs-restarting|jobs-not-running|checkpoints-failing"}[30s])
          )
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "A Flink job of {{ $labels.cluster }} has the finding {{ $labels.name }}"
          description: "`masterd doctor` names the job and the cause. See docs/reference/findings.md#{{ $labels.name }}"
          runbook_url: *finding_entry

      - alert: MasterdFlinkCrashLoop
        expr: |
          max by (job, cluster, name) (
            max_over_time(masterd_finding{name=~"jobmanagers-crashing|taskmanagers-crashing"}[30s])
          )
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Flink daemons of {{ $labels.cluster }} keep crashing: {{ $labels.name }}"
          description: "`masterd doctor` names the daemons and the root cause. See docs/reference/findings.md#{{ $labels.name }}"
          runbook_url: *finding_entry

      - alert: MasterdFlinkCannotRecover
        expr: |
          max by (job, cluster, name) (masterd_finding{name=~"storage-not-shared|storage-unusable|recovery-failed"})
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A JobManager of {{ $labels.cluster }} cannot take over the jobs: {{ $labels.name }}"
          description: "`masterd doctor` names the JobManager and what it lacks. See docs/reference/findings.md#{{ $labels.name }}"
          runbook_url: *finding_entry
