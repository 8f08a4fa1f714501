import assert from "node:assert/strict";
import { delay } from "../../../../src/base/async/delay.ts";
import { monotonicNow } from "../../../../src/base/clock.ts";
import { Downtime } from "../../../../src/master/history/downtime.ts";
import { testTimeout } from "../../../support/test_timeout.ts";

Deno.test("the downtime of a leader with a stopped program excludes its time as a standby", async () => {
  const downtime = new Downtime();
  downtime.observe({ kind: "idle" }, []);
  await delay(50, { signal: testTimeout() });
  const electedAt = monotonicNow();
  downtime.published();
  assert.ok(downtime.ms! <= Math.ceil(monotonicNow() - electedAt));
});
