import assert from "node:assert/strict";
import { TestDirectory } from "../../support/test_directory.ts";
import { assertUnharmed, FaultyStorage } from "./faulty_storage.ts";
import { canMount, smallFileSystem } from "../../support/private_mount.ts";

const OLD = { act: "write", name: "state/old", length: 1000 } as const;
const LARGE = { act: "write", name: "state/new", length: 3_000_000 } as const;

Deno.test({
  name: "a full file system rejects a blob, and accepts one that fits (requires mount)",
  ignore: !canMount,
  async fn() {
    await using directory = await TestDirectory.create();
    await using storage = await FaultyStorage.start(
      directory.path("root"),
      smallFileSystem(directory.path(), "1m"),
    );
    await storage.value(OLD);
    const { failure } = await storage.obey(LARGE);
    assert.deepEqual(failure, {
      kind: "full",
      message: `Cannot write ${directory.path("root/state/new")}: no space left (ENOSPC)`,
    });
    await assertUnharmed(storage);
  },
});

Deno.test("a blob larger than the file size limit is rejected, and a smaller one accepted", async () => {
  await using directory = await TestDirectory.create();
  // The signal is ignored because it would kill the process; dash counts blocks of 512 bytes.
  const limit = `trap "" XFSZ; ulimit -f 400; exec "$@"`;
  await using storage = await FaultyStorage.start(directory.path("root"), {
    prefix: ["sh", "-c", limit, "sh"],
  });
  await storage.value(OLD);
  const { failure } = await storage.obey(LARGE);
  assert.equal(failure?.kind, "full");
  assert.match(failure.message, /the file is too large \(EFBIG\)$/);
  await assertUnharmed(storage);
});
