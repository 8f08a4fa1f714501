import assert from "node:assert/strict";
import { SHORT_SESSION_MS } from "../support/daemons/local_cluster.ts";
import { RecorderClock } from "../support/recorder/recorder_clock.ts";
import { Cluster, type ClusterOptions } from "./cluster.ts";
import { SOURCE_PROGRAM } from "../support/daemons/program.ts";
import { TEST_TIMEOUT_MS } from "../support/test_timeout.ts";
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
    takeoverLimitMs: TEST_TIMEOUT_MS,
  };
  return await Cluster.start({ ...small, ...options });
}

export function assertNoFailures(outcome: Outcome): void {
  assert.deepEqual(outcome.failures, []);
}

export function assertFailover(outcome: Outcome): void {
  assertNoFailures(outcome);
  assert.equal(outcome.changes, 1, `the leader has changed ${outcome.changes} times`);
  assert.ok(outcome.idleMs! > 0);
}

const ATTEMPTS = 3;

/**
 * Like `assertFailover()`, for a fault that needs a short session. The next leader has that session, too, so one stall
 * of 3.3 s or writes of 650 ms end its lease. It is then right to give up, which is a second change of the leader. Only
 * such a run is repeated, and only if it has violated no guarantee.
 */
export async function assertShortFailover(
  cluster: Cluster,
  run: () => Promise<Outcome>,
): Promise<void> {
  for (let attempt = 1;; attempt++) {
    const outcome = await run();
    const between = cluster.commandLog.leaderships.slice(1, outcome.changes);
    const isStalled = between.length > 0 &&
      between.every(({ epoch }) => cluster.masters.some((master) => master.hasLostLease(epoch)));
    if (!isStalled || attempt === ATTEMPTS) return assertFailover(outcome);
    assertNoFailures(outcome);
    console.log(`Repeating the fault, because the lease of epoch ${between[0]!.epoch} has expired`);
  }
}
