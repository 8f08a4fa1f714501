import assert from "node:assert/strict";
import { TestProcess } from "../../support/process.ts";

Deno.test("TestProcess.start() names a missing program immediately", () => {
  assert.throws(() => TestProcess.start("no-such-server"), /This test needs no-such-server/);
});
