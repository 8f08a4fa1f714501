import assert from "node:assert/strict";
import { isStorageError } from "../../../../../src/state/storage/errors.ts";
import { Identity } from "../../../../../src/state/storage/hdfs/identity.ts";
import { TestDirectory } from "../../../../support/test_directory.ts";

Deno.test("parameters() contains the user, if there is one", async () => {
  assert.deepEqual(await new Identity({ user: "flink" }).parameters(), { "user.name": "flink" });
  assert.deepEqual(await new Identity({}).parameters(), {});
});

Deno.test("parameters() reads the token each time, and omits the user with a token", async () => {
  await using directory = await TestDirectory.create();
  const file = directory.path("token");
  const identity = new Identity({ user: "flink", delegationTokenFile: file });
  await Deno.writeTextFile(file, "first\n");
  assert.deepEqual(await identity.parameters(), { delegation: "first" });
  await Deno.writeTextFile(file, "second");
  assert.deepEqual(await identity.parameters(), { delegation: "second" });
});

Deno.test("parameters() refuses a file without a token, and does not show its content", async () => {
  await using directory = await TestDirectory.create();
  const file = directory.path("token");
  await Deno.writeTextFile(file, "HDTS\u0000binary secret");
  const identity = new Identity({ delegationTokenFile: file });
  await assert.rejects(identity.parameters(), (error: unknown) => {
    return isStorageError(error, "denied") && error.message.includes(file) &&
      !error.message.includes("secret");
  });
  await Deno.remove(file);
  await assert.rejects(identity.parameters(), { name: "StorageError", kind: "denied" });
});

Deno.test("redact() removes the token, and any value in its place", async () => {
  await using directory = await TestDirectory.create();
  const file = directory.path("token");
  await Deno.writeTextFile(file, "SECRET");
  const identity = new Identity({ delegationTokenFile: file });
  assert.equal(identity.redact("?delegation=OTHER&x=1"), "?delegation=TOKEN&x=1");
  await identity.parameters();
  assert.equal(identity.redact("token SECRET is expired"), "token TOKEN is expired");
});
