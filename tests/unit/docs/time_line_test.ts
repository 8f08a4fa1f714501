/** Keeps the figures of "How it works" equal to the timing that `init` chooses. */
import assert from "node:assert/strict";
import { KEYS } from "../../../src/config/keys.ts";
import { leaseBudget } from "../../../src/election/lease.ts";
import { describeTiming, type PlannedTiming, planTiming } from "../../../src/hosts/init/timing.ts";
import { defaultTimeoutMs, resetWithinMs } from "../../../src/supervisor/watchdog/timing.ts";
import { ROOT } from "./pages.ts";

const PAGE = await Deno.readTextFile(new URL("docs/how-it-works.md", ROOT));
/** The times above each picture, in milliseconds. */
const [UNIT_AXIS, COMMAND_AXIS, WATCHDOG_AXIS] = [...PAGE.matchAll(/^ +0 +([\d. ]+)\nsession /gm)]
  .map(([, times]) => times!.split(/ +/).map((time) => Math.round(Number(time) * 1000)));

/** The times of SIGTERM and SIGKILL. */
function signalTimes({ toleratedMs, stopGraceMs }: PlannedTiming): [number, number] {
  return [toleratedMs, toleratedMs + stopGraceMs!];
}

function assertFigures(msAfterPhrase: Record<string, number>): void {
  const text = PAGE.replace(/\s+/g, " ");
  const expected = Object.entries(msAfterPhrase).map(([phrase, ms]) => `${phrase} ${ms / 1000} s`);
  assert.deepEqual(expected.filter((phrase) => !text.includes(phrase)), []);
}

Deno.test("the first time line has the timing of init with a unit", () => {
  const timing = planTiming(new Map([[KEYS.jobmanagerUnits.name, "nginx"]]));
  const { heldMs, marginMs, singleIntervalMs } = leaseBudget(timing);
  assert.deepEqual(UNIT_AXIS, [timing.toleratedMs, heldMs, timing.sessionTimeoutMs]);
  assertFigures({
    "the session timeout is": timing.sessionTimeoutMs,
    "margin of": marginMs,
    "interval of": singleIntervalMs,
    "That leaves": heldMs,

    "a stall of about": Math.floor(timing.toleratedMs / 100) * 100,
  });
});

Deno.test("the second time line has the timing of init with a command", () => {
  const timing = planTiming(new Map());
  assert.deepEqual(COMMAND_AXIS, [...signalTimes(timing), timing.sessionTimeoutMs]);
  assertFigures({ "so `init` chooses": timing.sessionTimeoutMs });
});

Deno.test("the README has the failover times of init", async () => {
  const readme = (await Deno.readTextFile(new URL("README.md", ROOT))).replace(/\s+/g, " ");
  const unit = [KEYS.jobmanagerUnits.name, "nginx"] as const;
  const watchdog = [KEYS.watchdog.name, "/dev/watchdog"] as const;
  const times = [
    planTiming(new Map()),
    planTiming(new Map(), undefined, { isSecure: true }),
    ...[[unit], [watchdog], [unit, watchdog]].map((settings) => planTiming(new Map(settings))),
  ].map(({ sessionTimeoutMs }) => `${sessionTimeoutMs / 1000} s`);
  assert.deepEqual(
    /after the loss of a host.*? - /.exec(readme)?.[0].match(/\d[\d.]* s\b/g),
    times,
  );
});

Deno.test("the third time line has the timing of init with a hook and a watchdog", () => {
  const timing = planTiming(
    new Map([[KEYS.jobmanagerAfterStop.name, "true"], [KEYS.watchdog.name, "/dev/watchdog"]]),
  );
  const hookTimeout = KEYS.jobmanagerAfterStopTimeout;
  const hookMs = hookTimeout.parse(hookTimeout.default!, { homeDir: "/" });
  const watchdogMs = defaultTimeoutMs(hookMs);
  const { heldMs } = leaseBudget(timing);
  assert.deepEqual(WATCHDOG_AXIS, [
    ...signalTimes(timing),
    heldMs - resetWithinMs(watchdogMs),
    heldMs,
    timing.sessionTimeoutMs,
  ]);
  assertFigures({
    "a session timeout of": timing.sessionTimeoutMs,
    "The hook gets": hookMs,
    "Its timeout is": watchdogMs,
  });
});

Deno.test("describeTiming() promises no tolerance for a stalled host that a watchdog resets earlier", () => {
  assert.match(
    describeTiming(12_000, 4800, { hasWatchdog: true }),
    /whose network stalls .* 4\.8 s/,
  );
  assert.match(describeTiming(3300, 2500, { hasWatchdog: false }), /whose host or network stalls/);
});
