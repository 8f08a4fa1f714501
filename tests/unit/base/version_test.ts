import assert from "node:assert/strict";
import { isTooOld, OLDEST_PEER, VERSION } from "../../../src/base/version.ts";

Deno.test("isTooOld() accepts the oldest peer and all later versions", () => {
  assert.deepEqual([OLDEST_PEER, VERSION, "0.10.0", "1.0.0-rc1"].filter(isTooOld), []);
});

Deno.test("isTooOld() rejects earlier versions, and those that cannot be read", () => {
  for (const version of ["0.8.0", "0.8.12", "0.1.0", "unknown", "9", "", null, undefined]) {
    assert.ok(isTooOld(version), `${version}`);
  }
});
