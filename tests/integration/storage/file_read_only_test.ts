import assert from "node:assert/strict";
import { TestDirectory } from "../../support/test_directory.ts";
import { assertUnharmed, directoryWithOldBlob, FaultyStorage } from "./faulty_storage.ts";
import { canMount, smallFileSystem } from "../../support/private_mount.ts";

const NEW = { act: "write", name: "state/new", length: 1000 } as const;

Deno.test({
  name: "a read-only file system rejects blobs until it is writable (requires mount)",
  ignore: !canMount,
  async fn() {
    await using directory = await TestDirectory.create();
    await using storage = await FaultyStorage.start(
      directory.path("root"),
      smallFileSystem(directory.path(), "1m"),
    );
    const remount = async (how: string) => {
      const words = ["mount", "-o", `remount,bind,${how}`, directory.path()];
      await storage.value({ act: "run", words });
    };
    await storage.value({ act: "write", name: "state/old", length: 1000 });
    await remount("ro");
    assert.deepEqual((await storage.obey(NEW)).failure, {
      kind: "read-only",
      message: `Cannot write ${
        directory.path("root/state/new")
      }: the file system is read-only (EROFS)`,
    });
    const { failure } = await storage.obey({ act: "delete", name: "state/old" });
    assert.equal(failure?.kind, "read-only");
    assert.equal(await storage.value({ act: "read", name: "state/old" }), 1000);
    await remount("rw");
    await assertUnharmed(storage);
  },
});

// Root ignores permissions unless it loses its capabilities.
const WAYS = [[], ["setpriv", "--bounding-set=-dac_override,-dac_read_search", "--"]];
const bound = WAYS.find(respectsPermissions);

function respectsPermissions(prefix: readonly string[]): boolean {
  const directory = Deno.makeTempDirSync();
  Deno.chmodSync(directory, 0o500);
  const [program, ...args] = [...prefix, "test", "!", "-w", directory];
  const { success } = new Deno.Command(program!, { args }).outputSync();
  Deno.removeSync(directory);
  return success;
}

Deno.test({
  name: "a directory without write permission rejects blobs until it has it (not as root)",
  ignore: bound === undefined,
  fn: withoutRights,
});

async function withoutRights(): Promise<void> {
  await using directory = await directoryWithOldBlob();
  const state = directory.path("root/state");
  await using storage = await FaultyStorage.start(directory.path("root"), { prefix: bound });
  await Deno.chmod(state, 0o500);
  assert.deepEqual((await storage.obey(NEW)).failure, {
    kind: "denied",
    message: `Cannot write ${state}/new: permission denied (EACCES)`,
  });
  assert.equal(await storage.value({ act: "read", name: "state/old" }), 1000);
  await Deno.chmod(state, 0o000);
  const { failure } = await storage.obey({ act: "read", name: "state/old" });
  assert.equal(failure?.kind, "denied");
  await Deno.chmod(state, 0o700);
  await assertUnharmed(storage);
}
