import assert from "node:assert/strict";
import type { StorageErrorKind } from "../../../../src/state/storage/errors.ts";
import type { FileStorage } from "../../../../src/state/storage/file_storage.ts";
import { delay } from "../../../../src/base/async/delay.ts";
import type { FileCall } from "../../../support/failing_file_system.ts";
import { until } from "../../../support/until.ts";
import { endless, manyPieces, pieces, textOf, watched } from "../../../support/contents.ts";
import { StorageFixture } from "./file_storage_fixture.ts";

async function withOldBlob(): Promise<StorageFixture> {
  const fixture = await StorageFixture.create();
  await fixture.storage.write("state/old", pieces("old"), fixture);
  return fixture;
}

/** Waits until an aborted write has cleaned up. */
async function undone(fixture: StorageFixture): Promise<void> {
  await until(() => fixture.failing.calls.at(-1), (call) => call === "remove");
  await until(() => fixture.names(), (names) => names.length === 1);
}

/** Checks that only the old blob exists and is readable, and that a new one can be written. */
async function assertUnharmed(fixture: StorageFixture): Promise<void> {
  fixture.failing.repair();
  assert.deepEqual(await fixture.names(), ["old"]);
  assert.equal(await fixture.text("state/old"), "old");
  await fixture.storage.write("state/new", pieces("new"), fixture);
  assert.equal(await fixture.text("state/new"), "new");
}

/** A timeout only for calls that never return: on a slow host, other calls may take this long. */
const LIMIT_MS = 1000;

function impatient(fixture: StorageFixture): FileStorage {
  return fixture.open({ timeoutMs: LIMIT_MS });
}

const WRITE_CALLS: readonly FileCall[] = [
  "create",
  "append",
  "flush",
  "seal",
  "link",
  "remove",
  "syncDirectory",
];

const KINDS: readonly [string, StorageErrorKind][] = [
  ["ENOSPC", "full"],
  ["EDQUOT", "full"],
  ["EFBIG", "full"],
  ["EROFS", "read-only"],
  ["EACCES", "denied"],
  ["EPERM", "denied"],
  ["EIO", "failed"],
  ["ESTALE", "failed"],
  ["ENOTDIR", "misconfigured"],
];

const largeBlob = () => manyPieces(130, 65_536);

for (const call of WRITE_CALLS) {
  Deno.test(`write() leaves nothing behind when ${call} fails`, async () => {
    await using fixture = await withOldBlob();
    fixture.failing.fail(call, { code: "EIO", times: 1 });
    await assert.rejects(fixture.storage.write("state/new", largeBlob(), fixture), {
      name: "StorageError",
      kind: "failed",
      message: `Cannot write ${fixture.path("state/new")}: input\/output error (EIO)`,
    });
    await assertUnharmed(fixture);
  });

  Deno.test(`write() leaves nothing behind when ${call} fails and took effect`, async () => {
    await using fixture = await withOldBlob();
    fixture.failing.fail(call, { code: "EIO", times: 1, takesEffect: true });
    await assert.rejects(fixture.storage.write("state/new", largeBlob(), fixture), {
      kind: "failed",
    });
    await assertUnharmed(fixture);
  });

  Deno.test(`write() is aborted while ${call} hangs, and undone when it ends`, async () => {
    await using fixture = await withOldBlob();
    const stop = new AbortController();
    const hold = Promise.withResolvers<void>();
    fixture.failing.fail(call, { until: hold.promise });
    const from = fixture.failing.calls.length;
    const writing = fixture.storage.write("state/new", largeBlob(), stop);
    writing.catch(() => {});
    await until(() => fixture.failing.calls.slice(from), (calls) => calls.includes(call));
    stop.abort(new Error("enough"));
    await assert.rejects(writing, { message: "enough" });
    hold.resolve();
    await undone(fixture);
    await assertUnharmed(fixture);
  });
}

async function assertGivenUp(call: FileCall): Promise<void> {
  await using fixture = await withOldBlob();
  await using storage = impatient(fixture);
  const hold = Promise.withResolvers<void>();
  fixture.failing.fail(call, { until: hold.promise });
  await assert.rejects(storage.write("state/new", largeBlob(), fixture), {
    name: "StorageError",
    kind: "timeout",
    message: `Cannot write ${fixture.path("state/new")}: no progress for ${LIMIT_MS} ms`,
  }, call);
  hold.resolve();
  await undone(fixture);
  await assertUnharmed(fixture);
}

Deno.test("write() times out when a call hangs, and is undone when the call ends", async () => {
  await Promise.all(WRITE_CALLS.map(assertGivenUp));
});

for (const [code, kind] of KINDS) {
  Deno.test(`error ${code} is reported as ${kind}`, async () => {
    await using fixture = await withOldBlob();
    const { failing, storage } = fixture;
    for (const call of ["seal", "open", "names", "remove"] as const) failing.fail(call, { code });
    await assert.rejects(storage.write("state/new", pieces("new"), fixture), { kind });
    await assert.rejects(fixture.text("state/old"), { kind });
    await assert.rejects(Array.fromAsync(storage.list("state", fixture)), { kind });
    await assert.rejects(storage.delete("state/old", fixture), { kind });
  });
}

Deno.test("write() logs a temporary file that it could not delete", async () => {
  await using fixture = await withOldBlob();
  fixture.failing.fail("link", { code: "EIO" });
  fixture.failing.fail("remove", { code: "EIO" });
  await assert.rejects(fixture.storage.write("state/new", pieces("new"), fixture));
  await fixture.log.line(
    /WARN .*leftovers of a failed write were not deleted name=new temporaryName=\.unfinished-/,
  );
});

