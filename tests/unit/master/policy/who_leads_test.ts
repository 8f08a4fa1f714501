import assert from "node:assert/strict";
import { type Defect, RANKS } from "../../../../src/election/fitness.ts";
import { NO_MOVES } from "../../../../src/election/move_record.ts";
import {
  type ClusterFacts,
  decide,
  type Facts,
  type Standby,
} from "../../../../src/master/policy/who_leads.ts";
import { defectsOf, type Reports } from "../../../../src/master/policy/defects.ts";

type Situation = Partial<Facts & ClusterFacts & Reports>;

const EXIT = { cause: "exit", code: 1, signal: null, leftovers: 0, isGone: true } as const;
const CRASHES = {
  state: {
    kind: "waiting",
    pauseMs: 1,
    restarts: 3,
    lastEnd: EXIT,
    reason: "crash-loop",
    hasRestartFailed: true,
  },
} as const;
const STARTS = { state: { kind: "starting", restarts: 0, lastEnd: undefined } } as const;
const FAILS = { kind: "failing", error: "Refused" } as const;
const ONE_LINK: Defect = { level: "partial", cause: "address", reason: "A link is down" };
const NO_LINK: Defect = { ...ONE_LINK, level: "down" };
const FLAPPED = { ...NO_MOVES, moves: 6 };

function standby(rank: keyof typeof RANKS | number = 0, more: Partial<Standby> = {}): Standby {
  return {
    participant: "b",
    rank: typeof rank === "number" ? rank : RANKS[rank],
    isMaster: true,
    steadyMs: 0,
    sinceFailureMs: Infinity,
    ...more,
  };
}

/** By default, the leader a has just been published, and the standby b is able. */
function factsOf(situation: Situation): Facts {
  const cluster = {
    standbys: [standby()],
    isPaused: false,
    isFailbackHeld: false,
    record: NO_MOVES,
    sinceMoveMs: 0,
  };
  return {
    participant: "a",
    priority: 0,
    defects: defectsOf({ isElected: true, ...situation }),
    hasCommand: true,
    isPublished: true,
    failbackDelayMs: undefined,
    cluster: { ...cluster, ...situation },
    ...situation,
  };
}

const TWO_FAULTS: Record<string, [Situation, string]> = {
  "a link is down on both hosts": [{ address: ONE_LINK, standbys: [standby("partial")] }, "stay"],
  "the command fails, and the standby's check": [{
    command: CRASHES,
    standbys: [standby("failing")],
  }, "give-up"],
  "the check fails, and the standby lacks a link": [{
    hostCheck: FAILS,
    standbys: [standby("partial")],
  }, "switch-over b"],
  "a link is down, and a slow standby stalls the switchover": [{
    address: ONE_LINK,
    isSwitchoverStuck: true,
  }, "give-up"],
  "the command fails during a pause": [{ command: CRASHES, isPaused: true }, "stay"],
  "the command and after-stop fail": [
    { command: { ...CRASHES, kept: "busy" }, unreleased: "busy" },
    "stay",
  ],
  "after-stop fails, and a restart is refused": [{
    command: { ...CRASHES, unfinished: "busy" },
    unreleased: "busy",
  }, "stay"],
  "the command and after-stop fail under a watchdog": [
    { command: { ...CRASHES, kept: "busy" } },
    "give-up",
  ],
  "a process survives without ZooKeeper": [{
    command: { ...CRASHES, unfinished: "busy" },
    cluster: "unreachable",
  }, "give-up"],
  "the command fails while the standby has no link": [{
    command: CRASHES,
    standbys: [standby("down")],
  }, "stay"],
  "the check fails on each leader": [{
    hostCheck: FAILS,
    standbys: [standby("recovering")],
    record: FLAPPED,
  }, "wait 600000"],
  "the command fails after many moves": [{ command: CRASHES, record: FLAPPED }, "give-up"],
  "all links fail during a slow start": [
    { address: NO_LINK, command: STARTS, isPublished: false },
    "give-up",
  ],
  "the check fails during a slow restart": [{ hostCheck: FAILS, command: STARTS }, "stay"],
};

