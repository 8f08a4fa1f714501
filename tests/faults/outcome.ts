import type { ObservedLeadership } from "../support/recorder/command_log.ts";
import type { Cluster } from "./cluster.ts";

/** The result of one fault injection. */
export interface Outcome {
  /** Time from the fault until the next command started; undefined if no failover was expected. */
  takeoverMs?: number;
  /** Time without a running command. */
  idleMs?: number;
  /** The baseline just before the fault. */
  baselineMs?: number;
  /** The longest time during which two commands ran; undefined if that never happened. */
  overlapMs?: number;
  /** Number of leader changes and of commands that were stopped. */
  changes: number;
  stops: number;
  /** Violations of the guarantees. */
  failures: readonly string[];
}

/** Checks everything that happened in a cluster since `startRun`. */
export function judge(cluster: Cluster, options: { mayOverlap?: boolean } = {}): Outcome {
  const { commandLog, staleAnswers } = cluster;
  const { overlaps, leaderships, processes } = commandLog;
  const failures = (options.mayOverlap ? [] : overlaps).map(({ first, second, lengthMs }) =>
    `epochs ${first.epoch} (pid ${first.pid}) and ${second.epoch} (pid ${second.pid}) ` +
    `ran at the same time for ${lengthMs.toFixed(1)} ms`
  );
  const [stale] = staleAnswers;
  if (stale) {
    const asked = stale.askedMs.toFixed(1);
    failures.push(
      `${stale.master} said at ${asked} that it leads with epoch ${stale.epoch}, ` +
        `and ${staleAnswers.length - 1} more times after another did`,
    );
  }
  const longest = Math.max(...overlaps.map(({ lengthMs }) => lengthMs));
  return {
    baselineMs: cluster.baselineMs,
    overlapMs: overlaps.length > 0 ? longest : undefined,
    changes: leaderships.length - 1,
    stops: processes.filter(({ termMs }) => termMs !== undefined).length,
    failures,
  };
}

/** Returns the result of a fault that causes a failover. */
export function judgeFailover(
  cluster: Cluster,
  facts: { beganMs: number; epoch: bigint; next: ObservedLeadership; mayOverlap?: boolean },
): Outcome {
  const outcome = judge(cluster, facts);
  const before = cluster.commandLog.leaderships.find(({ epoch }) => epoch === facts.epoch);
  const takeoverMs = facts.next.firstMs - facts.beganMs;
  return { ...outcome, takeoverMs, idleMs: before && facts.next.firstMs - before.lastMs };
}

/** Returns the result of a fault that must not cause a failover. */
export function judgeNoFailover(cluster: Cluster): Outcome {
  const outcome = judge(cluster);
  const { changes, stops } = outcome;
  const starts = cluster.commandLog.leaderships.reduce(
    (sum, leadership) => sum + leadership.starts,
    0,
  );
  const isMoved = changes > 0 || stops > 0 || starts > 0;
  const moved = `leadership changed ${changes} times, the command was stopped ${stops} times ` +
    `and started ${starts} times`;
  return isMoved ? { ...outcome, failures: [...outcome.failures, moved] } : outcome;
}
