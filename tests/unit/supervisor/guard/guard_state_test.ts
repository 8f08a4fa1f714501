import assert from "node:assert/strict";
import {
  changesAt,
  type GuardEvent,
  type GuardState,
  nextGuardState,
} from "../../../../src/supervisor/guard/guard_state.ts";

const LIMIT = { deadline: 1000, stopGraceMs: 300 };
const RUNNING: GuardState = { kind: "running", limit: LIMIT };
const FOREVER = { deadline: Infinity, stopGraceMs: 300 };
const TIME: GuardEvent = { kind: "time-passed" };

function after(state: GuardState, ...events: readonly (readonly [number, GuardEvent])[]) {
  return events.reduce((state, [now, event]) => nextGuardState(state, event, now), state);
}

const ALL_STATES: readonly GuardState[] = [
  { kind: "idle" },
  RUNNING,
  { kind: "terminating", limit: LIMIT, cause: "stop", killAt: 900 },
  { kind: "killing", cause: "exit" },
  { kind: "finished", reason: "ended" },
];

const ALL_EVENTS: readonly GuardEvent[] = [
  TIME,
  { kind: "run", limit: FOREVER },

  { kind: "deadline", deadline: Infinity },
  { kind: "stop", graceMs: 1e9 },
  { kind: "exited" },
  { kind: "daemon-gone" },
  { kind: "helper-gone" },
  { kind: "ended" },
];

Deno.test("T5 nextGuardState() never leaves a command alive past its deadline, for any sequence of events", () => {
  for (const event of ALL_EVENTS) {
    for (const now of [1000, 1000.1, 1e12]) {
      for (const state of ALL_STATES.filter((state) => "limit" in state)) {
        const { kind } = nextGuardState(state, event, now);
        assert.ok(kind === "killing" || kind === "finished", `${state.kind} ${event.kind} ${kind}`);
      }
    }
  }
});

Deno.test("nextGuardState() never returns to an earlier state", () => {
  const order = ALL_STATES.map(({ kind }) => kind);
  for (const state of ALL_STATES) {
    for (const event of ALL_EVENTS) {
      for (const now of [0, 699, 700, 900, 1000]) {
        const next = nextGuardState(state, event, now);
        assert.ok(order.indexOf(next.kind) >= order.indexOf(state.kind));
      }
    }
  }
});

Deno.test("a running command gets SIGTERM when only its grace period is left", () => {
  assert.equal(changesAt(RUNNING), 700);
  assert.deepEqual(after(RUNNING, [699.9, TIME]), RUNNING);
  assert.deepEqual(after(RUNNING, [700, TIME]), {
    kind: "terminating",
    limit: LIMIT,
    cause: "deadline",
    killAt: 1000,
  });
  assert.deepEqual(after(RUNNING, [700, TIME], [999.9, TIME]).kind, "terminating");
  assert.deepEqual(after(RUNNING, [700, TIME], [1000, TIME]), {
    kind: "killing",
    cause: "deadline",
  });
});

Deno.test("without a grace period a command is killed at the deadline without SIGTERM", () => {
  const state: GuardState = { kind: "running", limit: { deadline: 1000, stopGraceMs: 0 } };
  assert.deepEqual(after(state, [999, TIME]), state);
  assert.deepEqual(after(state, [1000, TIME]), { kind: "killing", cause: "deadline" });
});

Deno.test("a new deadline applies immediately, whether later or earlier", () => {
  const extended = after(RUNNING, [600, { kind: "deadline", deadline: 2000 }]);
  assert.equal(changesAt(extended), 1700);
  const shortened = after(extended, [600, { kind: "deadline", deadline: 500 }]);
  assert.deepEqual(shortened, { kind: "killing", cause: "deadline" });
  assert.equal(changesAt(after(RUNNING, [0, { kind: "deadline", deadline: Infinity }])), Infinity);
});

Deno.test("a command is killed at its old deadline if the deadline is extended after SIGTERM", () => {
  const asked = after(RUNNING, [700, TIME], [750, { kind: "deadline", deadline: 9000 }]);
  assert.equal(changesAt(asked), 1000);
  assert.deepEqual(after(asked, [1000, TIME]), { kind: "killing", cause: "deadline" });
});

Deno.test("T18 a stop ends after its grace period or at the deadline, whichever comes first", () => {
  const short = after(RUNNING, [100, { kind: "stop", graceMs: 200 }]);
  assert.equal(changesAt(short), 300);
  assert.deepEqual(after(short, [300, TIME]), { kind: "killing", cause: "stop" });
  const long = after(RUNNING, [100, { kind: "stop", graceMs: 60_000 }]);
  assert.equal(changesAt(long), 1000);
  assert.deepEqual(after(long, [1000, TIME]), { kind: "killing", cause: "deadline" });
  const now = after(RUNNING, [100, { kind: "stop", graceMs: 0 }]);
  assert.deepEqual(now, { kind: "killing", cause: "stop" });
});

Deno.test("a second stop can shorten the grace period, not extend it", () => {
  const first = after(RUNNING, [100, { kind: "stop", graceMs: 500 }]);
  assert.equal(changesAt(after(first, [110, { kind: "stop", graceMs: 100 }])), 210);
  assert.equal(changesAt(after(first, [110, { kind: "stop", graceMs: 800 }])), 600);
});

Deno.test("the end of a command is reported with the reason for its SIGTERM", () => {
  const stopped = after(RUNNING, [100, { kind: "stop", graceMs: 500 }], [200, { kind: "exited" }]);
  assert.deepEqual(stopped, { kind: "killing", cause: "stop" });
  assert.deepEqual(after(RUNNING, [100, { kind: "exited" }]), { kind: "killing", cause: "exit" });
  const expired = after(RUNNING, [700, TIME], [800, { kind: "exited" }]);
  assert.deepEqual(expired, { kind: "killing", cause: "deadline" });
});

Deno.test("a guard without a command exits with its daemon", () => {
  const gone: GuardEvent = { kind: "daemon-gone" };
  assert.deepEqual(after({ kind: "idle" }, [0, gone]), { kind: "finished", reason: "daemon-gone" });
  assert.deepEqual(after(RUNNING, [0, gone]), { kind: "killing", cause: "stop" });
});

Deno.test("a guard exits when its helper process dies, unless a command is running", () => {
  const gone: GuardEvent = { kind: "helper-gone" };
  assert.deepEqual(after({ kind: "idle" }, [0, gone]), { kind: "finished", reason: "helper-gone" });
  assert.deepEqual(after(RUNNING, [0, gone]), RUNNING);
});

Deno.test("a command is not started if it would get SIGTERM immediately", () => {
  const run: GuardEvent = { kind: "run", limit: LIMIT };
  assert.deepEqual(after({ kind: "idle" }, [699.9, run]), RUNNING);
  assert.deepEqual(after({ kind: "idle" }, [700, run]), { kind: "finished", reason: "too-late" });
  assert.deepEqual(after({ kind: "idle" }, [1000, run]), { kind: "finished", reason: "too-late" });
});

Deno.test("orders to an idle guard, and a second command, are ignored", () => {
  const idle: GuardState = { kind: "idle" };
  assert.deepEqual(after(idle, [0, { kind: "stop", graceMs: 0 }]), idle);
  assert.deepEqual(after(idle, [0, { kind: "deadline", deadline: -1 }]), idle);
  assert.deepEqual(after(RUNNING, [0, { kind: "run", limit: FOREVER }]), RUNNING);
});