const TRIED = { ...FLAPPED, tried: ["a"] };
const EQUALS = { command: CRASHES, standbys: [standby("suspect")] };
const LATE = { ...EQUALS, sinceMoveMs: 10_000 };
const PREFERRED = { standbys: [standby(5, { steadyMs: 400 })], failbackDelayMs: 1000 };
const DETAILS: Record<string, [Situation, string]> = {
  "the leader was left before in this outage": [{ command: CRASHES, record: TRIED }, "give-up"],
  "a turn has just begun": [EQUALS, "wait 10000"],
  "a turn is over": [LATE, "end-turn"],
  "a turn is over during a pause": [{ ...LATE, isPaused: true }, "stay"],
  "a turn is over, but after-stop has failed": [
    { ...LATE, command: { ...CRASHES, kept: "busy" } },
    "stay",
  ],
  "a turn is over, but no restart was tried": [{
    ...LATE,
    command: {
      state: { kind: "waiting", pauseMs: 1, restarts: 1, lastEnd: EXIT, reason: "unhealthy" },
    },
  }, "stay"],
  "the leader has no link, and the standby cools down": [
    { ...EQUALS, address: NO_LINK },
    "give-up",
  ],
  "no master can add the address": [{
    ...EQUALS,
    command: undefined,
    address: { ...NO_LINK, needsCoolDown: true },
  }, "wait 10000"],
  "no master can add the address, and hot standbys crash": [{
    ...EQUALS,
    command: { state: { kind: "waiting", pauseMs: 1, restarts: 1, lastEnd: EXIT } },
    address: { ...NO_LINK, needsCoolDown: true },
  }, "wait 10000"],
  "the address cannot be renewed after the start": [{
    ...EQUALS,
    command: { ...STARTS, isLeading: true },
    address: { ...NO_LINK, needsCoolDown: true },
  }, "give-up"],
  "one link fails during a slow start": [
    { address: ONE_LINK, command: STARTS, isPublished: false },
    "switch-over b",
  ],
  "the check is the only test of the service": [{
    hostCheck: FAILS,
    hasCommand: false,
    record: FLAPPED,
  }, "wait 30000"],
  "a reload ends the command": [{ command: { ...CRASHES, isReloading: true } }, "stay"],
  "a leader that serves loses its run directory": [
    { runDirectory: { reason: "full", advice: "", workedAt: 1 } },
    "stay",
  ],
  "a leader loses its run directory during the start of its command": [
    { runDirectory: { reason: "hangs", advice: "", workedAt: 3 }, electedAt: 2 },
    "stay",
  ],
  "a master is elected without its run directory": [
    { runDirectory: { reason: "hangs", advice: "", workedAt: 1 }, electedAt: 2 },
    "give-up",
  ],
  "the better standby is not next yet": [{
    command: CRASHES,
    standbys: [standby("down"), standby()],
  }, "wait 5000"],
  "the best target has failed": [{
    hostCheck: FAILS,
    standbys: [standby(9, { sinceFailureMs: 9000 }), standby(0, { participant: "c" })],
  }, "switch-over c"],
  "the standby is another program": [{
    hostCheck: FAILS,
    standbys: [standby(0, { isMaster: false })],
  }, "stay"],
  "a module hides the standbys": [{ command: CRASHES, cluster: "hidden" }, "give-up"],
  "a preferred master has returned": [PREFERRED, "wait 600"],
  "it returns after many moves": [{ ...PREFERRED, record: FLAPPED }, "wait 600000"],
  "three failbacks did not last": [{
    ...PREFERRED,
    record: { ...NO_MOVES, attempts: ["b", "b", "b"] },
  }, "wait null"],
};

