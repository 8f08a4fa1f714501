import assert from "node:assert/strict";
import { DeadlineTimer } from "../../../../src/base/async/deadline_timer.ts";
import { sleep } from "../../../../src/base/async/delay.ts";
import { monotonicNow } from "../../../../src/base/clock.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { abortable } from "../../../../src/base/async/abortable.ts";

const never = new AbortController().signal;

for (const [name, firstMs] of [["later", 1], ["earlier", 3_600_000]] as const) {
  Deno.test(`DeadlineTimer is due at the last time that was set, if that is ${name}`, async () => {
    const due = Promise.withResolvers<number>();
    using timer = new DeadlineTimer(() => due.resolve(monotonicNow()));
    const dueAt = monotonicNow() + 30;
    timer.set(monotonicNow() + firstMs);
    timer.set(dueAt);
    assert.ok(await abortable(due.promise, testTimeout()) >= dueAt);
  });
}

Deno.test("DeadlineTimer is not due after Infinity was set, or after it was disposed of", async () => {
  let calls = 0;
  using cleared = new DeadlineTimer(() => calls++);
  cleared.set(0);
  cleared.set(Infinity);
  {
    using disposed = new DeadlineTimer(() => calls++);
    disposed.set(0);
  }
  // Timers fire in order.
  await sleep(5, never);
  assert.equal(calls, 0);
});

Deno.test("DeadlineTimer that is put off regularly is due only after that has ended", async () => {
  const due = Promise.withResolvers<number>();
  let now = 0;
  using timer = new DeadlineTimer(() => due.resolve(now), () => now);
  for (; now < 100; now += 10) timer.set(now + 30);
  await sleep(40, never);
  now = 120;
  assert.equal(await abortable(due.promise, testTimeout()), 120);
});
