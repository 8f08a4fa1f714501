import assert from "node:assert/strict";
import { SHORT_SESSION_MS } from "../support/daemons/local_cluster.ts";
import { RecorderClock } from "../support/recorder/recorder_clock.ts";
import { Cluster, type ClusterOptions } from "./cluster.ts";
import { SOURCE_PROGRAM } from "../support/daemons/program.ts";
import type { Outcome } from "./outcome.ts";

/** Starts a cluster from the sources, by default two masters and one ZooKeeper server. */
export async function startCluster(options: Partial<ClusterOptions> = {}): Promise<Cluster> {
  const clock = await RecorderClock.calibrate();
  const small = {
    program: SOURCE_PROGRAM,
    sessionTimeoutMs: SHORT_SESSION_MS,
    servers: 1,
    masters: 2,
    clock,
  };
  return await Cluster.start({ ...small, ...options });
}

export function assertNoFailures(outcome: Outcome): void {
  assert.deepEqual(outcome.failures, []);
}

export function assertFailover(outcome: Outcome): void {
  assertNoFailures(outcome);
  assert.equal(outcome.changes, 1);
  assert.ok(outcome.idleMs! > 0);
}
