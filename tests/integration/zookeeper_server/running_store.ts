import assert from "node:assert/strict";
import { TextLineStream } from "../../support/text_line_stream.ts";
import { OpenedStore } from "../../support/opened_store.ts";
import { contentOf } from "./store_child.ts";

const CHILD = new URL("./store_child.ts", import.meta.url).pathname;

export interface RunningStoreOptions {
  /** Command prefix that prepares the file system of the child process. */
  prefix?: readonly string[];
  recordsPerSnapshot?: number;
  segmentBytes?: number;
}

/** A process that writes a log as fast as possible, and prints which records are durable. */
export class RunningStore implements AsyncDisposable {
  readonly #child: Deno.ChildProcess;
  readonly #lines: AsyncIterator<string>;
  /** Its output except for the durable records. */
  readonly received: string[] = [];
  /** The newest record that it reported as durable. */
  durableZxid = 0n;

  constructor(directory: string, options: RunningStoreOptions = {}) {
    const { prefix = [], recordsPerSnapshot = 1_000_000, segmentBytes = 1_000_000 } = options;
    const [program, ...args] = [
      ...prefix,
      ...[Deno.execPath(), "run", "-A", "--no-check", CHILD],
      ...[directory, `${recordsPerSnapshot}`, `${segmentBytes}`],
    ];
    this.#child = new Deno.Command(program!, { args, stdout: "piped", stderr: "inherit" }).spawn();
    this.#lines = this.#child.stdout.pipeThrough(new TextDecoderStream())
      .pipeThrough(new TextLineStream())[Symbol.asyncIterator]();
  }

  /** Reads until this line is printed. */
  async until(isTold: (line: string) => boolean): Promise<void> {
    while (true) {
      const line = await this.#next();
      if (line === undefined) throw new Error(`The child ended: ${this.received.join("; ")}`);
      if (isTold(line)) return;
    }
  }

  /** Kills the process, and reads its remaining output. */
  async kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.ended();
  }

  /** Waits until the process exits, and returns its exit code. */
  async ended(): Promise<number> {
    while (await this.#next() !== undefined);
    return (await this.#child.status).code;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      this.#child.kill("SIGKILL");
    } catch {
      // It has already exited.
    }
    await this.ended();
  }

  async #next(): Promise<string | undefined> {
    const { done, value } = await this.#lines.next();
    if (done) return undefined;
    if (value.startsWith("durable ")) this.durableZxid = BigInt(value.slice("durable ".length));
    else this.received.push(value);
    return value;
  }
}

/** Asserts that exactly the records reported as durable exist, in order and unchanged. */
export async function assertComplete(directory: string, durableZxid: bigint): Promise<void> {
  await using opened = await OpenedStore.open(directory);
  const shown = /^state (\d+) /.exec(opened.snapshot ?? "")?.[1];
  let expected = BigInt(shown ?? 0);
  for (const [zxid, content] of opened.records) {
    expected++;
    assert.equal(zxid, expected);
    assert.equal(content, contentOf(zxid));
  }
  assert.ok(expected >= durableZxid, `${durableZxid} was durable, the log ends at ${expected}`);
}
