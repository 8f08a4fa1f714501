import assert from "node:assert/strict";
import { StartTime } from "../../../src/master/node_status.ts";

Deno.test("clockStepMs() returns how far the wall clock was changed, excluding elapsed time", () => {
  const start = new StartTime();
  assert.ok(Math.abs(start.clockStepMs()) < 1000);
  const { now } = Date;
  try {
    Date.now = () => now() - 3_600_000;
    assert.ok(Math.abs(start.clockStepMs() + 3_600_000) < 1000);
    assert.equal(start.oldClockStepMs(0), 0);
    assert.equal(start.oldClockStepMs(3_599_000), 0);
    assert.ok(Math.abs(start.oldClockStepMs(3_600_000) + 3_600_000) < 1000);
  } finally {
    Date.now = now;
  }
});
