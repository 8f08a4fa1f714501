import assert from "node:assert/strict";
import { abortable } from "../../../../src/base/async/abortable.ts";
import { delay, sleep } from "../../../../src/base/async/delay.ts";
import { TEST_TIMEOUT_MS, testTimeout } from "../../../support/test_timeout.ts";

const never = new AbortController().signal;

Deno.test("delay() resolves after at least the given time", async () => {
  const startedAt = performance.now();
  await delay(5, { signal: never });
  // Timers use whole milliseconds, and performance.now() is more precise.
  assert.ok(performance.now() - startedAt >= 4);
});

Deno.test("delay() rejects with the reason of an aborted signal", async () => {
  const reason = new Error("enough");
  await assert.rejects(delay(60_000, { signal: AbortSignal.abort(reason) }), reason);
});

Deno.test("delay() rejects as soon as the signal aborts and leaves no timer", async () => {
  const controller = new AbortController();
  const waiting = delay(60_000, { signal: controller.signal });
  const reason = new Error("enough");
  controller.abort(reason);
  await assert.rejects(waiting, reason);
});

Deno.test("sleep() resolves as soon as its signal aborts", async () => {
  await abortable(sleep(2 * TEST_TIMEOUT_MS, AbortSignal.timeout(1)), testTimeout());
});
