import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { putEntry, type PutRequest } from "../../../../../src/cli/commands/state/put.ts";
import { accept, entryOf, FakeLeader, refuse } from "../../../../support/fake_leader.ts";
import { failure, FakeRun, TOKEN, versionOf } from "./fake_run.ts";

const REQUEST: PutRequest = { name: "a", path: undefined, expect: undefined };
const INPUT = [new TextEncoder().encode("con"), new TextEncoder().encode("tent")];
const SHA256 = createHash("sha256").update("content").digest("hex");

/** A leader that reads the content before it answers. */
function readingLeader(answer: () => Response): FakeLeader {
  return new FakeLeader((request) => request.bytes().then(answer));
}

Deno.test("put stores standard input, with the cluster token", async () => {
  await using leader = new FakeLeader();
  await using fake = await FakeRun.create({ leaders: [leader], input: INPUT });
  assert.equal(await putEntry(REQUEST, fake.run), 0);
  const [{ body, headers }] = leader.calls as [typeof leader.calls[number]];
  assert.equal(new TextDecoder().decode(body), "content");
  assert.equal(headers.get("authorization"), `Bearer ${TOKEN}`);
  assert.deepEqual(fake.out, ["a: version 7, 7 bytes"]);
});

Deno.test("put stores a file and declares its length", async () => {
  await using leader = new FakeLeader();
  await using fake = await FakeRun.create({ leaders: [leader] });
  await Deno.writeTextFile(`${fake.homeDir}/file`, "content");
  assert.equal(await putEntry({ ...REQUEST, path: "file" }, fake.run), 0);
  const [{ body, headers }] = leader.calls as [typeof leader.calls[number]];
  assert.equal(new TextDecoder().decode(body), "content");
  assert.equal(headers.get("content-length"), "7");
});

Deno.test("put prints the entry as JSON", async () => {
  await using leader = new FakeLeader();
  await using fake = await FakeRun.create({ leaders: [leader], input: INPUT, isJson: true });
  await putEntry(REQUEST, fake.run);
  const { version, epoch, sha256, isNew } = JSON.parse(fake.out.join(""));
  assert.deepEqual([version, epoch, sha256, isNew], ["7", "3", SHA256, true]);
});

Deno.test("put sends only the conditions that it was given", async () => {
  await using leader = new FakeLeader();
  await using fake = await FakeRun.create({ leaders: [leader], input: INPUT });
  await putEntry({ ...REQUEST, expect: { version: 6n } }, fake.run);
  assert.equal(leader.calls[0]!.headers.get("if-match"), '"6"');
});

Deno.test("put reports a missing file and one that is not regular, exit code 1", async () => {
  await using leader = new FakeLeader();
  await using fake = await FakeRun.create({ leaders: [leader] });
  const missing = await failure(putEntry({ ...REQUEST, path: "nowhere" }, fake.run));
  assert.match(missing.message, /^Cannot read nowhere: No such file/);
  const directory = await failure(putEntry({ ...REQUEST, path: "." }, fake.run));
  assert.deepEqual(directory, { message: "Cannot read .: it is a directory", code: 1 });
  assert.equal(missing.code, 1);
  assert.equal(leader.calls.length, 0);
});

Deno.test("put detects that the leader stored something different", async () => {
  await using leader = new FakeLeader(async (request, call) => {
    call.body = await request.bytes();
    return Response.json({ ...entryOf(call), sha256: "f".repeat(64) });
  });
  await using fake = await FakeRun.create({ leaders: [leader], input: INPUT });
  assert.deepEqual(await failure(putEntry(REQUEST, fake.run)), {
    message: "a was corrupted during the transfer: version 7 differs from what was sent",
    code: 1,
  });
});

Deno.test("put sends a file again if another master leads by then", async () => {
  await using former = new FakeLeader(() => refuse(409, "not-leading", "Another leads"));
  await using next = new FakeLeader();
  await using fake = await FakeRun.create({ leaders: [former, undefined, next] });
  await Deno.writeTextFile(`${fake.homeDir}/file`, "content");
  assert.equal(await putEntry({ ...REQUEST, path: "file" }, fake.run), 0);
  assert.equal(former.calls.length, 1);
  assert.equal(new TextDecoder().decode(next.calls[0]!.body), "content");
});

Deno.test("put sends standard input to the next leader if nothing was read yet", async () => {
  await using former = new FakeLeader(() => refuse(409, "not-leading", "Another leads"));
  await using next = new FakeLeader();
  await using fake = await FakeRun.create({ leaders: [former, next], input: INPUT });
  assert.equal(await putEntry(REQUEST, fake.run), 0);
  assert.equal(new TextDecoder().decode(next.calls[0]!.body), "content");
});

