import assert from "node:assert/strict";
import { delay } from "../../../src/base/async/delay.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import { shortOrFull } from "../../support/full_run.ts";
import { assertComplete, RunningStore } from "./running_store.ts";

/** Set KILLS=500 for a long run. */
const ROUNDS = Number(Deno.env.get("KILLS") ?? shortOrFull(5, 20));
const { signal } = new AbortController();

Deno.test(`durable data survives ${ROUNDS} times kill -9 while log and snapshots are written`, async () => {
  await using directory = await TestDirectory.create();
  let durableZxid = 0n;
  let snapshots = 0;
  for (let round = 0; round < ROUNDS; round++) {
    await using running = new RunningStore(directory.path(), {
      recordsPerSnapshot: 300,
      segmentBytes: 300_000,
    });
    // After a snapshot in every second round, however slow the machine is.
    await running.until((line) => line.startsWith(round % 2 === 0 ? "durable " : "snapshot "));
    // At a random time, which varies between runs on purpose.
    await delay(Math.random() * 100, { signal });
    await running.kill();
    if (running.durableZxid > durableZxid) durableZxid = running.durableZxid;
    snapshots += running.received.length;
    await assertComplete(directory.path(), durableZxid);
  }
  assert.ok(snapshots > 0, "no snapshot was taken");
});
