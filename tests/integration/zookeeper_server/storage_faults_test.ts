import assert from "node:assert/strict";
import { canTrace, traced } from "../../support/injected_fault.ts";
import { canMount, smallFileSystem } from "../../support/private_mount.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import { fill, OpenedStore } from "../../support/opened_store.ts";
import { assertComplete, RunningStore } from "./running_store.ts";

const LOG = "0000000000000001.log";

for (
  const { call, when, code, fact } of [
    {
      call: "fdatasync",
      when: 5,
      code: "EIO",
      fact: "flush PATH: input/output error of the device (EIO)",
    },
    {
      call: "fdatasync",
      when: 3,
      code: "ENOSPC",
      fact: "flush PATH: no space left on the device (ENOSPC)",
    },
    {
      call: "write",
      when: 4,
      code: "EIO",
      fact: "write PATH: input/output error of the device (EIO)",
    },
    {
      call: "write",
      when: 4,
      code: "EDQUOT",
      fact: "write PATH: the disk quota is exceeded (EDQUOT)",
    },
  ]
) {
  Deno.test({
    name: `a ${call} of the log that fails with ${code} stops the store (requires strace)`,
    ignore: !canTrace,
    async fn() {
      await using directory = await TestDirectory.create();
      await OpenedStore.open(directory.path()).then((opened) => opened[Symbol.asyncDispose]());
      const path = directory.path(LOG);
      // Only one call fails: a second attempt would seem to succeed.
      const prefix = traced({ call, effect: `error=${code}:when=${when}`, path });
      await using running = new RunningStore(directory.path(), { prefix });
      assert.equal(await running.ended(), 74);
      assert.deepEqual(running.received, [`failed ${code} Cannot ${fact.replace("PATH", path)}`]);
      assert.ok(running.durableZxid > 0n);
      await using opened = await OpenedStore.open(directory.path());
      assert.equal(opened.records.size, Number(running.durableZxid), "nothing more may come back");
    },
  });
}

const SNAPSHOT = "0000000000000001.snapshot";

for (const call of ["fsync", "rename"]) {
  Deno.test({
    name: `a snapshot whose ${call} fails is discarded, and the log continues (requires strace)`,
    ignore: !canTrace,
    async fn() {
      await using directory = await TestDirectory.create();
      const path = directory.path(`${SNAPSHOT}.tmp`);
      const received = await takeSnapshot(
        directory.path(),
        10,
        traced({ call, effect: "error=EIO", path }),
      );
      const act = call === "fsync" ? `write ${directory.path(SNAPSHOT)}` : `rename ${path}`;
      assert.deepEqual(received, [
        `StorageFailedError EIO Cannot ${act}: input/output error of the device (EIO)`,
        "durable 2",
      ]);
      await using opened = await OpenedStore.open(directory.path());
      assert.deepEqual([...opened.records.values()], ["one", "two"]);
    },
  });
}

Deno.test({
  name: "a snapshot without disk space is discarded, and the log continues (requires mount)",
  ignore: !canMount,
  async fn() {
    await using directory = await TestDirectory.create();
    const small = smallFileSystem(directory.path(), "1m").prefix;
    assert.deepEqual(await takeSnapshot(directory.path(), 3_000_000, small), [
      `StorageFailedError ENOSPC Cannot write ${
        directory.path(SNAPSHOT)
      }: no space left on the device (ENOSPC)`,
      "durable 2",
    ]);
  },
});

async function takeSnapshot(
  directory: string,
  bytes: number,
  prefix: readonly string[],
): Promise<string[]> {
  const child = new URL("./snapshot_child.ts", import.meta.url).pathname;
  const deno = [Deno.execPath(), "run", "-A", "--no-check"];
  const [program, ...args] = [...prefix, ...deno, child, directory, `${bytes}`];
  const { stdout } = await new Deno.Command(program!, { args, stderr: "inherit" }).output();
  return new TextDecoder().decode(stdout).trimEnd().split("\n");
}

