import assert from "node:assert/strict";
import { abortable, sleep, withTimeout } from "../../../../src/zookeeper/client/deadline.ts";

const sanitized = { sanitizeOps: true, sanitizeResources: true };
const never = new AbortController().signal;
const reason = new Error("too slow");

function endOf(signal: AbortSignal): Promise<never> {
  return abortable(new Promise<never>(() => {}), signal);
}

Deno.test(
  "withTimeout() returns the operation's result and leaves no timer",
  sanitized,
  async () => {
    const limit = { ms: 60_000, reason, signal: never };
    assert.equal(await withTimeout(limit, () => Promise.resolve(5)), 5);
  },
);

Deno.test("withTimeout() aborts the operation with the reason at its timeout", async () => {
  await assert.rejects(withTimeout({ ms: 1, reason, signal: never }, endOf), reason);
});

Deno.test(
  "withTimeout() aborts the operation when the caller's signal aborts",
  sanitized,
  async () => {
    const controller = new AbortController();
    const act = withTimeout({ ms: 60_000, reason, signal: controller.signal }, endOf);
    controller.abort(new Error("stop"));
    await assert.rejects(act, /stop/);
  },
);

Deno.test("withTimeout() leaves no timer when the operation throws", sanitized, async () => {
  const limit = { ms: 60_000, reason, signal: never };
  await assert.rejects(withTimeout(limit, () => Promise.reject(new Error("failed"))), /failed/);
});

Deno.test("abortable() settles as the promise does", async () => {
  assert.equal(await abortable(Promise.resolve(5), never), 5);
  assert.equal(await abortable(Promise.resolve(5), undefined), 5);
  await assert.rejects(abortable(Promise.reject(new Error("failed")), never), /failed/);
});

Deno.test("abortable() does not wait when the signal aborts", async () => {
  const controller = new AbortController();
  const waiting = endOf(controller.signal);
  controller.abort(new Error("stop"));
  await assert.rejects(waiting, /stop/);
  await assert.rejects(endOf(controller.signal), /stop/);
});

Deno.test("abortable() handles a rejection after the abort", async () => {
  const late = Promise.withResolvers<never>();
  await assert.rejects(abortable(late.promise, AbortSignal.abort(new Error("stop"))), /stop/);
  // An unhandled rejection would end the test run.
  late.reject(new Error("late"));
  await Promise.allSettled([late.promise]);
});

Deno.test("sleep() resolves after the given time", sanitized, () => sleep(1, never));

Deno.test("sleep() resolves when its signal aborts", sanitized, async () => {
  const controller = new AbortController();
  const pausing = sleep(60_000, controller.signal);
  controller.abort();
  await pausing;
  await sleep(60_000, controller.signal);
});
