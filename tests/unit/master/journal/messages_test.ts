import assert from "node:assert/strict";
import type { ConnectionState } from "../../../../src/coordination/services.ts";
import {
  commandNote,
  connectionNote,
  leaderNote,
  roleNote,
} from "../../../../src/master/journal/messages.ts";
import type { LeaderInformation } from "../../../../src/election/leadership.ts";
import type { CommandState } from "../../../../src/supervisor/command_state.ts";

const LEADER: LeaderInformation = {
  leaderSessionId: "a",
  address: "http://[::1]:8081",
  details: { host: "::1", webuiPort: 8081, rpcPort: 1, epoch: 7n, version: "0" },
};

Deno.test("roleNote() includes the epoch only for a leader", () => {
  assert.deepEqual(roleNote("leader", "7").details, { role: "leader", epoch: "7" });
  assert.deepEqual(roleNote("standby", "7").details, { role: "standby" });
});

Deno.test("leaderNote() reports the leader, or that there is none any more", () => {
  assert.deepEqual(leaderNote(LEADER, undefined), {
    message: "[::1]:8081 leads",
    details: { leader: "[::1]:8081", epoch: "7" },
  });
  assert.equal(leaderNote(undefined, undefined), undefined);
  assert.equal(leaderNote(undefined, LEADER)?.message, "no leader is known");
});

Deno.test("connectionNote() reports a change of state, and nothing without a connection", () => {
  const connected: ConnectionState = {
    kind: "connected",
    server: "a:2181",
    sessionId: "0x1",
    sessionTimeoutMs: 4000,
  };
  assert.equal(connectionNote({ kind: "none" }, undefined), undefined);
  assert.equal(connectionNote({ kind: "connecting" }, undefined), undefined);
  assert.equal(connectionNote(connected, { ...connected, server: "b:2181" }), undefined);
  assert.deepEqual(connectionNote(connected, undefined)?.details, {
    server: "a:2181",
    sessionId: "0x1",
  });
  const states: ConnectionState[] = [
    { kind: "suspended", sessionId: "0x1" },
    { kind: "lost" },
    { kind: "connecting" },
  ];
  assert.deepEqual(states.map((state) => connectionNote(state, connected)?.message), [
    "lost the connection to ZooKeeper; the session may still exist",
    "the session with ZooKeeper has ended",
    "opens a new session with ZooKeeper",
  ]);
});

Deno.test("commandNote() reports each state of a command once, and when it becomes ready", () => {
  const lastEnd = undefined;
  const running = { kind: "running", pid: 5, startedAt: "", restarts: 1, lastEnd } as const;
  const end = { cause: "ended", code: 1 } as unknown as NonNullable<
    (CommandState & { kind: "starting" })["lastEnd"]
  >;
  const states: CommandState[] = [
    { kind: "idle" },
    { kind: "starting", restarts: 0, lastEnd },
    { ...running, isReady: false },
    { ...running, isReady: false },
    { ...running, isReady: true },
    { kind: "waiting", pauseMs: 100, restarts: 2, lastEnd: end },
    { kind: "cooling-down", coolDownMs: 5, reason: "crash-loop", lastEnd: end },
    { kind: "stopping", pid: 5 },
    { kind: "idle" },
  ];
  const notes = states.map((state, index) => commandNote(state, states[index - 1])?.message);
  assert.deepEqual(notes, [
    undefined,
    "the command is starting",
    "the command is running, but not ready yet",
    undefined,
    "the command is ready",
    "the command exited, and will be restarted",
    "the command failed, and is cooling down",
    "the command is stopping",
    "the command is not running",
  ]);
});
