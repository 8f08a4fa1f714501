import assert from "node:assert/strict";
import { formatFinding } from "../../../../src/hosts/init/host_checks.ts";
import { checkWatchdog } from "../../../../src/hosts/init/watchdog_checks.ts";

const WATCHDOG = { path: "/dev/watchdog", timeoutMs: 5000, masterCount: 1 };
const USABLE = { exists: "yes", writable: "yes", state: "inactive", nowayout: "0" };
const IPMI = { state: "", nowayout: "", ipmiNowayout: "N", ipmiAction: "reset" };

Deno.test("init rejects a watchdog that cannot work, and warns of what it cannot see", () => {
  const cases: [Record<string, string>, RegExp, Partial<Parameters<typeof checkWatchdog>[0]>?][] = [
    [{ "min_timeout": "", "max_timeout": "0" }, /^warning: .* was not opened/],
    [IPMI, /^warning: .* was not opened/],
    [{ ...IPMI, ipmiNowayout: "Y" }, /^error: .* nowayout=0/],
    [{ ...IPMI, ipmiAction: "none" }, /^error: .* action=reset/],
    [{ ...IPMI, state: "inactive", nowayout: "1" }, /^error: .* nowayout=0/],
    [{ exists: "" }, /^error: .* is missing/],
    [{ nowayout: "" }, /^error: .* is missing/],
    [{ nowayout: "1" }, /^error: .* nowayout=0/],
    [{ state: "active" }, /^error: .* is in use/],
    [{ state: "active" }, /^warning: .* is in use/, { isInstalled: true }],
    [{ writable: "" }, /^error: .* is not writable/],
    [{ writable: "" }, /^warning: .* install-units/, { hasSystemd: true }],
    [{ "min_timeout": "30" }, /^error: .*watchdog-timeout=30s/],
    [{ identity: "Software Watchdog" }, /^warning: .* softdog/],
    [{}, /^error: .* cannot serve 2 masters/, { watchdog: { ...WATCHDOG, masterCount: 2 } }],
  ];
  for (const [facts, expected, host] of cases) {
    const [first] = checkWatchdog({
      watchdog: WATCHDOG,
      watchdogFacts: { ...USABLE, ...facts },
      hasSystemd: false,
      isInstalled: false,
      ...host,
    });
    assert.match(formatFinding(first!), expected);
  }
});
