import type { Bytes } from "../../../../src/state/storage/storage.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Returns content with these chunks. */
export async function* pieces(...texts: string[]): AsyncGenerator<Uint8Array, void, void> {
  for (const text of texts) yield encoder.encode(text);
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

/** Reads the whole content as text. */
export async function textOf(content: Bytes): Promise<string> {
  let text = "";
  for await (const piece of content) text += decoder.decode(piece);
  return text;
}
