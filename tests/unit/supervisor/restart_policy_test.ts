import assert from "node:assert/strict";
import { nextRestart, type RunOutcome } from "../../../src/supervisor/restart_policy.ts";

const OPTIONS = { initialDelayMs: 100, maxDelayMs: 350, attempts: 4, stableAfterMs: 1000 };
const UNLIMITED = { ...OPTIONS, attempts: Infinity };

const crash: RunOutcome = { kind: "ended", ranMs: 999 };
const stable: RunOutcome = { kind: "ended", ranMs: 1000 };
const failure: RunOutcome = { kind: "not-started", isPermanent: false };
const hopeless: RunOutcome = { kind: "not-started", isPermanent: true };

/** Returns the pause after each outcome, or the reason for giving up. */
function decide(outcomes: readonly RunOutcome[], options = OPTIONS): (number | string)[] {
  let quickEnds = 0;
  return outcomes.map((outcome) => {
    const decision = nextRestart(quickEnds, outcome, options);
    quickEnds = decision.quickEnds;
    return decision.reason ?? decision.pauseMs;
  });
}

const TABLE: [string, readonly RunOutcome[], (number | string)[]][] = [
  [
    "doubles the pause after early exits, and finally gives up (T28)",
    [crash, crash, crash, crash],
    [
      100,
      200,
      350,
      "crash-loop",
    ],
  ],
  [
    "resets the pause after a stable run",
    [crash, crash, stable, crash, crash],
    [100, 200, 100, 100, 200],
  ],
  [
    "counts a failure to start as an early exit",
    [crash, failure, crash, failure],
    [100, 200, 350, "cannot-start"],
  ],
  ["gives up immediately on a permanent error", [hopeless], ["cannot-start"]],
];

for (const [name, outcomes, expected] of TABLE) {
  Deno.test(`nextRestart() ${name}`, () => {
    assert.deepEqual(decide(outcomes), expected);
  });
}

Deno.test("nextRestart() never gives up with unlimited attempts", () => {
  const outcomes = [hopeless, ...Array.from({ length: 2000 }, () => crash), failure];
  const decisions = decide(outcomes, UNLIMITED);
  assert.deepEqual(decisions.slice(0, 4), [100, 200, 350, 350]);
  assert.ok(decisions.every((decision) => typeof decision === "number" && decision <= 350));
});

Deno.test("nextRestart() gives up at the first early exit if only one attempt is allowed", () => {
  const once = { ...OPTIONS, attempts: 1 };
  assert.deepEqual(decide([crash, failure, stable], once), ["crash-loop", "cannot-start", 100]);
});

Deno.test("nextRestart() doubles the pause after failed checks, which are always a reason to give up", () => {
  const decisions = [
    nextRestart(1, { kind: "not-ready" }, OPTIONS),
    nextRestart(2, { kind: "unhealthy", ranMs: 999 }, OPTIONS),
    nextRestart(2, { kind: "unhealthy", ranMs: 1000 }, OPTIONS),
  ];
  assert.deepEqual(decisions, [
    { pauseMs: 200, quickEnds: 2, reason: "not-ready" },
    { pauseMs: 350, quickEnds: 3, reason: "unhealthy" },
    { pauseMs: 100, quickEnds: 0, reason: "unhealthy" },
  ]);
});
