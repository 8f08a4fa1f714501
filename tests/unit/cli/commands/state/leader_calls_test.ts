import assert from "node:assert/strict";
import { LeaderCalls } from "../../../../../src/cli/commands/state/leader_calls.ts";
import { TokenError } from "../../../../../src/api/access/token_header.ts";
import { FakeLeader, refuse } from "../../../../support/fake_leader.ts";
import { rejects } from "../../../../support/fakes/state_fixture.ts";
import { FakeRun } from "./fake_run.ts";

function deleteEntry(calls: LeaderCalls): Promise<void> {
  return calls.call((client, options) => client.delete("a", options), { canRepeat: () => true });
}

Deno.test("call() waits for a leader", async () => {
  await using leader = new FakeLeader();
  await using fake = await FakeRun.create({ leaders: [undefined, undefined, leader] });
  const calls = new LeaderCalls(fake.run);
  await deleteEntry(calls);
  assert.equal(calls.leaderSessionId, leader.leaderSessionId);
  assert.equal(leader.calls.length, 1);
});

Deno.test("call() reports at its timeout that there is no leader", async () => {
  await using fake = await FakeRun.create({ leaders: [undefined] });
  const calls = new LeaderCalls({ ...fake.run, leaderTimeoutMs: 1 });
  const { message } = await rejects(deleteEntry(calls), "not-leading");
  assert.equal(message, "No leader is known: nothing was written");
});

Deno.test("call() rejects when its signal aborts while it waits for a leader", async () => {
  const stop = new AbortController();
  await using fake = await FakeRun.create({ leaders: [undefined], signal: stop.signal });
  const call = deleteEntry(new LeaderCalls(fake.run));
  const reason = new Error("Interrupted");
  stop.abort(reason);
  await assert.rejects(call, reason);
});

Deno.test("call() reports that a leader other than masterd keeps no state", async () => {
  await using fake = await FakeRun.create();
  const access = {
    ...fake.run.access,
    async *leaders() {
      yield await Promise.resolve({ leaderSessionId: "x", address: "http://one.example:8081" });
    },
  };
  const calls = new LeaderCalls({ access, signal: fake.run.signal });
  await assert.rejects(
    deleteEntry(calls),
    { message: "The leader at http://one.example:8081 is not masterd: it has no state" },
  );
});

Deno.test("call() asks the next leader if its token expired with the leadership", async () => {
  await using former = new FakeLeader(() => refuse(401, undefined, "A token is needed"));
  await using next = new FakeLeader();
  await using fake = await FakeRun.create({ leaders: [former, undefined, next] });
  await deleteEntry(new LeaderCalls(fake.run));
  assert.equal(next.calls.length, 1);
});

Deno.test("call() does not retry if the current leader rejects the token", async () => {
  await using leader = new FakeLeader(() => refuse(401, undefined, "A token is needed"));
  await using fake = await FakeRun.create({ leaders: [leader] });
  const call = deleteEntry(new LeaderCalls(fake.run));
  await assert.rejects(call, TokenError);
  assert.equal(leader.calls.length, 1);
});

Deno.test("call() abandons a silent leader as soon as another one leads", async () => {
  const asked = Promise.withResolvers<void>();
  const released = Promise.withResolvers<void>();
  await using frozen = new FakeLeader(async () => {
    asked.resolve();
    await released.promise;
    return new Response();
  });
  await using next = new FakeLeader();
  await using fake = await FakeRun.create({ leaders: [frozen] });
  const access = {
    ...fake.run.access,
    async *leaders(options: { signal: AbortSignal }) {
      for await (const leader of fake.run.access.leaders(options)) {
        yield leader;
        await asked.promise;
        yield { ...leader!, leaderSessionId: next.leaderSessionId };
      }
    },
  };
  const calls = new LeaderCalls({ ...fake.run, access });
  const { message } = await rejects(deleteEntry(calls), "unknown-outcome");
  assert.match(message, /There is a new leader/);
  released.resolve();
});
