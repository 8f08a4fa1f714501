import assert from "node:assert/strict";
import { untilTickMs } from "../../../../src/base/async/delay.ts";

Deno.test("untilTickMs() ends at a multiple of the interval, and skips one that is about to come", () => {
  const { now } = performance;
  using _ = { [Symbol.dispose]: () => performance.now = now };
  const pauses = [0, 3, 500, 940, 999, 1003].map((ms) => {
    performance.now = () => ms;
    return untilTickMs(1000);
  });
  assert.deepEqual(pauses, [1000, 997, 500, 60, 1001, 997]);
});
