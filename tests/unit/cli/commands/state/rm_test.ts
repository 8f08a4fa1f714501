import assert from "node:assert/strict";
import { removeEntries } from "../../../../../src/cli/commands/state/rm.ts";
import { FakeLeader, refuse } from "../../../../support/fake_leader.ts";
import { failure, FakeRun, versionOf } from "./fake_run.ts";

Deno.test("rm deletes each entry", async () => {
  await using leader = new FakeLeader();
  await using fake = await FakeRun.create({ leaders: [leader] });
  assert.equal(await removeEntries({ names: ["a", "b"], expect: undefined }, fake.run), 0);
  assert.deepEqual(leader.calls.map(({ method, path }) => `${method} ${path}`), [
    "DELETE /a",
    "DELETE /b",
  ]);
  assert.deepEqual(fake.out, ["a: removed", "b: removed"]);
});

Deno.test("rm continues after a missing entry, exit code 1", async () => {
  for (const isJson of [false, true]) {
    await using leader = new FakeLeader((_, { path }) =>
      path === "/b" ? refuse(404, "not-found", "Entry b") : new Response(null)
    );
    await using fake = await FakeRun.create({ leaders: [leader], isJson });
    assert.equal(await removeEntries({ names: ["a", "b", "c"], expect: undefined }, fake.run), 1);
    assert.deepEqual(fake.errors, ["masterd: Entry b"]);
    const json = {
      removed: ["a", "c"],
      failed: [{ name: "b", kind: "not-found", error: "Entry b" }],
    };
    if (isJson) assert.deepEqual(JSON.parse(fake.out.join("")), json);
    else assert.deepEqual(fake.out, ["a: removed", "c: removed"]);
  }
});

Deno.test("rm stops at an error that affects every entry", async () => {
  await using leader = new FakeLeader(() => refuse(503, "unavailable", "ZooKeeper is away"));
  await using fake = await FakeRun.create({ leaders: [leader] });
  const failed = await failure(removeEntries({ names: ["a", "b"], expect: undefined }, fake.run));
  assert.deepEqual(failed, { message: "ZooKeeper is away", code: 69 });
  assert.equal(leader.calls.length, 1);
});

Deno.test("rm sends the expected version", async () => {
  await using leader = new FakeLeader();
  await using fake = await FakeRun.create({ leaders: [leader] });
  await removeEntries({ names: ["a"], expect: { version: 4n } }, fake.run);
  assert.equal(leader.calls[0]!.headers.get("if-match"), '"4"');
});

Deno.test("rm asks the next leader if the first one resigned", async () => {
  await using former = new FakeLeader(() => refuse(409, "not-leading", "Another leads"));
  await using next = new FakeLeader();
  await using fake = await FakeRun.create({ leaders: [former, next] });
  assert.equal(await removeEntries({ names: ["a"], expect: undefined }, fake.run), 0);
  assert.equal(next.calls.length, 1);
});

const NOBODY_KNOWS = () => refuse(503, "unknown-outcome", "Nobody knows");

Deno.test("rm reads the state back and reports a deleted entry", async () => {
  await using leader = new FakeLeader(NOBODY_KNOWS);
  await using fake = await FakeRun.create({ leaders: [leader] });
  assert.equal(await removeEntries({ names: ["a"], expect: undefined }, fake.run), 0);
  assert.deepEqual(fake.errors, ["Nobody knows; read back: a is removed"]);
});

Deno.test("rm reads the state back and reports an entry that still exists, exit code 75", async () => {
  await using leader = new FakeLeader(NOBODY_KNOWS);
  await using next = new FakeLeader();
  const versions = () => [versionOf(1)];
  await using fake = await FakeRun.create({ leaders: [leader, next], versions });
  assert.deepEqual(await failure(removeEntries({ names: ["a"], expect: undefined }, fake.run)), {
    message: "Nobody knows; there is a new leader: a was not deleted",
    code: 75,
  });
});
