import assert from "node:assert/strict";
import { TestProcess } from "../../support/process.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import { release } from "../../support/injected_fault.ts";
import type { StorageOrder, StorageResult } from "./storage_child.ts";

const CHILD = new URL("storage_child.ts", import.meta.url).pathname;

// The permissions of the binary: with all permissions, Deno does not check a path before it opens
// it.
const PERMISSIONS = ["--allow-read", "--allow-write", "--allow-run"];

export interface FaultyStorageOptions {
  /** Command prefix that prepares the file system of the process. */
  prefix?: readonly string[];
  timeoutMs?: number;
}

/** A storage in a separate process with a faulty file system. */
export class FaultyStorage implements AsyncDisposable {
  readonly #process: TestProcess;

  /** The storage uses the directory `root`. */
  static async start(root: string, options: FaultyStorageOptions = {}): Promise<FaultyStorage> {
    const { prefix = [], timeoutMs = 20_000 } = options;
    const deno = [Deno.execPath(), "run", ...PERMISSIONS, "--no-check", "--no-code-cache"];
    const [program, ...args] = [...prefix, ...deno, CHILD, root, String(timeoutMs)];
    const process = TestProcess.start(program!, { args });
    await process.waitForLine((text) => text === "ready");
    return new FaultyStorage(process);
  }

  private constructor(process: TestProcess) {
    this.#process = process;
  }

  async obey(order: StorageOrder): Promise<StorageResult> {
    const from = this.#process.lines.length;
    await this.#process.writeLine(JSON.stringify(order));
    const isResult = (text: string) => text.startsWith("{");
    const { text } = await this.#process.waitForLine(isResult, { from });
    return JSON.parse(text);
  }

  /** Runs an operation that must succeed, and returns its result. */
  async value(order: StorageOrder): Promise<unknown> {
    const { value, failure } = await this.obey(order);
    assert.equal(failure, undefined);
    return value;
  }

  /** Starts an operation without waiting for it. */
  async begin(order: StorageOrder): Promise<void> {
    await this.#process.writeLine(JSON.stringify(order));
  }

  /** Continues a process that is stopped in a system call. */
  async release(): Promise<void> {
    await release(this.#process.pid);
  }

  async kill(): Promise<void> {
    // A stopped process cannot be killed.
    await this.release();
    await this.#process.kill();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
  }
}

/** A storage directory that contains the blob `state/old` of 1000 bytes. */
export async function directoryWithOldBlob(): Promise<TestDirectory> {
  const directory = await TestDirectory.create();
  await using storage = await FaultyStorage.start(directory.path("root"));
  await storage.value({ act: "write", name: "state/old", length: 1000 });
  return directory;
}

/** Checks that only the old blob exists and is readable, and that a new one can be written. */
export async function assertUnharmed(storage: FaultyStorage): Promise<void> {
  const old = { name: "old", length: 1000 };
  assert.deepEqual(await storage.value({ act: "list", directory: "state" }), [old]);
  assert.equal(await storage.value({ act: "read", name: "state/old" }), 1000);
  await storage.value({ act: "write", name: "state/new", length: 30_000 });
  assert.equal(await storage.value({ act: "read", name: "state/new" }), 30_000);
}
