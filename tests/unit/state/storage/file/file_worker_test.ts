import assert from "node:assert/strict";
import {
  FileProgram,
  type FileRequest,
} from "../../../../../src/state/storage/file/file_program.ts";
import { SystemFiles } from "../../../../../src/state/storage/file/system_files.ts";
import { TestDirectory } from "../../../../support/test_directory.ts";

/** Fake workers that never answer. */
class SilentWorker extends EventTarget {
  static readonly all: SilentWorker[] = [];
  readonly requests: FileRequest[] = [];
  isTerminated = false;
  onerror: ((event: ErrorEvent) => void) | undefined;

  constructor() {
    super();
    SilentWorker.all.push(this);
  }

  postMessage(request: FileRequest): void {
    this.requests.push(request);
  }

  terminate(): void {
    this.isTerminated = true;
  }
}

Deno.test("pending calls fail when the worker exits, and the next call starts a new one", async () => {
  const { Worker } = globalThis;
  globalThis.Worker = SilentWorker as unknown as typeof Worker;
  try {
    using files = new SystemFiles();
    const first = files.flush("a");
    const event = new ErrorEvent("error", { message: "out of luck", cancelable: true });
    SilentWorker.all[0]!.onerror!(event);
    assert.ok(event.defaultPrevented, "the process would end");
    await assert.rejects(first, { code: "ECANCELED", message: /out of luck/ });
    const second = files.flush("b");
    files[Symbol.dispose]();
    await assert.rejects(second, { code: "ECANCELED", message: "The storage was closed" });
    assert.deepEqual(SilentWorker.all.map(({ isTerminated }) => isTerminated), [true, true]);
    assert.throws(() => files.flush("c"), { message: "The storage was closed" });
  } finally {
    globalThis.Worker = Worker;
  }
});

Deno.test("a file is sealed only when its disk has confirmed it", async () => {
  await using directory = await TestDirectory.create();
  const program = new FileProgram({ onmessage: null, postMessage() {} });
  const { prototype } = Deno.FsFile;
  const { sync, syncData } = prototype;
  const failing = (): Promise<void> => Promise.reject(new Error("the disk has failed"));
  const file = await program.create(directory.path("a"), new Uint8Array(3));
  Object.assign(prototype, { sync: failing, syncData: failing });
  try {
    await assert.rejects(program.flush(file), /the disk has failed/);
    await assert.rejects(program.seal(file), /the disk has failed/);
    await assert.rejects(program.syncDirectory(directory.path()), /the disk has failed/);
  } finally {
    Object.assign(prototype, { sync, syncData });
    await program.close(file);
  }
});

Deno.test("calls on a closed file fail", async () => {
  await using directory = await TestDirectory.create();
  using files = new SystemFiles();
  const file = await files.create(directory.path("a"), new Uint8Array(3));
  await files.seal(file);
  await files.close(file);
  for (const call of ["flush", "seal", "read"] as const) {
    await assert.rejects(files[call](file), { code: "EBADF" });
  }
  await assert.rejects(files.create(directory.path("a"), new Uint8Array(3)), { code: "EEXIST" });
});

Deno.test("reading part of a file reports whether there is more", async () => {
  await using directory = await TestDirectory.create();
  using files = new SystemFiles();
  for (const length of [0, 1, 65_535, 65_536, 65_537, 327_680, 327_681]) {
    const path = directory.path(String(length));
    await Deno.writeFile(path, new Uint8Array(length).fill(7));
    const first = await files.open(path);
    assert.equal(first.bytes.length, Math.min(length, 65_536));
    assert.equal(first.file === undefined, length < 65_536);
    let sum = first.bytes.length;
    for (let { file } = first; file !== undefined;) {
      const part = await files.read(file);
      sum += part.bytes.length;
      file = part.file;
    }
    assert.equal(sum, length);
  }
});
