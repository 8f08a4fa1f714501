import assert from "node:assert/strict";
import { Alarm } from "../../../src/os/alarm.ts";
import { monotonicNow } from "../../../src/base/clock.ts";

const HOUR_MS = 3_600_000;

Deno.test("an Alarm rings at the earliest time that was set, and can be set again", async () => {
  let rung = Promise.withResolvers<void>();
  using alarm = new Alarm(() => rung.resolve());
  for (let round = 0; round < 2; round++) {
    for (const ms of [HOUR_MS, 5, HOUR_MS, Infinity]) alarm.set(monotonicNow() + ms);
    await rung.promise;
    rung = Promise.withResolvers();
  }
});

Deno.test("a disposed Alarm does not ring", async () => {
  const rung = Promise.withResolvers<void>();
  const disposed = new Alarm(() => assert.fail("it rang"));
  disposed.set(0);
  disposed[Symbol.dispose]();
  disposed.set(-1);
  using later = new Alarm(rung.resolve);
  later.set(monotonicNow() + 5);
  await rung.promise;
});