Deno.test("put cannot repeat standard input that was partly read, exit code 75", async () => {
  await using former = readingLeader(() => refuse(409, "not-leading", "Another leads"));
  await using next = new FakeLeader();
  await using fake = await FakeRun.create({ leaders: [former, next], input: INPUT });
  assert.deepEqual(await failure(putEntry(REQUEST, fake.run)), {
    message: "Another leads; the input cannot be read again: run the command again",
    code: 75,
  });
  assert.equal(next.calls.length, 0);
});

Deno.test("put does not try a third leader", async () => {
  const refusing = () => new FakeLeader(() => refuse(409, "not-leading", "Another leads"));
  await using first = refusing();
  await using second = refusing();
  await using third = new FakeLeader();
  await using fake = await FakeRun.create({ leaders: [first, second, third], input: INPUT });
  const { code } = await failure(putEntry(REQUEST, fake.run));
  assert.equal(code, 75);
  assert.deepEqual([first, second, third].map(({ calls }) => calls.length), [1, 1, 0]);
});

const ANSWERS: [status: number, kind: string, code: number][] = [
  [400, "invalid-name", 64],
  [412, "version-mismatch", 1],
  [413, "too-large", 1],
  [503, "storage", 74],
  [503, "wrong-storage", 78],
  [503, "unavailable", 69],
];

for (const [status, kind, code] of ANSWERS) {
  Deno.test(`put reports the leader's error, exit code ${code}: ${kind}`, async () => {
    await using leader = new FakeLeader(() => refuse(status, kind, "This is why"));
    await using fake = await FakeRun.create({ leaders: [leader], input: INPUT });
    assert.deepEqual(await failure(putEntry(REQUEST, fake.run)), { message: "This is why", code });
  });
}

Deno.test("put reports a rejected token, exit code 77", async () => {
  await using leader = new FakeLeader(() => refuse(401, undefined, "A token is needed"));
  await using fake = await FakeRun.create({ leaders: [leader], input: INPUT });
  assert.deepEqual(await failure(putEntry(REQUEST, fake.run)), {
    message: `The leader rejected the token in ${fake.homeDir}/token`,
    code: 77,
  });
});

const LOST = [
  ["reported by the leader", () => refuse(503, "unknown-outcome", "Nobody knows")],
  ["invalid answer", () => new Response("<html>")],
] as const;

for (const [how, answer] of LOST) {
  Deno.test(`put reads the entry after a write with unknown outcome: ${how}`, async () => {
    let isStored = false;
    await using leader = readingLeader(() => {
      isStored = true;
      return answer();
    });
    const stored = { ...versionOf(7), sha256: SHA256 };
    await using fake = await FakeRun.create({
      leaders: [leader],
      input: INPUT,
      versions: () => isStored ? [stored, versionOf(6)] : [versionOf(6)],
    });
    assert.equal(await putEntry(REQUEST, fake.run), 0);
    assert.deepEqual(fake.out, ["a: version 7, 7 bytes"]);
    assert.match(fake.errors.join("\n"), /; read back: a was stored$/);
  });
}

Deno.test("put does not mistake an older version with the same content for its own", async () => {
  const older = { ...versionOf(6), sha256: SHA256 };
  await using leader = readingLeader(() => refuse(503, "unknown-outcome", "Nobody knows"));
  await using next = new FakeLeader();
  await using fake = await FakeRun.create({
    leaders: [leader, next],
    input: INPUT,
    versions: () => [older],
  });
  assert.deepEqual(await failure(putEntry(REQUEST, fake.run)), {
    message: "Nobody knows; there is a new leader: a was not stored",
    code: 75,
  });
});

Deno.test("put waits for the result to become visible while the leader stays the same", async () => {
  let looks = 0;
  await using leader = readingLeader(() => refuse(503, "unknown-outcome", "Nobody knows"));
  await using fake = await FakeRun.create({
    leaders: [leader],
    input: INPUT,
    versions: () => looks++ < 3 ? [] : [{ ...versionOf(1), sha256: SHA256 }],
  });
  assert.equal(await putEntry(REQUEST, fake.run), 0);
  assert.deepEqual(fake.out, ["a: version 1, 7 bytes"]);
});

Deno.test("put reports an unknown outcome when interrupted", async () => {
  const stop = new AbortController();
  const isRead = Promise.withResolvers<void>();
  await using leader = new FakeLeader(async (request, call) => {
    await accept(request, call);
    stop.abort(new Error("Interrupted by SIGINT"));
    await isRead.promise;
    return new Response();
  });
  await using fake = await FakeRun.create({
    leaders: [leader],
    input: INPUT,
    signal: stop.signal,
    versions: () => {
      if (stop.signal.aborted) isRead.resolve();
      return [];
    },
  });
  const { message, code } = await failure(putEntry(REQUEST, fake.run));
  assert.match(
    message,
    /Interrupted by SIGINT; it is unknown whether a was stored: check it later with `masterd state/,
  );
  assert.equal(code, 75);
});
