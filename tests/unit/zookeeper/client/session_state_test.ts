import assert from "node:assert/strict";
import {
  isFinal,
  nextState,
  type SessionChange,
  type SessionState,
} from "../../../../src/zookeeper/client/session_state.ts";

const connecting: SessionState = { kind: "connecting" };
const connected: SessionState = {
  kind: "connected",
  sessionId: 7n,
  negotiatedTimeoutMs: 4000,
  server: "a:1",
  attachSentAt: 1,
};
const suspended: SessionState = { kind: "suspended", sessionId: 7n, negotiatedTimeoutMs: 4000 };
const expired: SessionState = { kind: "expired", sessionId: 7n };
const authFailed: SessionState = { kind: "auth-failed", cause: "wrong" };
const closed: SessionState = { kind: "closed" };
const moved: SessionState = {
  kind: "connected",
  sessionId: 7n,
  negotiatedTimeoutMs: 6000,
  server: "b:2",
  attachSentAt: 2,
};

const CHANGES: { [K in SessionChange["kind"]]: SessionChange & { kind: K } } = {
  connected: { ...moved, kind: "connected" },
  disconnected: { kind: "disconnected" },
  expired: { kind: "expired", sessionId: 7n },
  "auth-failed": { kind: "auth-failed", cause: "wrong" },
  closed: { kind: "closed" },
};

/** The next state for each event. */
type Row = { [K in SessionChange["kind"]]: SessionState };
const ends = { expired, "auth-failed": authFailed, closed };
const stays = (state: SessionState): Row => ({
  connected: state,
  disconnected: state,
  expired: state,
  "auth-failed": state,
  closed: state,
});
const TABLE: [SessionState, Row][] = [
  [connecting, { connected: moved, disconnected: connecting, ...ends }],
  [connected, { connected: moved, disconnected: suspended, ...ends }],
  [suspended, { connected: moved, disconnected: suspended, ...ends }],
  [expired, stays(expired)],
  [authFailed, stays(authFailed)],
  [closed, stays(closed)],
];

for (const [state, row] of TABLE) {
  for (const kind of Object.keys(CHANGES) as SessionChange["kind"][]) {
    Deno.test(`nextState() of ${state.kind} after ${kind} is ${row[kind].kind}`, () => {
      const before = structuredClone(state);
      assert.deepEqual(nextState(state, CHANGES[kind]), row[kind]);
      assert.deepEqual(state, before);
    });
  }
}

Deno.test("nextState() returns the same object if nothing changes", () => {
  for (const [state, row] of TABLE) {
    for (const kind of Object.keys(CHANGES) as SessionChange["kind"][]) {
      if (row[kind] === state) assert.equal(nextState(state, CHANGES[kind]), state);
    }
  }
});

Deno.test("isFinal() is true for the three final states", () => {
  assert.deepEqual(TABLE.filter(([state]) => isFinal(state)).map(([state]) => state.kind), [
    "expired",
    "auth-failed",
    "closed",
  ]);
});
