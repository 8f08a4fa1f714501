import assert from "node:assert/strict";
import { tickTimeOf } from "../../../../src/diagnosis/preflight/quorum.ts";

Deno.test("tickTimeOf() derives the tick time from the default limits for session timeouts", () => {
  assert.equal(tickTimeOf(4000, 40_000), 2000);
  assert.equal(tickTimeOf(6000, 60_000), 3000);
  // The shortest session was requested with 1000 ms, which this server grants unchanged.
  assert.equal(tickTimeOf(1000, 4000), 200);
});

Deno.test("tickTimeOf() returns nothing if zoo.cfg sets these limits", () => {
  assert.equal(tickTimeOf(4000, 60_000), undefined);
  assert.equal(tickTimeOf(5000, 40_000), undefined);
  assert.equal(tickTimeOf(4000, 2_000_000_000), undefined);
});
