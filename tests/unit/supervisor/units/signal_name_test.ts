import assert from "node:assert/strict";
import { withSignal } from "../../../../src/supervisor/units/systemctl.ts";

Deno.test("withSignal() names the signal that has ended a unit, but not that of its stop", () => {
  const text = (Result: string, ExecMainCode: string, ExecMainStatus: string): string =>
    withSignal("failed", { Result, ExecMainCode, ExecMainStatus });
  assert.equal(text("core-dump", "3", "11"), "failed: SIGSEGV ended its main process");
  assert.equal(text("signal", "2", "6"), "failed: SIGABRT ended its main process");
  assert.equal(text("signal", "2", "40"), "failed: signal 40 ended its main process");
  assert.equal(text("exit-code", "1", "11"), "failed");
  assert.equal(text("timeout", "2", "15"), "failed");
  assert.equal(text("core-dump", "2", "15"), "failed");
});
