import { Counter, Histogram, type Registry } from "prom-client";

/** Registers the counters and histograms. */
export function registerEvents(registry: Registry) {
  const registers = [registry];
  return {
    heartbeatFailures: new Counter({
      name: "masterd_heartbeat_failures_total",
      help: "Writes of the heartbeat that were not acknowledged.",
      registers,
    }),
    connectionLosses: new Counter({
      name: "masterd_connection_losses_total",
      help: "Lost connections to ZooKeeper; a session survives most of them.",
      registers,
    }),
    droppedLogLines: new Counter({
      name: "masterd_log_lines_dropped_total",
      help: "Lines of the log that were dropped, because its disk or its reader did not take them.",
      registers,
    }),
    leaderships: new Counter({
      name: "masterd_leaderships_total",
      help: "Leaderships of this master that were published.",
      registers,
    }),
    leaderChanges: new Counter({
      name: "masterd_leader_changes_total",
      help: "Changes of the leader that this master observed.",
      registers,
    }),
    unmeasuredFailovers: new Counter({
      name: "masterd_failovers_unmeasured_total",
      help: "Changes of the leader after a gap of unknown length, which no duration includes.",
      registers,
    }),
    commandRestarts: new Counter({
      name: "masterd_command_restarts_total",
      help: "Restarts of the leader's command after an unexpected exit.",
      registers,
    }),
    fenceEvents: new Counter({
      name: "masterd_fence_events_total",
      help:
        "Results of this master's fence agent, and takeovers that relied on an operator or a watchdog.",
      labelNames: ["event"],
      registers,
    }),
    storageFailures: new Counter({
      name: "masterd_state_errors_total",
      help: "Failures of the storage that holds the state.",
      registers,
    }),
    // A quorum write takes a few milliseconds; the client leaves a server after a third of the session timeout.
    heartbeatSeconds: new Histogram({
      name: "masterd_heartbeat_duration_seconds",
      help: "Time from sending a write of the heartbeat until the quorum acknowledged it.",
      buckets: [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
      registers,
    }),
    // Failover takes tens of milliseconds after a crash, and the session timeout after the loss of a host.
    failoverSeconds: new Histogram({
      name: "masterd_failover_duration_seconds",
      help: "Time without a leader between two leaders, from the last evidence of service if the " +
        "first one fell silent; only if this master has observed all of that time.",
      buckets: [0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100],
      registers,
    }),
  };
}
