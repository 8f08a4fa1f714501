import assert from "node:assert/strict";
import { LatestValue } from "../../../../src/base/async/latest_value.ts";
import type { ConnectionState } from "../../../../src/coordination/services.ts";
import { JournalWriter } from "../../../../src/master/journal/journal_writer.ts";
import { Journal } from "../../../../src/master/journal/journal.ts";
import type { LeaderInformation } from "../../../../src/election/leadership.ts";
import type { Pause } from "../../../../src/election/pause.ts";
import type { Role } from "../../../../src/api/status.ts";
import type { CommandState } from "../../../../src/supervisor/command_state.ts";
import { until } from "../../../support/until.ts";
import { FakeLeadership, FakeServices } from "../../../support/fakes/services.ts";
import { runInBackground } from "../../../support/background.ts";

function start() {
  const journal = new Journal({ boot: "b" });
  const pause = new LatestValue<Pause | undefined>(undefined);
  const node: { role: Role } = { role: "starting" };
  const writer = new JournalWriter({ journal, role: () => node.role, pause });
  return {
    writer,
    pause,
    received: () => journal.document().events.map(({ kind, message }) => `${kind}: ${message}`),
    become(role: Role) {
      node.role = role;
      writer.roleChanged();
    },
  };
}

Deno.test("JournalWriter records each role change once, and the start and end of leadership", () => {
  const { writer, become, received } = start();
  become("standby");
  become("standby");
  const leadership = new FakeLeadership(new FakeServices(), 7n);
  writer.elected(leadership);
  become("leader");
  writer.published();
  leadership.lose("The session expired");
  become("standby");
  become("stopping");
  assert.deepEqual(received(), [
    "role: is a standby",
    "role: won leadership",
    "role: leads",
    "role: lost leadership: The session expired",
    "role: is a standby",
    "role: is stopping",
  ]);
});

Deno.test("JournalWriter does not record a released leadership as lost", () => {
  const { writer, become, received } = start();
  const leadership = new FakeLeadership(new FakeServices(), 7n);
  writer.elected(leadership);
  become("leader");
  leadership.askForHandover("A switchover was asked for");
  become("standby");
  leadership.lose("It was released");
  assert.deepEqual(received().slice(2), [
    "switchover: releases leadership on request: A switchover was asked for",
    "role: is a standby",
  ]);
});

Deno.test("JournalWriter records a change in the health of the state, with the reason", () => {
  const { writer, received } = start();
  const state = { entries: 1, broken: [], brokenCount: 0 };
  writer.stateChanged({ kind: "healthy", ...state });
  writer.stateChanged({ kind: "healthy", ...state, entries: 2 });
  writer.stateChanged({ kind: "degraded", ...state, lastError: "EIO" });
  assert.deepEqual(received(), ["state: the state is healthy", "state: the state is degraded"]);
});

Deno.test("JournalWriter records changes of the leader, the connection, the command and the pause", async () => {
  const { writer, pause, received } = start();
  const leader = new LatestValue<LeaderInformation | undefined>(undefined);
  const connection = new LatestValue<ConnectionState>({ kind: "connecting" });
  const command = new LatestValue<CommandState>({ kind: "idle" });
  await using _ = runInBackground((signal) =>
    writer.follow({ leader, connection, command }, signal)
  );
  const soon = (text: string) =>
    until(received, (notes) => notes.at(-1) === text, { intervalMs: 1 });
  leader.set({ leaderSessionId: "a", address: "http://a:1" });
  await soon("leader: http://a:1 leads, and is not masterd");
  leader.set(undefined);
  await soon("leader: no leader is known");
  connection.set({ kind: "lost", lastError: "expired" });
  await soon("connection: the session with ZooKeeper has ended");
  command.set({ kind: "starting", restarts: 0, lastEnd: undefined });
  await soon("command: the command is starting");
  pause.set({ since: "now", by: "me@here", reason: null });
  await soon("pause: failovers are paused by me@here");
  pause.set(undefined);
  await soon("pause: failovers are no longer paused");
});
