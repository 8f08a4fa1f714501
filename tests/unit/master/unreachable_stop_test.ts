import assert from "node:assert/strict";
import { untilStopIsOverdue } from "../../../src/master/unreachable_stop.ts";
import { testTimeout } from "../../support/test_timeout.ts";

Deno.test("untilStopIsOverdue() counts from the last loss of the addresses", async () => {
  const answers = [true, false];
  let lostAt: number | undefined;
  await untilStopIsOverdue({
    isUnreachable: () => answers.shift() ?? Boolean(lostAt ??= performance.now()),
    hasSuccessor: () => Promise.resolve(true),
    limitMs: () => 400,
  }, testTimeout());
  assert.ok(performance.now() - lostAt! >= 399);
});

Deno.test("untilStopIsOverdue() waits until ZooKeeper shows a successor", async () => {
  let reads = 0;
  await untilStopIsOverdue({
    isUnreachable: () => true,
    hasSuccessor: () =>
      ++reads === 1 ? Promise.reject(new Error("lost")) : Promise.resolve(reads === 3),
    limitMs: () => 0,
  }, testTimeout());
  assert.equal(reads, 3);
});
