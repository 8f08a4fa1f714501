/**
 * A small version of the fault tests that runs from the sources and checks only safety, not times.
 */
import assert from "node:assert/strict";
import { firstOrAll, shortOrFull } from "../support/full_run.ts";
import { crash, crashWithGuards, terminate } from "./faults.ts";
import type { Outcome } from "./outcome.ts";
import { startCluster } from "./small_cluster.ts";
import { crashOnce, release } from "./scenarios/crash.ts";
import {
  LINK_FAULTS,
  partitionBrieflyOnce,
  partitionFollowerOnce,
  partitionOnce,
} from "./scenarios/partition.ts";
import { freezeOnce, freezeWithGuardsOnce } from "./scenarios/frozen.ts";
import { interleaveOnce } from "./scenarios/random.ts";
import { rollingRestartOnce } from "./scenarios/rolling.ts";
import { switchoverOnce } from "./scenarios/switchover.ts";
import { apacheTest } from "../support/zookeeper_kind.ts";

function assertNoFailures(outcome: Outcome): void {
  assert.deepEqual(outcome.failures, []);
}

function assertFailover(outcome: Outcome): void {
  assertNoFailures(outcome);
  assert.equal(outcome.changes, 1);
  assert.ok(outcome.idleMs! > 0);
}

Deno.test("T16, T20: the command of a killed daemon is dead, with its child processes, before the next leader starts one", async () => {
  await using cluster = await startCluster({ recorder: ["stray"] });
  assertFailover(await crashOnce(cluster, { fault: crash }));
  assertFailover(await crashOnce(cluster, { fault: crashWithGuards, after: release }));
  // Without a release, the session expires.
  assertFailover(await crashOnce(cluster, { fault: crashWithGuards }));
});

Deno.test("T17: a command that is slow to stop exits before the next leader starts its command", async () => {
  await using cluster = await startCluster({ recorder: ["stubborn=300"] });
  const outcome = await crashOnce(cluster, { fault: terminate });
  assertFailover(outcome);
  // Only the old command counts: on a busy machine, a late heartbeat can stop another one, too.
  assert.notEqual(cluster.commandLog.processes[0]!.termMs, undefined);
});

Deno.test("T2, T29, T32: a partitioned leader stops its command before another master leads", async () => {
  await using cluster = await startCluster();
  const basic = LINK_FAULTS.filter(({ title }) => /dropped|refused/.test(title));
  for (const link of shortOrFull(basic, LINK_FAULTS)) {
    assertFailover(await partitionOnce(cluster, link));
  }
});

Deno.test("T4, T5, T25: a frozen leader does not act as leader after it resumes", async () => {
  await using cluster = await startCluster();
  assertFailover(await freezeOnce(cluster));
  assertNoFailures(await freezeWithGuardsOnce(cluster));
});

apacheTest(
  "T1: a leader connected to a partitioned follower stops before another master leads",
  async () => {
    await using cluster = await startCluster({ servers: 3, hasQuorumLinks: true });
    for (const mode of firstOrAll(1, ["drop", "hold-requests", "hold-replies"] as const)) {
      assertFailover(await partitionFollowerOnce(cluster, mode));
    }
  },
);

apacheTest(
  "a rolling restart of three servers and a short partition do not change the leader",
  async () => {
    await using cluster = await startCluster({ servers: 3, sessionTimeoutMs: 10_000 });
    const [linkFault] = LINK_FAULTS;
    const outcomes = [
      await rollingRestartOnce(cluster),
      await partitionBrieflyOnce(cluster, linkFault!),
    ];
    outcomes.forEach(assertNoFailures);
  },
);

Deno.test("masterd switchover changes the leader, and there are never two", async () => {
  await using cluster = await startCluster({ masters: 3 });
  for (let round = 0; round < 3; round++) assertFailover(await switchoverOnce(cluster, round));
});

apacheTest(
  "random interleavings of faults end with one leader, and there are never two",
  async () => {
    await using cluster = await startCluster({ servers: 3, masters: 3, hasQuorumLinks: true });
    const seed = Number(Deno.env.get("SEED") ?? crypto.getRandomValues(new Uint32Array(1))[0]);
    for (let index = 0; index < shortOrFull(1, 2); index++) {
      assertNoFailures(
        await interleaveOnce(cluster, seed + index),
      );
    }
  },
);
