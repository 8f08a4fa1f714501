import assert from "node:assert/strict";
import { Alarm } from "../../../../src/master/cluster_feed/cluster_feed.ts";
import { delay } from "../../../../src/base/async/delay.ts";

const { signal } = new AbortController();

/** Whether a wait outlasts a timer of 20 ms that starts after it. */
function isWaiting(next: Promise<void>): Promise<boolean> {
  let isPending = true;
  void next.then(() => isPending = false);
  return delay(20, { signal }).then(() => isPending);
}

Deno.test("Alarm.next() waits for a ring, and uses an earlier ring once", async () => {
  const alarm = new Alarm();
  alarm.ring();
  assert.equal(await isWaiting(alarm.next(60_000, signal)), false);
  const next = alarm.next(60_000, signal);
  assert.equal(await isWaiting(next), true);
  alarm.ring();
  assert.equal(await isWaiting(next), false);
});

Deno.test("Alarm.next() waits until its timeout", async () => {
  const startMs = performance.now();
  await new Alarm().next(50, signal);
  assert.ok(performance.now() - startMs >= 45);
});

Deno.test("Alarm.next() rejects with the signal's reason", async () => {
  const alarm = new Alarm();
  const stop = new AbortController();
  const next = alarm.next(60_000, stop.signal);
  stop.abort(new Error("over"));
  await assert.rejects(next, /over/);
  await assert.rejects(alarm.next(1, stop.signal), /over/);
});
