import assert from "node:assert/strict";
import { collectGarbage } from "../../../../../src/cli/commands/state/gc.ts";
import { FakeLeader, refuse } from "../../../../support/fake_leader.ts";
import { failure, FakeRun } from "./fake_run.ts";

const COLLECTION = {
  removed: [{ name: "a.1.2", length: 1024 }],
  waiting: [{ name: "b.1.2", length: 6 }],
  finishedDeletions: ["c"],
};

function collecting(): FakeLeader {
  return new FakeLeader(async (request, call) => {
    call.body = await request.bytes();
    return Response.json(COLLECTION);
  });
}

Deno.test("gc prints deleted blobs, pending ones and completed deletions", async () => {
  await using leader = collecting();
  await using fake = await FakeRun.create({ leaders: [leader] });
  assert.equal(await collectGarbage({ graceMs: undefined, isDryRun: false }, fake.run), 0);
  assert.deepEqual(fake.out, [
    "REMOVED  SIZE",
    "a.1.2    1.0 KiB",
    "WAITING  SIZE",
    "b.1.2    6 B",
    "DELETION COMPLETED",
    "c",
    "1 blob (1.0 KiB) removed, 1 waiting until the end of the grace period",
  ]);
});

Deno.test("gc uses the leader's grace period unless one is given", async () => {
  await using leader = collecting();
  await using fake = await FakeRun.create({ leaders: [leader], isJson: true });
  await collectGarbage({ graceMs: undefined, isDryRun: false }, fake.run);
  await collectGarbage({ graceMs: 5000, isDryRun: true }, fake.run);
  const bodies = leader.calls.map(({ body }) => JSON.parse(new TextDecoder().decode(body)));
  assert.deepEqual(bodies, [
    { collect: { dryRun: false } },
    { collect: { graceMs: 5000, dryRun: true } },
  ]);
  assert.deepEqual(JSON.parse(fake.out[1]!), { isDryRun: true, ...COLLECTION });
});

Deno.test("gc --dry-run reports that nothing was deleted", async () => {
  await using leader = collecting();
  await using fake = await FakeRun.create({ leaders: [leader] });
  await collectGarbage({ graceMs: 0, isDryRun: true }, fake.run);
  assert.match(fake.out.join("\n"), /^WOULD BE REMOVED[^]*\n1 blob \(1\.0 KiB\) would be removed/);
});

Deno.test("gc reports an unknown outcome, exit code 75", async () => {
  await using leader = new FakeLeader(() => refuse(503, "unknown-outcome", "Nobody knows"));
  await using fake = await FakeRun.create({ leaders: [leader] });
  const failed = await failure(collectGarbage({ graceMs: 0, isDryRun: false }, fake.run));
  assert.match(failed.message, /^Nobody knows; it is unknown how much was deleted: run/);
  assert.equal(failed.code, 75);
});
