# What the alerts of conf/prometheus say in which situation, for `promtool test rules`. Each test names all
# that may fire, so that it also fails if anything else does.
rule_files:
  - ../../../conf/prometheus/masterd.rules.yml
evaluation_interval: 15s

tests:
  - name: a lasting finding links to its entry on a running master of its cluster
    interval: 1m
    input_series:
      - { series: 'up{job="masterd",cluster="b",instance="a0:8081"}', values: "1x20" }
      - { series: 'up{job="masterd",cluster="a",instance="a1:8081"}', values: "0x20" }
      - { series: 'up{job="masterd",cluster="a",instance="a2:8081"}', values: "1x20" }
      - series: 'masterd_finding{job="masterd",cluster="a",name="paused",severity="warning"}'
        values: 1x10
      - series: 'masterd_finding{job="masterd",cluster="b",name="well",severity="ok"}'
        values: 1x10
    alert_rule_test:
      - eval_time: 6m
        alertname: MasterdFinding
        exp_alerts:
          - exp_labels: { job: masterd, cluster: a, name: paused, severity: warning }
            exp_annotations:
              summary: a has the finding paused
              description: "`masterd doctor` says what to do. See docs/reference/findings.md#paused"
              runbook_url: http://a2:8081/findings/paused

  - name: a failover is impossible in one cluster, and the only standby of another is in maintenance
    interval: 1m
    input_series:
      - { series: 'up{job="masterd",cluster="b",instance="b1:8081"}', values: "1x10" }
      - { series: 'up{job="masterd",cluster="b",instance="b2:8081"}', values: "1x10" }
      - { series: 'masterd_ready{job="masterd",cluster="b",instance="b1:8081"}', values: "1x10" }
      - {
          series: 'masterd_failover_state{job="masterd",cluster="b",state="planned"}',
          values: "1x10",
        }
      - {
          series: 'masterd_failover_state{job="masterd",cluster="b",state="impossible"}',
          values: "0x10",
        }
      - {
          series: 'masterd_failover_state{job="masterd",cluster="a",state="impossible"}',
          values: "1x10",
        }
    promql_expr_test:
      - expr: count by (alertname, cluster) (ALERTS{alertstate="firing",alertname!="MasterdNoLeader"})
        eval_time: 6m
        exp_samples: [{ labels: '{alertname="MasterdFailoverImpossible",cluster="a"}', value: 1 }]

  - name: a fence agent fails, and then works
    interval: 15s
    input_series:
      - { series: 'up{job="masterd",cluster="a",instance="a2:8081"}', values: "1x20" }
      - series: 'masterd_finding{job="masterd",cluster="a",name="fence-failed",severity="critical"}'
        values: 1x4 stale
      - series: 'masterd_fence_events_total{job="masterd",cluster="a",event="off"}'
        values: 0x4 1x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertname=~"MasterdFence.*"})
        eval_time: 1m
        exp_samples: [{ labels: '{alertname="MasterdFenceFailed"}', value: 1 }]
      - expr: count by (alertname) (ALERTS{alertname=~"MasterdFence.*"})
        eval_time: 3m
        exp_samples: [{ labels: '{alertname="MasterdFenced"}', value: 1 }]

  - name: lasting problems of Flink, but not the restart of a job in a failover
    interval: 15s
    input_series:
      - { series: 'up{job="masterd",cluster="a",instance="a2:8081"}', values: "1x20" }
      - series: 'masterd_finding{job="masterd",cluster="a",name="checkpoints-failing",severity="warning"}'
        values: 1x20
      - series: 'masterd_finding{job="masterd",cluster="a",name="taskmanagers-crashing",severity="warning"}'
        values: 1x20
      - series: 'masterd_finding{job="masterd",cluster="a",name="recovery-failed",severity="warning"}'
        values: 1x20
      - series: 'masterd_finding{job="masterd",cluster="b",name="jobs-not-running",severity="warning"}'
        values: _x9 1 1 stale
    alert_rule_test:
      - eval_time: 3m
        alertname: MasterdFlinkJobFailing
        exp_alerts:
          - exp_labels: { job: masterd, cluster: a, name: checkpoints-failing, severity: critical }
            exp_annotations:
              summary: "A Flink job of a has the finding checkpoints-failing"
              description: "`masterd doctor` names the job and the cause. See docs/reference/findings.md#checkpoints-failing"
              runbook_url: http://a2:8081/findings/checkpoints-failing
      - eval_time: 3m
        alertname: MasterdFlinkCrashLoop
        exp_alerts:
          - exp_labels: {
              job: masterd,
              cluster: a,
              name: taskmanagers-crashing,
              severity: critical,
            }
            exp_annotations:
              summary: "Flink daemons of a keep crashing: taskmanagers-crashing"
              description: "`masterd doctor` names the daemons and the root cause. See docs/reference/findings.md#taskmanagers-crashing"
              runbook_url: http://a2:8081/findings/taskmanagers-crashing
      - eval_time: 3m
        alertname: MasterdFlinkCannotRecover
        exp_alerts:
          - exp_labels: { job: masterd, cluster: a, name: recovery-failed, severity: critical }
            exp_annotations:
              summary: "A JobManager of a cannot take over the jobs: recovery-failed"
              description: "`masterd doctor` names the JobManager and what it lacks. See docs/reference/findings.md#recovery-failed"
              runbook_url: http://a2:8081/findings/recovery-failed

  - name: a Flink application that has ended needs no leader
    interval: 15s
    input_series:
      - { series: 'up{job="masterd",cluster="a",instance="a1"}', values: "1x20" }
      - { series: 'up{job="masterd",cluster="a",instance="a2"}', values: "1x20" }
      - series: 'masterd_finding{job="masterd",cluster="a",name="application-ended",severity="warning"}'
        values: 1x20
    alert_rule_test:
      - { eval_time: 3m, alertname: MasterdNoLeader }
      - { eval_time: 3m, alertname: MasterdStandbyMissing }

  - name: an ordinary failover, after which the former leader is scraped a moment later, is no alert
    interval: 15s
    input_series:
      - { series: 'up{job="masterd",cluster="a",instance="a1"}', values: "1x80" }
      - { series: 'up{job="masterd",cluster="a",instance="a2"}', values: "1x80" }
      - {
          series: 'masterd_role{job="masterd",cluster="a",instance="a1",state="leader"}',
          values: "1x40 0x39",
        }
      - {
          series: 'masterd_role{job="masterd",cluster="a",instance="a2",state="leader"}',
          values: "0x38 1x41",
        }
      - { series: 'masterd_ready{job="masterd",cluster="a",instance="a1"}', values: "1x80" }
      - { series: 'masterd_ready{job="masterd",cluster="a",instance="a2"}', values: "1x80" }
      - {
          series: 'masterd_leader_changes_total{job="masterd",cluster="a",instance="a1"}',
          values: "0x40 1x39",
        }
      - {
          series: 'masterd_session_state{job="masterd",cluster="a",instance="a1",state="connected"}',
          values: "1x80",
        }
      - {
          series: 'masterd_session_state{job="masterd",cluster="a",instance="a1",state="suspended"}',
          values: "0x40 1 0x38",
        }
      - {
          series: 'masterd_session_timeout_seconds{job="masterd",cluster="a",instance="a1"}',
          values: "10x80",
        }
      - {
          series: 'masterd_lease_left_seconds{job="masterd",cluster="a",instance="a1"}',
          values: "7.1x40 _x39",
        }
      - {
          series: 'masterd_command_state{job="masterd",cluster="a",instance="a2",state="cooling-down"}',
          values: "0x80",
        }
      - {
          series: 'masterd_command_restarts_total{job="masterd",cluster="a",instance="a2"}',
          values: "0x40 1x39",
        }
      - {
          series: 'masterd_state_health{job="masterd",cluster="a",instance="a2",state="degraded"}',
          values: "0x80",
        }
      - {
          series: 'masterd_state_errors_total{job="masterd",cluster="a",instance="a2"}',
          values: "3x80",
        }
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[20m])
        eval_time: 20m

  - name: nobody leads although all are there
    interval: 15s
    input_series:
      - { series: 'up{job="masterd",cluster="a",instance="a1"}', values: "1x20" }
      - { series: 'up{job="masterd",cluster="a",instance="a2"}', values: "1x20" }
      - { series: 'up{job="masterd",cluster="b",instance="b1"}', values: "1x20" }
      - {
          series: 'masterd_role{job="masterd",cluster="a",instance="a1",state="leader"}',
          values: "0x20",
        }
      - {
          series: 'masterd_role{job="masterd",cluster="a",instance="a2",state="leader"}',
          values: "0x20",
        }
      - {
          series: 'masterd_role{job="masterd",cluster="b",instance="b1",state="leader"}',
          values: "1x20",
        }
      - { series: 'masterd_ready{job="masterd",cluster="a",instance="a1"}', values: "1x20" }
      - { series: 'masterd_ready{job="masterd",cluster="a",instance="a2"}', values: "1x20" }
      - { series: 'masterd_ready{job="masterd",cluster="b",instance="b1"}', values: "1x20" }
    alert_rule_test:
      - eval_time: 1m
        alertname: MasterdNoLeader
        exp_alerts:
          - exp_labels: { severity: critical, job: masterd, cluster: a }
            exp_annotations:
              summary: "No master of a leads"
              description: "Nothing runs that only a leader may run. `masterd doctor` says why nobody leads. See docs/reference/findings.md#no-leader"
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - labels: 'ALERTS{alertname="MasterdNoLeader",alertstate="firing",severity="critical",job="masterd",cluster="a"}'
            value: 1

  - name: no master answers
    interval: 15s
    input_series:
      - { series: 'up{job="masterd",cluster="a",instance="a1"}', values: "1x4 0x20" }
      - { series: 'up{job="masterd",cluster="a",instance="a2"}', values: "1x4 0x20" }
      - {
          series: 'masterd_role{job="masterd",cluster="a",instance="a1",state="leader"}',
          values: "1x4 stale",
        }
      - { series: 'masterd_ready{job="masterd",cluster="a",instance="a1"}', values: "1x4 stale" }
      - { series: 'masterd_ready{job="masterd",cluster="a",instance="a2"}', values: "1x4 stale" }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 2m
        exp_samples:
          - labels: 'ALERTS{alertname="MasterdNoLeader",alertstate="firing",severity="critical",job="masterd",cluster="a"}'
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - labels: 'ALERTS{alertname="MasterdNoLeader",alertstate="firing",severity="critical",job="masterd",cluster="a"}'
            value: 1
          - labels: 'ALERTS{alertname="MasterdStandbyMissing",alertstate="firing",severity="warning",job="masterd",cluster="a"}'
            value: 1
          - labels: 'ALERTS{alertname="MasterdMasterDown",alertstate="firing",severity="warning",job="masterd",cluster="a",instance="a1"}'
            value: 1
          - labels: 'ALERTS{alertname="MasterdMasterDown",alertstate="firing",severity="warning",job="masterd",cluster="a",instance="a2"}'
            value: 1

  - name: two masters lead at once
    interval: 15s
    input_series:
      - { series: 'up{job="masterd",cluster="a",instance="a1"}', values: "1x20" }
      - { series: 'up{job="masterd",cluster="a",instance="a2"}', values: "1x20" }
      - {
          series: 'masterd_role{job="masterd",cluster="a",instance="a1",state="leader"}',
          values: "1x20",
        }
      - {
          series: 'masterd_role{job="masterd",cluster="a",instance="a2",state="leader"}',
          values: "1x20",
        }
      - { series: 'masterd_ready{job="masterd",cluster="a",instance="a1"}', values: "1x20" }
      - { series: 'masterd_ready{job="masterd",cluster="a",instance="a2"}', values: "1x20" }
    alert_rule_test:
      - eval_time: 5m
        alertname: MasterdSeveralLeaders
        exp_alerts:
          - exp_labels: { severity: critical, job: masterd, cluster: a }
            exp_annotations:
              summary: "2 masters of a say that they lead"
              description: "Either two clusters share this label, or the masters do not use the same ZooKeeper root and cluster-id. See docs/reference/findings.md#rivals"
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - labels: 'ALERTS{alertname="MasterdSeveralLeaders",alertstate="firing",severity="critical",job="masterd",cluster="a"}'
            value: 1

  - name: the leader's connection is away, and its lease is running out
    interval: 15s
    input_series:
      - { series: 'up{job="masterd",cluster="a",instance="a1"}', values: "1x20" }
      - {
          series: 'masterd_role{job="masterd",cluster="a",instance="a1",state="leader"}',
          values: "1x20",
        }
      - { series: 'masterd_ready{job="masterd",cluster="a",instance="a1"}', values: "1x20" }
      - {
          series: 'masterd_session_state{job="masterd",cluster="a",instance="a1",state="connected"}',
          values: "1x10 0x9",
        }
      - {
          series: 'masterd_session_state{job="masterd",cluster="a",instance="a1",state="suspended"}',
          values: "0x10 1x9",
        }
      - {
          series: 'masterd_session_timeout_seconds{job="masterd",cluster="a",instance="a1"}',
          values: "120x10 stale",
        }
      - {
          series: 'masterd_lease_left_seconds{job="masterd",cluster="a",instance="a1"}',
          values: "84x10 69 54 39 24",
        }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 3m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 3m30s
        exp_samples:
          - labels: 'ALERTS{alertname="MasterdLeaseNearlyOver",alertstate="firing",severity="warning",job="masterd",cluster="a",instance="a1"}'
            value: 1
          - labels: 'ALERTS{alertname="MasterdSessionSuspended",alertstate="firing",severity="warning",job="masterd",cluster="a",instance="a1"}'
            value: 1

  - name: four changes of leaders in a quarter of an hour, seen by the master that survives, and three
    interval: 15s
    input_series:
      - {
          series: 'masterd_leader_changes_total{job="masterd",cluster="a",instance="a1"}',
          values: "0x9 1x9 2x9 3x9 4x80",
        }
      - {
          series: 'masterd_leader_changes_total{job="masterd",cluster="a",instance="a2"}',
          values: "0x120",
        }
      - {
          series: 'masterd_leader_changes_total{job="masterd",cluster="b",instance="b1"}',
          values: "0x9 1x9 2x9 3x90",
        }
    alert_rule_test:
      - eval_time: 12m
        alertname: MasterdFlapping
        exp_alerts:
          - exp_labels: { severity: warning, job: masterd, cluster: a }
            exp_annotations:
              summary: "a changed its leader 4 times in 15 minutes"
              description: "`masterd history` tells what ended each leadership. See docs/reference/findings.md#repeated-moves"
    promql_expr_test:
      - expr: count by (alertname, cluster) (last_over_time(ALERTS{alertstate="firing"}[30m]))
        eval_time: 30m
        exp_samples:
          - labels: '{alertname="MasterdFlapping",cluster="a"}'
            value: 1

  - name: what is over after a moment is no alert
    interval: 15s
    input_series:
      - { series: 'up{job="masterd",cluster="a",instance="a1"}', values: "1x10 0x4 1x25" }
      - { series: 'up{job="masterd",cluster="a",instance="a2"}', values: "1x40" }
      - {
          series: 'masterd_role{job="masterd",cluster="a",instance="a1",state="leader"}',
          values: "1x10 stale _x3 0x25",
        }
      - {
          series: 'masterd_role{job="masterd",cluster="a",instance="a2",state="leader"}',
          values: "0x11 1x28",
        }
      - {
          series: 'masterd_ready{job="masterd",cluster="a",instance="a1"}',
          values: "1x10 stale _x3 0 1x24",
        }
      - { series: 'masterd_ready{job="masterd",cluster="a",instance="a2"}', values: "1x40" }
      - {
          series: 'masterd_state_health{job="masterd",cluster="a",instance="a2",state="degraded"}',
          values: "_x12 0x4 1x2 0x22",
        }
      - {
          series: 'masterd_command_restarts_total{job="masterd",cluster="a",instance="a2"}',
          values: "0x12 1x4 2x24",
        }
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[10m])
        eval_time: 10m

  - name: one of three masters is down, which leaves a standby
    interval: 15s
    input_series:
      - { series: 'up{job="masterd",cluster="a",instance="a1"}', values: "1x20" }
      - { series: 'up{job="masterd",cluster="a",instance="a2"}', values: "1x20" }
      - { series: 'up{job="masterd",cluster="a",instance="a3"}', values: "0x20" }
      - {
          series: 'masterd_role{job="masterd",cluster="a",instance="a1",state="leader"}',
          values: "1x20",
        }
      - { series: 'masterd_ready{job="masterd",cluster="a",instance="a1"}', values: "1x20" }
      - { series: 'masterd_ready{job="masterd",cluster="a",instance="a2"}', values: "1x20" }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - labels: 'ALERTS{alertname="MasterdMasterDown",alertstate="firing",severity="warning",job="masterd",cluster="a",instance="a3"}'
            value: 1

  - name: the only standby cannot take over
    interval: 15s
    input_series:
      - { series: 'up{job="masterd",cluster="a",instance="a1"}', values: "1x20" }
      - { series: 'up{job="masterd",cluster="a",instance="a2"}', values: "1x20" }
      - {
          series: 'masterd_role{job="masterd",cluster="a",instance="a1",state="leader"}',
          values: "1x20",
        }
      - { series: 'masterd_ready{job="masterd",cluster="a",instance="a1"}', values: "1x20" }
      - { series: 'masterd_ready{job="masterd",cluster="a",instance="a2"}', values: "0x20" }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - labels: 'ALERTS{alertname="MasterdStandbyMissing",alertstate="firing",severity="warning",job="masterd",cluster="a"}'
            value: 1

  - name: a cluster of one master, without ZooKeeper
    interval: 15s
    input_series:
      - { series: 'up{job="masterd",cluster="a",instance="a1"}', values: "1x20" }
      - {
          series: 'masterd_role{job="masterd",cluster="a",instance="a1",state="leader"}',
          values: "1x20",
        }
      - { series: 'masterd_ready{job="masterd",cluster="a",instance="a1"}', values: "1x20" }
      - {
          series: 'masterd_session_state{job="masterd",cluster="a",instance="a1",state="none"}',
          values: "1x20",
        }
      - {
          series: 'masterd_session_state{job="masterd",cluster="a",instance="a1",state="connected"}',
          values: "0x20",
        }
      - {
          series: 'masterd_session_state{job="masterd",cluster="a",instance="a1",state="lost"}',
          values: "0x20",
        }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m

  - name: the state is degraded by a storage that fails
    interval: 15s
    input_series:
      - {
          series: 'masterd_state_health{job="masterd",cluster="a",instance="a1",state="degraded"}',
          values: "0x8 1x12",
        }
      - {
          series: 'masterd_state_errors_total{job="masterd",cluster="a",instance="a1"}',
          values: "0x8 1x12",
        }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - labels: 'ALERTS{alertname="MasterdStateDegraded",alertstate="firing",severity="warning",job="masterd",cluster="a",instance="a1",state="degraded"}'
            value: 1
          - labels: 'ALERTS{alertname="MasterdStorageFailing",alertstate="firing",severity="warning",job="masterd",cluster="a",instance="a1"}'
            value: 1

  - name: the leader's command ends again and again, until its master gives leadership away
    interval: 15s
    input_series:
      - {
          series: 'masterd_command_restarts_total{job="masterd",cluster="a",instance="a1"}',
          values: "0 1 2 3x17",
        }
      - {
          series: 'masterd_command_state{job="masterd",cluster="a",instance="a1",state="cooling-down"}',
          values: "0x12 1x8",
        }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 2m
        exp_samples:
          - labels: 'ALERTS{alertname="MasterdCommandRestarting",alertstate="firing",severity="warning",job="masterd",cluster="a",instance="a1"}'
            value: 1
      - expr: ALERTS{alertstate="firing",alertname="MasterdCommandGivenUp"}
        eval_time: 5m
        exp_samples:
          - labels: 'ALERTS{alertname="MasterdCommandGivenUp",alertstate="firing",severity="warning",job="masterd",cluster="a",instance="a1",state="cooling-down"}'
            value: 1

  - name: the command of the last master keeps failing, and that of another cluster has failed once
    interval: 15s
    input_series:
      - series: 'masterd_finding{job="masterd",cluster="a",name="command-failing",severity="critical"}'
        values: 1 1 stale 1 1 stale 1 1
      - series: 'masterd_finding{job="masterd",cluster="b",name="command-failing",severity="critical"}'
        values: 1 stale
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 1m
        exp_samples:
          - labels: 'ALERTS{alertname="MasterdCommandFailing",name="command-failing",alertstate="firing",severity="critical",job="masterd",cluster="a"}'
            value: 1

  - name: heartbeats go on taking longer than a tenth of the session timeout, or do for a minute
    interval: 15s
    input_series:
      - {
          series: 'masterd_session_timeout_seconds{job="masterd",cluster="a",instance="a1"}',
          values: "10x44 stale 10x30",
        }
      - {
          series: 'masterd_heartbeat_duration_seconds_bucket{job="masterd",cluster="a",instance="a1",le="1"}',
          values: "0+20x76",
        }
      - {
          series: 'masterd_heartbeat_duration_seconds_bucket{job="masterd",cluster="a",instance="a1",le="2.5"}',
          values: "0+25x76",
        }
      - {
          series: 'masterd_heartbeat_duration_seconds_bucket{job="masterd",cluster="a",instance="a1",le="+Inf"}',
          values: "0+25x76",
        }
      - {
          series: 'masterd_session_timeout_seconds{job="masterd",cluster="a",instance="a2"}',
          values: "10x76",
        }
      - {
          series: 'masterd_heartbeat_duration_seconds_bucket{job="masterd",cluster="a",instance="a2",le="1"}',
          values: "0+25x76",
        }
      - {
          series: 'masterd_heartbeat_duration_seconds_bucket{job="masterd",cluster="a",instance="a2",le="+Inf"}',
          values: "0+25x76",
        }
      - {
          series: 'masterd_session_timeout_seconds{job="masterd",cluster="a",instance="a3"}',
          values: "10x76",
        }
      - {
          series: 'masterd_heartbeat_duration_seconds_bucket{job="masterd",cluster="a",instance="a3",le="1"}',
          values: "0+25x20 500x4 525+25x51",
        }
      - {
          series: 'masterd_heartbeat_duration_seconds_bucket{job="masterd",cluster="a",instance="a3",le="2.5"}',
          values: "0+25x76",
        }
      - {
          series: 'masterd_heartbeat_duration_seconds_bucket{job="masterd",cluster="a",instance="a3",le="+Inf"}',
          values: "0+25x76",
        }
    promql_expr_test:
      - expr: count by (alertname, instance) (last_over_time(ALERTS{alertstate="pending"}[15m]))
        eval_time: 17m
        exp_samples:
          - labels: '{alertname="MasterdHeartbeatSlow",instance="a1"}'
            value: 1
          - labels: '{alertname="MasterdHeartbeatSlow",instance="a3"}'
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 17m
        exp_samples:
          - labels: 'ALERTS{alertname="MasterdHeartbeatSlow",alertstate="firing",severity="warning",job="masterd",cluster="a",instance="a1"}'
            value: 1
