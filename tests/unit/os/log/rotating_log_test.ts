import assert from "node:assert/strict";
import { fittingPart, RotatingLog } from "../../../../src/os/log/rotating_log.ts";
import { TestDirectory } from "../../../support/test_directory.ts";

const encoder = new TextEncoder();

async function trial(limits: { maxBytes: number; kept: number }) {
  const directory = await TestDirectory.create();
  const path = directory.path("log");
  return {
    path,
    async write(...texts: string[]) {
      const log = new RotatingLog(path, limits);
      for (const text of texts) await log.write(encoder.encode(text));
    },
    async files() {
      const names = await directory.names();
      const texts = await Promise.all(names.map((name) => directory.read(name)));
      return Object.fromEntries(names.map((name, index) => [name, texts[index]!]));
    },
    [Symbol.asyncDispose]: () => directory[Symbol.asyncDispose](),
  };
}

Deno.test("RotatingLog appends to an existing file", async () => {
  await using log = await trial({ maxBytes: 100, kept: 1 });
  await log.write("one\n");
  await log.write("two\n", "three\n");
  assert.deepEqual(await log.files(), { log: "one\ntwo\nthree\n" });
});

Deno.test("RotatingLog keeps the given number of old files, the newest as .1", async () => {
  await using log = await trial({ maxBytes: 6, kept: 2 });
  await log.write("one\n", "two\n", "three\n", "four\n");
  assert.deepEqual(await log.files(), { "log": "four\n", "log.1": "three\n", "log.2": "two\n" });
});

Deno.test("RotatingLog rotates a file that is too large when it is opened", async () => {
  await using log = await trial({ maxBytes: 6, kept: 1 });
  await Deno.writeTextFile(log.path, "much too long\n");
  await log.write("a\n");
  assert.deepEqual(await log.files(), { "log": "a\n", "log.1": "much too long\n" });
});

Deno.test("RotatingLog truncates the file if it keeps no old ones", async () => {
  await using log = await trial({ maxBytes: 6, kept: 0 });
  await log.write("one\n", "two\n", "three\n");
  assert.deepEqual(await log.files(), { log: "three\n" });
});

Deno.test("RotatingLog splits files between lines, except for a line longer than a file", async () => {
  await using log = await trial({ maxBytes: 6, kept: 9 });
  await log.write("a\nb\nccc\n", "0123456789\n");
  assert.deepEqual(Object.values(await log.files()), ["6789\n", "012345", "ccc\n", "a\nb\n"]);
});

Deno.test("RotatingLog says why it cannot write, and continues when it can", async () => {
  await using directory = await TestDirectory.create();
  const path = directory.path("late", "log");
  const log = new RotatingLog(path, { maxBytes: 100, kept: 1 });
  await directory.write("late", "not a directory");
  await assert.rejects(log.write(encoder.encode("lost\n")), Deno.errors.AlreadyExists);
  await Deno.remove(directory.path("late"));
  await Deno.mkdir(path, { recursive: true });
  await assert.rejects(log.write(encoder.encode("lost\n")), /not a file that this user may write/);
  await Deno.remove(path);
  await log.write(encoder.encode("kept\n"));
  assert.equal(await Deno.readTextFile(path), "kept\n");
});

Deno.test("fittingPart() returns only whole lines if the file is not empty", () => {
  const part = (text: string, size: number, maxBytes: number) =>
    new TextDecoder().decode(fittingPart(encoder.encode(text), size, maxBytes));
  assert.equal(part("ab\ncd\n", 0, 6), "ab\ncd\n");
  assert.equal(part("ab\ncd\n", 0, 5), "ab\n");
  assert.equal(part("ab\ncd\n", 1, 6), "ab\n");
  assert.equal(part("abcd", 1, 4), "");
  assert.equal(part("abcd", 0, 3), "abc");
  assert.equal(part("abcd", 3, 3), "");
  assert.equal(part("abcd", 9, 3), "");
});

Deno.test("RotatingLog follows a rotation by another program, by renaming or by truncating", async () => {
  await using directory = await trial({ maxBytes: 0, kept: 0 });
  const { path } = directory;
  const log = new RotatingLog(path, { maxBytes: 8, kept: 1 });
  await log.write(encoder.encode("one\n"));
  await Deno.rename(path, `${path}.old`);
  await log.write(encoder.encode("two\n"));
  await Deno.truncate(path);
  await log.write(encoder.encode("three\n"));
  assert.deepEqual(await directory.files(), { "log": "three\n", "log.old": "one\n" });
});
