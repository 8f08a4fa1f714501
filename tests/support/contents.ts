import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import type { Bytes, Storage } from "../../src/state/storage/storage.ts";
import { testTimeout } from "./test_timeout.ts";

const encoder = new TextEncoder();

/** Returns content with these chunks; an error is thrown in its place. */
export async function* pieces(
  ...all: (string | Uint8Array | Error)[]
): AsyncGenerator<Uint8Array, void, void> {
  for (const piece of all) {
    await Promise.resolve();
    if (piece instanceof Error) throw piece;
    yield typeof piece === "string" ? encoder.encode(piece) : piece;
  }
}

/** Returns this many chunks of equal length; neighboring chunks differ. */
export async function* manyPieces(
  count: number,
  length: number,
): AsyncGenerator<Uint8Array, void, void> {
  for (let index = 0; index < count; index++) yield new Uint8Array(length).fill(index % 251);
}

/** Content that blocks after its first chunk, even when it is closed. */
export function endless(): { content: Bytes; isWaiting: Promise<void> } {
  const waiting = Promise.withResolvers<void>();
  async function* content(): AsyncGenerator<Uint8Array, void, void> {
    yield encoder.encode("first");
    waiting.resolve();
    await new Promise<never>(() => {});
  }
  return { content: content(), isWaiting: waiting.promise };
}

/** Passes content on, and reports whether it was closed or read to its end. */
export function watched(
  source: AsyncIterable<Uint8Array>,
): { content: AsyncGenerator<Uint8Array, void, void>; isClosed: () => boolean } {
  let isClosed = false;
  async function* content(): AsyncGenerator<Uint8Array, void, void> {
    try {
      yield* source;
    } finally {
      isClosed = true;
    }
  }
  return { content: content(), isClosed: () => isClosed };
}

/** Reads the whole content as text. */
export async function textOf(content: Bytes): Promise<string> {
  return Buffer.concat(await Array.fromAsync(content)).toString();
}

export async function digestOf(content: Bytes): Promise<string> {
  const hash = createHash("sha256");
  for await (const piece of content) hash.update(piece);
  return hash.digest("hex");
}

/** Returns `NAME LENGTH` for each blob, sorted. */
export async function listed(storage: Storage, directory: string): Promise<string[]> {
  const blobs = await Array.fromAsync(storage.list(directory, { signal: testTimeout() }));
  return blobs.map(({ name, length }) => `${name} ${length}`).sort();
}
