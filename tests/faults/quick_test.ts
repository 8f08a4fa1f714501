/**
 * A small version of the fault tests that runs from the sources and checks only safety, not times.
 */
import assert from "node:assert/strict";
import { LONG_SESSION_MS } from "../support/daemons/local_cluster.ts";
import { shortOrFull } from "../support/full_run.ts";
import { crash, crashWithGuards, terminate } from "./faults.ts";
import {
  assertFailover,
  assertNoFailures,
  assertShortFailover,
  startCluster,
} from "./small_cluster.ts";
import { crashOnce, release } from "./scenarios/crash.ts";
import { LINK_FAULTS, partitionOnce } from "./scenarios/partition.ts";
import { freezeOnce, freezeWithGuardsOnce } from "./scenarios/frozen.ts";
import { switchoverOnce } from "./scenarios/switchover.ts";

Deno.test("T16, T20: the command of a killed daemon is dead, with its child processes, before the next leader starts one", async () => {
  await using cluster = await startCluster({
    recorder: ["stray"],
    sessionTimeoutMs: LONG_SESSION_MS,
  });
  assertFailover(await crashOnce(cluster, { fault: crash }));
  assertFailover(await crashOnce(cluster, { fault: crashWithGuards, after: release }));
});

Deno.test("T16, T20: that also holds if nobody releases the session, so that it expires", async () => {
  await using cluster = await startCluster({ recorder: ["stray"] });
  await assertShortFailover(cluster, () => crashOnce(cluster, { fault: crashWithGuards }));
});

Deno.test("T17: a command that is slow to stop exits before the next leader starts its command", async () => {
  await using cluster = await startCluster({
    recorder: ["stubborn=300"],
    sessionTimeoutMs: LONG_SESSION_MS,
  });
  const outcome = await crashOnce(cluster, { fault: terminate });
  assertFailover(outcome);
  // Only the old command counts: on a busy machine, a late heartbeat can stop another one, too.
  assert.notEqual(cluster.commandLog.processes[0]!.termMs, undefined);
});

Deno.test("T2, T29, T32: a partitioned leader stops its command before another master leads", async () => {
  await using cluster = await startCluster();
  const basic = LINK_FAULTS.filter(({ title }) => /dropped|refused/.test(title));
  for (const link of shortOrFull(basic, LINK_FAULTS)) {
    await assertShortFailover(cluster, () => partitionOnce(cluster, link));
  }
});

Deno.test("T4, T5, T25: a frozen leader does not act as leader after it resumes", async () => {
  await using cluster = await startCluster();
  await assertShortFailover(cluster, () => freezeOnce(cluster));
  assertNoFailures(await freezeWithGuardsOnce(cluster));
});

Deno.test("masterd switchover changes the leader, and there are never two", async () => {
  await using cluster = await startCluster({ masters: 3, sessionTimeoutMs: LONG_SESSION_MS });
  for (let round = 0; round < shortOrFull(2, 3); round++) {
    assertFailover(await switchoverOnce(cluster, round));
  }
});