Deno.test("write() rejects with the error of its content, and leaves nothing behind", async () => {
  await using fixture = await withOldBlob();
  const broken = pieces(new Uint8Array(10), new TypeError("no more"));
  await assert.rejects(fixture.storage.write("state/new", broken, fixture), {
    name: "TypeError",
    message: "no more",
  });
  await assertUnharmed(fixture);
});

Deno.test("write() closes content that it does not read completely", async () => {
  await using fixture = await withOldBlob();
  const { content, isClosed } = watched(manyPieces(10, 10));
  fixture.failing.fail("append", { code: "ENOSPC" });
  await assert.rejects(fixture.storage.write("state/new", content, fixture), { kind: "full" });
  assert.ok(isClosed());
});

Deno.test("write() waits for slow content without a timeout", async () => {
  await using fixture = await withOldBlob();
  await using storage = impatient(fixture);
  const stop = new AbortController();
  const { content, isWaiting } = endless();
  const writing = storage.write("state/new", content, stop);
  await isWaiting;
  const isOver = await Promise.race([
    writing.then(() => true, () => true),
    delay(1.3 * LIMIT_MS, fixture),
  ]);
  assert.equal(isOver, undefined);
  stop.abort(new Error("enough"));
  await assert.rejects(writing, { message: "enough" });
  await undone(fixture);
  await assertUnharmed(fixture);
});

Deno.test("write() recognizes its own link after a lost answer", async () => {
  await using fixture = await withOldBlob();
  fixture.failing.fail("link", { code: "EEXIST", takesEffect: true });
  await fixture.storage.write("state/new", pieces("new"), fixture);
  assert.equal(await fixture.text("state/new"), "new");
  assert.deepEqual(await fixture.names(), ["new", "old"]);
});

Deno.test("write() works without hard links, and refuses an existing name", async () => {
  await using fixture = await withOldBlob();
  for (const code of ["EPERM", "ENOTSUP", "ENOSYS"]) {
    fixture.failing.fail("link", { code });
    await fixture.storage.write(`state/${code}`, pieces("new"), fixture);
    assert.equal(await fixture.text(`state/${code}`), "new");
    const again = fixture.storage.write("state/old", pieces("again"), fixture);
    await assert.rejects(again, { kind: "exists" });
  }
  assert.equal(await fixture.text("state/old"), "old");
  assert.deepEqual(await fixture.names(), ["ENOSYS", "ENOTSUP", "EPERM", "old"]);
});

Deno.test("read() times out when the file system hangs, and closes the file", async () => {
  await using fixture = await StorageFixture.create();
  await using storage = impatient(fixture);
  const { failing } = fixture;
  await fixture.storage.write("state/a", manyPieces(10, 65_536), fixture);
  const hold = Promise.withResolvers<void>();
  for (const call of ["open", "read"] as const) {
    failing.fail(call, { until: hold.promise });
    await assert.rejects(textOf(storage.read("state/a", fixture)), { kind: "timeout" });
    if (call === "open") assert.ok(!failing.calls.includes("close"));
    failing.repair();
  }
  hold.resolve();
  const closed = () => failing.calls.filter((call) => call === "close").length;
  await until(closed, (count) => count === 2);
});

Deno.test("read() rejects when its signal aborts", async () => {
  await using fixture = await StorageFixture.create();
  const { failing, storage } = fixture;
  await storage.write("state/a", manyPieces(10, 65_536), fixture);
  const hold = Promise.withResolvers<void>();
  failing.fail("read", { until: hold.promise });
  const stop = new AbortController();
  const reading = textOf(storage.read("state/a", stop));
  reading.catch(() => {});
  await until(() => failing.calls, (calls) => calls.includes("read"));
  stop.abort(new Error("enough"));
  await assert.rejects(reading, { message: "enough" });
  hold.resolve();
});

Deno.test("at most 32 calls can hang, and further ones fail without a system call", async () => {
  await using fixture = await withOldBlob();
  await using storage = impatient(fixture);
  const { failing } = fixture;
  const hold = Promise.withResolvers<void>();
  failing.fail("open", { until: hold.promise });
  const text = () => textOf(storage.read("state/old", fixture));
  const reads = Array.from({ length: 40 }, text);
  for (const result of await Promise.allSettled(reads)) {
    assert.equal(result.status === "rejected" && result.reason.kind, "timeout");
  }
  await assert.rejects(storage.delete("state/old", fixture), { kind: "timeout" });
  assert.equal(failing.calls.filter((call) => call === "open").length, 32);
  hold.resolve();
  failing.repair();
  await until(text, (found) => found === "old");
});

Deno.test("a storage can be closed while its file system hangs", async () => {
  const hold = Promise.withResolvers<void>();
  const fixture = await withOldBlob();
  const storage = impatient(fixture);
  fixture.failing.fail("seal", { until: hold.promise });
  const writing = storage.write("state/new", pieces("new"), fixture);
  await assert.rejects(writing, { kind: "timeout" });
  await storage[Symbol.asyncDispose]();
  hold.resolve();
  await undone(fixture);
  // Waits for the calls that the first close has abandoned.
  await storage[Symbol.asyncDispose]();
  await fixture[Symbol.asyncDispose]();
});
