import assert from "node:assert/strict";
import { ENVIRONMENT_VARIABLES } from "../../../../src/config/environment.ts";
import {
  readWatchdogReach,
  watchdogReachOf,
} from "../../../../src/os/systemd/watchdog_settings.ts";

Deno.test("watchdogReachOf() tells whether the watchdog kills the command", () => {
  const cases = [
    ["KillMode=mixed\nWatchdogSignal=18\nTimeoutAbortUSec=1ms\n", "all"],
    ["KillMode=control-group\nWatchdogSignal=9\n", "all"],
    ["KillMode=mixed\nWatchdogSignal=9\nTimeoutAbortUSec=1ms\n", "outdated-unit"],
    ["KillMode=mixed\nWatchdogSignal=18\nTimeoutAbortUSec=1min 30s\n", "outdated-unit"],
    ["KillMode=process\nWatchdogSignal=18\nTimeoutAbortUSec=1ms\n", "outdated-unit"],
    ["KillMode=mixed\n", "old-systemd"],
    [
      "systemd 257 (257.8)\nKillMode=mixed\nWatchdogSignal=18\nTimeoutAbortUSec=1ms\nExecStartPost={ masterd-thaw }\n",
      "all",
    ],
    ["systemd 256 (256.8)\nKillMode=mixed\nWatchdogSignal=18\nTimeoutAbortUSec=1ms\n", "all"],
    [
      "systemd 257 (257.8)\nKillMode=mixed\nWatchdogSignal=18\nTimeoutAbortUSec=1ms\n",
      "unless-frozen",
    ],
    [
      "systemd 258 (258.1)\nKillMode=mixed\nWatchdogSignal=18\nTimeoutAbortUSec=1ms\n",
      "outdated-unit",
    ],
    [
      "KillMode=control-group\nWatchdogSignal=9\nExecStartPost={ masterd-thaw ; status=1 }\n",
      "unless-frozen",
    ],
    ["", undefined],
  ] as const;
  for (const [properties, reach] of cases) assert.equal(watchdogReachOf(properties), reach);
});

Deno.test("readWatchdogReach() finds its service manager by variables that a daemon gets", async () => {
  const read = new Set<string | symbol>();
  const environment = new Proxy({}, { get: (_, name) => void read.add(name) });
  await readWatchdogReach(environment, new AbortController().signal);
  assert.ok(read.has("MANAGERPID"));
  assert.deepEqual([...read.difference(new Set(ENVIRONMENT_VARIABLES))], []);
});
