import assert from "node:assert/strict";
import { until } from "../../support/until.ts";
import { assertUnharmed, directoryWithOldBlob, FaultyStorage } from "./faulty_storage.ts";
import { canTrace, held } from "../../support/injected_fault.ts";

const NEW = { act: "write", name: "state/new", length: 100_000 } as const;
const READ_OLD = { act: "read", name: "state/old" } as const;

async function namesIn(path: string): Promise<string[]> {
  return (await Array.fromAsync(Deno.readDir(path))).map(({ name }) => name);
}

// The system call continues only when the test allows it: an answer before that proves that the
// event loop did not wait for it, however slow the host is.
for (const call of ["fsync", "linkat"]) {
  Deno.test({
    name: `write() is aborted while ${call} is slow, and undone afterwards (requires strace)`,
    ignore: !canTrace,
    async fn() {
      await using directory = await directoryWithOldBlob();
      const root = directory.path("root");
      await using storage = await FaultyStorage.start(root, {
        prefix: held({ call }),
        timeoutMs: 300,
      });
      assert.deepEqual((await storage.obey(NEW)).failure, {
        kind: "timeout",
        message: `Cannot write ${root}/state/new: no progress for 300 ms`,
      });
      await storage.release();
      await until(() => namesIn(`${root}/state`), (names) => names.length === 1);
      await using healed = await FaultyStorage.start(root);
      await assertUnharmed(healed);
    },
  });
}

// Deno opens and closes files on the calling thread, which must not be that of the daemon.
for (const call of ["readlink", "openat", "close", "read"]) {
  Deno.test({
    name: `the event loop keeps running while ${call} is slow (requires strace)`,
    ignore: !canTrace,
    async fn() {
      await using directory = await directoryWithOldBlob();
      const prefix = held({ call, path: directory.path("root/state/old") });
      const root = directory.path("root");
      await using storage = await FaultyStorage.start(root, { prefix, timeoutMs: 300 });
      assert.equal((await storage.obey(READ_OLD)).failure?.kind, "timeout");
      await storage.release();
      await until(() => storage.obey(NEW), ({ failure }) => failure === undefined);
    },
  });
}

Deno.test("a blob that cannot be opened blocks other operations only until its timeout", async () => {
  await using directory = await directoryWithOldBlob();
  const pipe = directory.path("root/state/pipe");
  await new Deno.Command("mkfifo", { args: [pipe] }).output();
  await using storage = await FaultyStorage.start(directory.path("root"), { timeoutMs: 300 });
  const { failure } = await storage.obey({ act: "read", name: "state/pipe" });
  assert.equal(failure?.kind, "timeout");
  // Only Deno 2.6 opens files on the thread of the worker.
  const other = await storage.obey(READ_OLD);
  assert.ok(other.value === 1000 || other.failure?.kind === "timeout", Deno.inspect(other));
  // Finally the other end is opened.
  (await Deno.open(pipe, { write: true })).close();
  await Deno.remove(pipe);
  await until(() => storage.obey(READ_OLD), ({ value }) => value === 1000);
  await assertUnharmed(storage);
});
