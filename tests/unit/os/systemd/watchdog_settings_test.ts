import assert from "node:assert/strict";
import { watchdogReachOf } from "../../../../src/os/systemd/watchdog_settings.ts";

Deno.test("watchdogReachOf() tells whether the watchdog kills the command", () => {
  const cases = [
    ["KillMode=mixed\nWatchdogSignal=18\nTimeoutAbortUSec=1ms\n", "all"],
    ["KillMode=control-group\nWatchdogSignal=9\n", "all"],
    ["KillMode=mixed\nWatchdogSignal=9\nTimeoutAbortUSec=1ms\n", "outdated-unit"],
    ["KillMode=mixed\nWatchdogSignal=18\nTimeoutAbortUSec=1min 30s\n", "outdated-unit"],
    ["KillMode=process\nWatchdogSignal=18\nTimeoutAbortUSec=1ms\n", "outdated-unit"],
    ["KillMode=mixed\n", "old-systemd"],
    ["", undefined],
  ] as const;
  for (const [properties, reach] of cases) assert.equal(watchdogReachOf(properties), reach);
});
