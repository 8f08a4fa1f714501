import assert from "node:assert/strict";
import { clockOf } from "../../../../src/diagnosis/checks/zookeeper.ts";

const NOW = 1_000_000_000_000;
const OPTIONS = { sessionTimeoutMs: 10_000, hasHeartbeats: true, now: NOW };

/** Timestamps of consecutive transactions, in milliseconds before now. */
function stamps(...agesMs: number[]) {
  return agesMs.map((ageMs, index) => ({ zxid: BigInt(index), atMs: NOW - ageMs })).reverse();
}

Deno.test("clockOf() reports no problem if timestamps increase with the transactions", () => {
  const clock = clockOf(stamps(90_000, 3000, 3000, 400), OPTIONS);
  assert.deepEqual([clock?.stepMs, clock?.offset], [0, { ms: -400, uncertaintyMs: 10_000 }]);
  assert.equal(clockOf([], OPTIONS), undefined);
});

Deno.test("clockOf() reports the maximum by which the clock was set back", () => {
  assert.equal(clockOf(stamps(90_000, 3000, 60_000, 1000), OPTIONS)?.stepMs, -57_000);
});

Deno.test("clockOf() reports the offset of the clock only if the timestamp is recent", () => {
  const silent = { ...OPTIONS, hasHeartbeats: false };
  assert.equal(clockOf(stamps(90_000), silent)?.offset, undefined);
  assert.deepEqual(clockOf(stamps(-30_000), silent)?.offset, { ms: 30_000, uncertaintyMs: 0 });
});
