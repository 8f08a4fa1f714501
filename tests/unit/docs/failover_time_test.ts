/** Keeps the times in the manual equal to those that `init` chooses. */
import assert from "node:assert/strict";
import { KEYS } from "../../../src/config/keys.ts";
import { leaseBudget } from "../../../src/election/lease.ts";
import { describeStuns, describeTiming, planTiming } from "../../../src/hosts/init/timing.ts";
import { reservedCleanupMs, unitWatchdogMs } from "../../../src/supervisor/lease_reserve.ts";
import { defaultTimeoutMs } from "../../../src/supervisor/watchdog/timing.ts";
import { ROOT } from "./pages.ts";
import { planOfSetup, SETUPS } from "../../support/manual_setups.ts";

const PAGE = await Deno.readTextFile(new URL("docs/failover-time.md", ROOT));
const UNIT = [KEYS.jobmanagerUnits.name, "nginx"] as const;
const KILLED = [KEYS.jobmanagerCleanupReserve.name, "if-needed"] as const;

/** Rounded down, as `init` prints it. */
function seconds(ms: number): string {
  return `${Math.floor(ms / 100) / 10} s`;
}

async function timesOf(options: string): Promise<string[]> {
  const { timing, settings } = await planOfSetup(options);
  const { name, parse, default: usual } = KEYS.jobmanagerAfterStopTimeout;
  const hasCleanup = [KEYS.jobmanagerUnits, KEYS.jobmanagerAfterStop].some((key) =>
    settings.has(key.name)
  );
  const cleanupMs = hasCleanup ? parse(settings.get(name) ?? usual!, { homeDir: "/" }) : 0;
  const watchdog = settings.has(KEYS.watchdog.name) ? seconds(defaultTimeoutMs(cleanupMs)) : "-";
  return [seconds(timing.sessionTimeoutMs), seconds(timing.toleratedMs), watchdog];
}

Deno.test("the table of failover times has what init chooses", async () => {
  const rows = [...PAGE.matchAll(/^\| (.+?) +\| ([\d.]+ s) +\| ([\d.]+ s) +\| (.+?) +\|$/gm)];
  assert.deepEqual(rows.map(([, name]) => name), Object.keys(SETUPS));
  for (const [, name, ...times] of rows) {
    for (const options of SETUPS[name!]!) assert.deepEqual(await timesOf(options), times, options);
  }
});

Deno.test("the README and the time line have the timing of the tutorial's cluster", async () => {
  const { timing } = await planOfSetup("--unit nginx --virtual-ip 10.0.0.9/24 --secure");
  const { sessionTimeoutMs, toleratedMs } = timing;
  const { heldMs, marginMs, singleIntervalMs } = leaseBudget(timing);
  const page = await Deno.readTextFile(new URL("docs/how-it-works.md", ROOT));
  const axis = /^ +0 +([\d. ]+)\nsession /m.exec(page)![1]!.split(/ +/);
  assert.deepEqual(
    axis.map((time) => Math.round(Number(time) * 1000)),
    [toleratedMs, heldMs, sessionTimeoutMs],
  );
  const text = (page + await Deno.readTextFile(new URL("README.md", ROOT))).replace(/\s+/g, " ");
  const phrases = Object.entries({
    "the session timeout is": sessionTimeoutMs,
    "Of that,": marginMs,
    "interval of": singleIntervalMs,
    "the lease ends": sessionTimeoutMs - heldMs,
    "a stall of about": toleratedMs,
    "In this cluster, that time is": sessionTimeoutMs,
  }).map(([phrase, ms]) => `${phrase} ${seconds(ms)}`);
  assert.deepEqual(phrases.filter((phrase) => !text.includes(phrase)), []);
});

Deno.test("each failover time of the manual tolerates its stun in all setups without a watchdog", () => {
  const rows = [...PAGE.matchAll(/^\| (\d+) s +\| `(\d+)s`/gm)];
  assert.equal(rows.length, 4);
  const address = [KEYS.virtualIp.name, "10.0.0.9/24"] as const;
  const setups = [
    [[], 0],
    [[UNIT, KILLED], reservedCleanupMs(2000, { endsWithKill: true })],
    [[
      UNIT,
    ], 2000],
  ] as const;
  for (const [, stun, seconds] of rows) {
    for (const [settings, afterStopMs] of setups) {
      const given = new Map<string, string>([...settings, address]);
      const timing = planTiming(
        given,
        Math.max(1000 * Number(seconds), planTiming(given).sessionTimeoutMs),
      );
      // The last notification of systemd can be a tenth of its timeout old.
      const watchdogMs = 0.9 * unitWatchdogMs(timing, { ...timing, afterStopMs });
      assert.ok(Math.min(timing.toleratedMs, watchdogMs) > 1000 * Number(stun), `${stun} s`);
    }
  }
});

Deno.test("init points to that table only on virtual machines", () => {
  const hint = (...kinds: (string | undefined)[]) =>
    describeStuns(kinds.map((virtualization) => ({ virtualization })));
  assert.match(hint("none", "vmware")!, /failover-time.md#choose-a-time/);
  assert.equal(hint("none", "docker", "container-other", "", undefined), undefined);
});

Deno.test("describeTiming() promises no tolerance for a stalled host that a watchdog resets earlier", () => {
  assert.match(
    describeTiming(12_000, 4800, { hasWatchdog: true }),
    /whose network stalls .* 4\.8 s/,
  );
  assert.match(describeTiming(3300, 2500, { hasWatchdog: false }), /whose host or network stalls/);
});