for (const [name, [situation, expected]] of Object.entries({ ...TWO_FAULTS, ...DETAILS })) {
  Deno.test(`decide() says "${expected}" if ${name}`, () => {
    const decision = decide(factsOf(situation));
    const detail = "inMs" in decision ? decision.inMs : "to" in decision ? decision.to : "";
    assert.equal(`${decision.kind} ${detail}`.trim(), expected);
  });
}

Deno.test("decide() lengthens turns from the third round, and its record stops growing (T28)", () => {
  let record = FLAPPED;
  const turns = [..."abababab"].map((participant) => {
    const early = decide(factsOf({ ...EQUALS, participant, record }));
    const late = decide(factsOf({ ...EQUALS, participant, record, sinceMoveMs: 20_000 }));
    assert.ok(early.kind === "wait" && late.kind === "end-turn");
    record = late.record;
    return early.inMs! / 1000;
  });
  assert.deepEqual(turns, [10, 10, 10, 10, 20, 20, 20, 20]);
  assert.deepEqual([record.tried.join(""), record.moves], ["abab", FLAPPED.moves]);
});

Deno.test("a command that was stopped for the lease is not reported as exiting", () => {
  const reasonAfter = (cause: "exit" | "deadline") => {
    const state = { ...CRASHES.state, lastEnd: { ...EXIT, cause } };
    return defectsOf({ isElected: true, command: { state } })[0]?.reason;
  };
  assert.equal(reasonAfter("exit"), "its command keeps exiting");
  assert.equal(
    reasonAfter("deadline"),
    "its command was stopped because the lease was not renewed in time",
  );
});

Deno.test("decide() uses force only if the leader serves nobody, and the next master could", () => {
  const outcomeOf = (situation: Situation): string => {
    const busy = { command: { ...CRASHES, kept: "busy" }, unreleased: "busy" };
    const decision = decide(factsOf({ ...busy, canForceRelease: true, ...situation }));
    return decision.kind === "give-up" ? `give-up for ${decision.successor}` : decision.kind;
  };
  const barred = { command: { ...CRASHES, unfinished: "busy" } };
  const forced: Situation[] = [
    {},
    barred,
    { unreleased: undefined },
    { command: undefined, address: NO_LINK },
    { standbys: [standby("failing")] },
  ];
  const spared: Situation[] = [
    { canForceRelease: false },
    { ...barred, isPaused: true },
    { ...barred, cluster: "unreachable" },
    { ...barred, cluster: "hidden" },
    { ...barred, standbys: [] },
    { ...barred, standbys: [standby("suspect"), standby(0, { participant: "c" })] },
    { standbys: [standby(0, { isMaster: false })] },
    { command: { ...CRASHES, isReloading: true } },
    { command: undefined, address: ONE_LINK, isSwitchoverStuck: true },
    { defects: [{ level: "barred", cause: "host", reason: "it is in maintenance" }] },
  ];
  assert.deepEqual(forced.map(outcomeOf), forced.map(() => "give-up for b"));
  assert.deepEqual(spared.map(outcomeOf), spared.map(() => "stay"));
});

Deno.test("defectsOf() bars a host with a wrong disk, and keeps a leader that cannot start from fencing", () => {
  const text = { reason: "it cannot start", advice: "Repair it" };
  const levels = (reports: Reports): string[] =>
    defectsOf(reports).map(({ level, isSuspect }) =>
      level === "down" && isSuspect ? "suspect" : level
    );
  const requiredFile = { ...text, isCertain: true };
  assert.deepEqual(levels({ isElected: false, requiredFile }), ["suspect"]);
  assert.deepEqual(
    levels({ isElected: false, requiredFile: { ...requiredFile, isWrongDisk: true } }),
    ["barred"],
  );
  assert.deepEqual(levels({ isElected: true, requiredFile }), []);
  assert.deepEqual(levels({ isElected: true, awaitsClaim: true, requiredFile }), ["down"]);
  assert.deepEqual(levels({ isElected: true, awaitsClaim: true, requiredFile: text }), []);
});
