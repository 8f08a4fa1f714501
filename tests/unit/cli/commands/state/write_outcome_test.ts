import assert from "node:assert/strict";
import { findWriteOutcome } from "../../../../../src/cli/commands/state/write_outcome.ts";
import { StateError } from "../../../../../src/state/errors.ts";
import { FakeLeader } from "../../../../support/fake_leader.ts";
import { FakeRun } from "./fake_run.ts";

const nothing = () => Promise.resolve(undefined);

Deno.test("findWriteOutcome() finds the result of a write", async () => {
  await using fake = await FakeRun.create({ leaders: [undefined] });
  const readResult = () => Promise.resolve("it");
  const outcome = await findWriteOutcome({ ...fake.run, leaderSessionId: "x", readResult });
  assert.deepEqual(outcome, { kind: "done", result: "it" });
});

Deno.test("findWriteOutcome() finds the result of a write under another leader", async () => {
  await using other = new FakeLeader();
  await using fake = await FakeRun.create({ leaders: [other] });
  const readResult = () => Promise.resolve("it");
  const outcome = await findWriteOutcome({ ...fake.run, leaderSessionId: "x", readResult });
  assert.equal(outcome.kind, "done");
});

Deno.test("findWriteOutcome() returns unknown while the leader is the same or missing", async () => {
  await using leader = new FakeLeader();
  const { leaderSessionId } = leader;
  for (const known of [leader, undefined]) {
    await using fake = await FakeRun.create({ leaders: [known] });
    const outcome = await findWriteOutcome({
      ...fake.run,
      leaderSessionId,
      readResult: nothing,
      timeoutMs: 1,
    });
    assert.deepEqual(outcome, { kind: "unknown" });
  }
});

Deno.test("findWriteOutcome() returns not written once another master leads", async () => {
  await using leader = new FakeLeader();
  await using next = new FakeLeader();
  leader.isOver = true;
  const { leaderSessionId } = leader;
  await using fake = await FakeRun.create({ leaders: [leader, undefined, next] });
  const outcome = await findWriteOutcome({ ...fake.run, leaderSessionId, readResult: nothing });
  assert.deepEqual(outcome, { kind: "not-done" });
});

Deno.test("findWriteOutcome() reads the leader before the entry", async () => {
  await using leader = new FakeLeader();
  await using next = new FakeLeader();
  leader.isOver = true;
  const order: string[] = [];
  await using fake = await FakeRun.create({ leaders: [leader, next] });
  const { access } = fake.run;
  await findWriteOutcome({
    ...fake.run,
    access: {
      leaders: (options) => {
        order.push("leader");
        return access.leaders(options);
      },
    },
    leaderSessionId: leader.leaderSessionId,
    readResult: () => {
      order.push("readResult");
      return Promise.resolve(undefined);
    },
  });
  assert.deepEqual(order, ["leader", "readResult", "leader", "readResult"]);
});

Deno.test("findWriteOutcome() returns unknown if nothing can be read", async () => {
  await using fake = await FakeRun.create({ leaders: [undefined] });
  const readResult = () => Promise.reject(new StateError("unavailable", "ZooKeeper is away"));
  const outcome = await findWriteOutcome({ ...fake.run, leaderSessionId: "x", readResult });
  assert.deepEqual(outcome, { kind: "unknown" });
});

Deno.test("findWriteOutcome() also works after an interruption", async () => {
  await using fake = await FakeRun.create({ leaders: [undefined], signal: AbortSignal.abort() });
  const readResult = () => Promise.resolve("it");
  const outcome = await findWriteOutcome({ ...fake.run, leaderSessionId: "x", readResult });
  assert.equal(outcome.kind, "done");
});

Deno.test("findWriteOutcome() does not hide unexpected errors", async () => {
  await using fake = await FakeRun.create({ leaders: [undefined] });
  const readResult = () => Promise.reject(new TypeError("A defect"));
  await assert.rejects(
    findWriteOutcome({ ...fake.run, leaderSessionId: "x", readResult }),
    /A defect/,
  );
});
