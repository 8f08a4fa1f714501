import assert from "node:assert/strict";
import { bootId } from "../../../../src/os/boot_id.ts";
import { decodeRecord, encodeRecord } from "../../../../src/supervisor/release/session_record.ts";
import { SessionFile } from "../../../../src/supervisor/release/session_file.ts";
import { StartError } from "../../../../src/base/start_error.ts";
import { TestProcess } from "../../../support/process.ts";
import { TestDirectory } from "../../../support/test_directory.ts";

function record(quorum: string) {
  const sessions = [{ id: 0x100_0000_0001n, password: new Uint8Array(16).fill(7) }];
  return { quorum, sessions, workloads: [] };
}

function refused(path: string, reason: RegExp): Promise<void> {
  return assert.rejects(
    SessionFile.open(path, { lockLimitMs: 50 }),
    (error) => error instanceof StartError && reason.test(error.message),
  );
}

// An aborted wait for the lock ends shortly after its owner exits: see lockWithin().
const GIVEN_UP_WAIT = { sanitizeOps: false };

Deno.test("SessionFile.open() creates the file and its directory, accessible only to the owner", async () => {
  await using directory = await TestDirectory.create();
  const path = directory.path("run", "of", "masters", "a.session");
  await using _ = await SessionFile.open(path);
  const { mode, uid } = await Deno.lstat(path);
  assert.equal(mode! & 0o777, 0o600);
  assert.equal(uid, Deno.uid());
});

Deno.test("SessionFile.write() replaces the record, even with a shorter one", async () => {
  await using directory = await TestDirectory.create();
  const path = directory.path("a.session");
  await using file = await SessionFile.open(path);
  assert.equal(decodeRecord(await Deno.readFile(path)), undefined);
  for (const quorum of ["a", "localhost:2181,localhost:2182/flink", "b:1"]) {
    await file.write(record(quorum));
    const lock = { bootId: bootId(), inode: Deno.statSync(path).ino };
    assert.deepEqual(await Deno.readFile(path), encodeRecord({ ...record(quorum), lock }));
  }
});

Deno.test("SessionFile deletes its file when it is disposed", async () => {
  await using directory = await TestDirectory.create();
  {
    await using _ = await SessionFile.open(directory.path("a.session"));
  }
  assert.deepEqual(await directory.names(), []);
});

Deno.test("SessionFile does not delete the file of another daemon that replaced its own", async () => {
  await using directory = await TestDirectory.create();
  const path = directory.path("a.session");
  const first = await SessionFile.open(path);
  await Deno.remove(path);
  await using _ = await SessionFile.open(path);
  await first[Symbol.asyncDispose]();
  assert.deepEqual(await directory.names(), ["a.session"]);
});

Deno.test("SessionFile.open() reuses the file of a dead daemon, whatever it contains", async () => {
  await using directory = await TestDirectory.create();
  const path = await directory.write("a.session", "garbage".repeat(100), { mode: 0o600 });
  await using _ = await SessionFile.open(path);
  assert.equal(decodeRecord(await Deno.readFile(path)), undefined);
});

Deno.test(
  "SessionFile.open() refuses a second daemon until the first one exits",
  GIVEN_UP_WAIT,
  async () => {
    await using directory = await TestDirectory.create();
    const path = directory.path("a.session");
    const first = await SessionFile.open(path);
    await first.write(record("a"));
    await refused(path, /^Cannot use the session file .*a\.session: another daemon holds it$/);
    assert.deepEqual(decodeRecord(await Deno.readFile(path))?.sessions, record("a").sessions);
    await first[Symbol.asyncDispose]();
    await using _ = await SessionFile.open(path);
  },
);

Deno.test("SessionFile.open() waits for a daemon that is exiting", async () => {
  await using directory = await TestDirectory.create();
  const path = directory.path("a.session");
  const first = await SessionFile.open(path);
  const second = SessionFile.open(path);
  await first[Symbol.asyncDispose]();
  await using _ = await second;
  assert.deepEqual(await directory.names(), ["a.session"]);
});

Deno.test(
  "SessionFile.open() takes over the lock of a killed process",
  GIVEN_UP_WAIT,
  async () => {
    await using directory = await TestDirectory.create();
    const path = await directory.write("a.session", "", { mode: 0o600 });
    await using holder = TestProcess.start("sh", {
      args: ["-c", 'exec 9<>"$0" && flock 9 && echo held && exec sleep 600', path],
    });
    await holder.waitForLine((line) => line === "held");
    await refused(path, /another daemon holds it$/);
    await holder.kill();
    await using _ = await SessionFile.open(path);
  },
);

Deno.test("SessionFile.open() refuses a file accessible to other users", async () => {
  await using directory = await TestDirectory.create();
  for (const mode of [0o644, 0o660, 0o602]) {
    const path = await directory.write(`${mode}.session`, "kept");
    await Deno.chmod(path, mode);
    await refused(path, /: other users may use it \(mode 0\d{3}\): it must be 0600$/);
    assert.equal(await Deno.readTextFile(path), "kept");
  }
});

Deno.test("SessionFile.open() refuses a symbolic link, even to its own file", async () => {
  await using directory = await TestDirectory.create();
  const target = await directory.write("target", "kept", { mode: 0o600 });
  for (const [name, to] of [["a", target], ["b", directory.path("nowhere")]] as const) {
    await Deno.symlink(to, directory.path(name));
    await refused(directory.path(name), /: it is a symbolic link$/);
  }
  assert.equal(await Deno.readTextFile(target), "kept");
  assert.deepEqual(await directory.names(), ["a", "b", "target"]);
});

Deno.test("SessionFile.open() refuses a file that is not regular, without blocking", async () => {
  await using directory = await TestDirectory.create();
  await Deno.mkdir(directory.path("directory"));
  await new Deno.Command("mkfifo", { args: [directory.path("pipe")] }).output();
  for (const name of ["directory", "pipe"]) {
    await refused(directory.path(name), /: it is not a regular file$/);
  }
});

Deno.test("SessionFile.open() refuses the file of another user", async () => {
  await using directory = await TestDirectory.create();
  // Only root can change the owner of a file, and only root could open it then.
  const path = Deno.uid() === 0 ? directory.path("a.session") : "/proc/1/environ";
  if (Deno.uid() === 0) {
    await Deno.writeTextFile(path, "", { mode: 0o600 });
    await Deno.chown(path, 65534, 65534);
  }
  await refused(path, /: it (belongs to the user with the id 65534$|cannot be opened: )/);
});

Deno.test("SessionFile.open() reports the path and the cause if it cannot write the file", async () => {
  await using directory = await TestDirectory.create();
  await Deno.writeTextFile(directory.path("file"), "");
  await assert.rejects(
    SessionFile.open(directory.path("file", "a.session")),
    (error) =>
      error instanceof StartError && error.cause instanceof Error &&
      /^Cannot use the session file .*\/file\/a\.session$/.test(error.message),
  );
});
