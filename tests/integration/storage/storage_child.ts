import { createLogger } from "../../../src/base/log/logger.ts";
import { StorageError } from "../../../src/state/storage/errors.ts";
import { FileStorage } from "../../../src/state/storage/file_storage.ts";
import type { Storage } from "../../../src/state/storage/storage.ts";
import { TextLineStream } from "../../support/text_line_stream.ts";

/** An operation for the child process, as a line of JSON. */
export type StorageOrder =
  | { act: "write"; name: string; length: number }
  | { act: "read" | "delete"; name: string }
  | { act: "list"; directory: string }
  /** Runs a program that sees the child's file systems. */
  | { act: "run"; words: readonly string[] };

/** The result, as a line of JSON. */
export interface StorageResult {
  value?: unknown;
  /** The kind and message of a StorageError. */
  failure?: { kind: string; message: string };
}

const PIECE = 16_384;
const options = { signal: new AbortController().signal };

async function obey(storage: Storage, order: StorageOrder): Promise<StorageResult> {
  try {
    return { value: await act(storage, order) };
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    return { failure: { kind: error.kind, message: error.message } };
  }
}

async function act(storage: Storage, order: StorageOrder): Promise<unknown> {
  switch (order.act) {
    case "write":
      return await storage.write(order.name, content(order.length), options);
    case "read":
      return await lengthOf(storage, order.name);
    case "delete":
      return await storage.delete(order.name, options);
    case "list":
      return await Array.fromAsync(storage.list(order.directory, options));
    case "run":
      return await run(order.words);
  }
}

async function* content(length: number): AsyncGenerator<Uint8Array, void, void> {
  for (let rest = length; rest > 0; rest -= PIECE) yield new Uint8Array(Math.min(rest, PIECE));
}

async function lengthOf(storage: Storage, name: string): Promise<number> {
  let length = 0;
  for await (const piece of storage.read(name, options)) length += piece.length;
  return length;
}

async function run([program, ...args]: readonly string[]): Promise<void> {
  const { success, stderr } = await new Deno.Command(program!, { args }).output();
  if (!success) throw new Error(new TextDecoder().decode(stderr));
}

if (import.meta.main) {
  const [root, timeoutMs] = Deno.args;
  const logger = createLogger("child");
  const storage = new FileStorage(root!, { timeoutMs: Number(timeoutMs), logger });
  const lines = Deno.stdin.readable.pipeThrough(new TextDecoderStream())
    .pipeThrough(new TextLineStream());
  console.log("ready");
  for await (const line of lines) {
    console.log(JSON.stringify(await obey(storage, JSON.parse(line))));
  }
  Deno.exit(0);
}