Deno.test({
  name: "a full file system stops the log, and durable data is kept (requires mount)",
  ignore: !canMount,
  async fn() {
    await using directory = await TestDirectory.create();
    const copy = directory.path("copy");
    // The in-memory file system disappears with its process, so its files are copied at the end.
    const small = smallFileSystem(directory.path("small"), "2m").prefix;
    await Deno.mkdir(directory.path("small"));
    const script = '"$@"; code=$?; cp -r "$0" "$COPY"; exit $code';
    const keep = ["env", `COPY=${copy}`, "sh", "-c", script, directory.path("small")];
    await using running = new RunningStore(directory.path("small"), {
      prefix: [...small, ...keep],
    });
    assert.equal(await running.ended(), 74);
    assert.match(
      running.received[0]!,
      /^failed ENOSPC Cannot write .*: no space left on the device \(ENOSPC\)$/,
    );
    assert.ok(running.durableZxid > 100n);
    await assertComplete(copy, running.durableZxid);
  },
});

Deno.test({
  name: "open() reports missing disk space for the log (requires mount)",
  ignore: !canMount,
  async fn() {
    await using directory = await TestDirectory.create();
    // Two pages: one for another file, and one for the lock.
    const fill = ["sh", "-c", 'echo >"$0/other" && exec "$@"', directory.path()];
    const { prefix } = smallFileSystem(directory.path(), "8k");
    assert.match(
      await failureOfOpen(directory.path(), [...prefix!, ...fill]),
      /^StorageFailedError: Cannot write .*: no space left on the device \(ENOSPC\)$/,
    );
  },
});

Deno.test({
  name: "open() reports a read-only directory (requires mount)",
  ignore: !canMount,
  async fn() {
    await using directory = await TestDirectory.create();
    const remount = ["sh", "-c", 'mount -o remount,ro "$0" && exec "$@"', directory.path()];
    const small = smallFileSystem(directory.path(), "1m").prefix;
    assert.equal(
      await failureOfOpen(directory.path(), [...small, ...remount]),
      `StorageFailedError: Cannot lock ${directory.path("lock")}: ` +
        "the file system is read-only (EROFS)",
    );
  },
});

Deno.test({
  name: "open() fails if the directory cannot be flushed to disk (requires strace)",
  ignore: !canTrace,
  async fn() {
    await using directory = await TestDirectory.create();
    const prefix = traced({ call: "fsync", effect: "error=EIO", path: directory.path() });
    assert.equal(
      await failureOfOpen(directory.path(), prefix),
      `StorageFailedError: Cannot flush ${directory.path()}: input/output error of the device (EIO)`,
    );
    const inside = directory.path("data");
    assert.equal(
      await failureOfOpen(inside, prefix),
      `StorageFailedError: Cannot flush ${directory.path()}: input/output error of the device (EIO)`,
    );
  },
});

Deno.test({
  name: "open() fails if the data of a killed server cannot be flushed to disk (requires strace)",
  ignore: !canTrace,
  async fn() {
    await using directory = await TestDirectory.create();
    await fill(directory.path(), [[1n, "one"]]);
    const path = directory.path(LOG);
    assert.equal(
      await failureOfOpen(directory.path(), traced({ call: "fsync", effect: "error=EIO", path })),
      `StorageFailedError: Cannot write ${path}: input/output error of the device (EIO)`,
    );
  },
});

Deno.test("open() rejects a directory in use, and accepts it when the other process is killed", async () => {
  await using directory = await TestDirectory.create();
  await using running = new RunningStore(directory.path());
  await running.until((line) => line.startsWith("durable "));
  assert.match(
    await failureOfOpen(directory.path(), []),
    /^DataDirectoryError: Another server, process \d+, uses \S+$/,
  );
  await running.kill();
  await assertComplete(directory.path(), running.durableZxid);
});

/** Returns the output of a process that cannot open a store. */
async function failureOfOpen(directory: string, prefix: readonly string[]): Promise<string> {
  const module = import.meta.resolve("../../../src/zookeeper/server/storage/mod.ts");
  const code = `import { Store } from "${module}";
    try {
      const { signal } = new AbortController();
      const { records } = await Store.open(Deno.args[0], { lockLimitMs: 200 }, signal);
      await Array.fromAsync(records);
    } catch (error) {
      console.log(error.name + ": " + error.message);
    }
    Deno.exit();`;
  const deno = [Deno.execPath(), "eval", "--no-check", code];
  const [program, ...args] = [...prefix, ...deno, directory];
  const { stdout } = await new Deno.Command(program!, { args }).output();
  return new TextDecoder().decode(stdout).trimEnd();
}
