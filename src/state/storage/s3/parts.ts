import { createHash, type Hash } from "node:crypto";
import { abortable } from "../../../base/async/abortable.ts";
import type { Bytes } from "../storage.ts";
import type { Payload } from "./s3_client.ts";

/** Size of the parts of a multipart upload. */
export const PART_BYTES = 8 * 1024 * 1024;

const BLOCK_BYTES = 256 * 1024;

export interface Part {
  readonly payload: Payload;
  readonly isLast: boolean;
}

/** Splits a content into parts. All parts use the same memory, so only the newest one is valid. */
export class Parts implements Disposable {
  readonly #pieces: AsyncIterator<Uint8Array>;
  readonly #signal: AbortSignal;
  readonly #blocks: Uint8Array<ArrayBuffer>[] = [];
  #rest: Uint8Array | undefined = new Uint8Array(0);

  constructor(content: Bytes, { signal }: { signal: AbortSignal }) {
    this.#pieces = content[Symbol.asyncIterator]();
    this.#signal = signal;
  }

  /** Reads the next part. This overwrites the payload of the previous one. */
  async next(): Promise<Part> {
    const sha256 = createHash("sha256");
    const md5 = createHash("md5");
    let length = 0;
    while (length < PART_BYTES) {
      const bytes = await this.#peek();
      if (bytes === undefined) break;
      const taken = bytes.subarray(0, PART_BYTES - length);
      this.#rest = bytes.subarray(taken.length);
      sha256.update(taken);
      md5.update(taken);
      this.#store(taken, length);
      length += taken.length;
    }
    const isLast = await this.#peek() === undefined;
    return { payload: payloadOf(this.#blocks, { length, sha256, md5 }), isLast };
  }

  /** Closes the source of the content. */
  [Symbol.dispose](): void {
    // Not awaited: a source that hangs must not delay the cancellation.
    this.#pieces.return?.().catch(() => {});
  }

  /** Returns bytes that are not in a part yet, or undefined at the end of the content. */
  async #peek(): Promise<Uint8Array | undefined> {
    while (this.#rest?.length === 0) {
      const next = await abortable(this.#pieces.next(), this.#signal);
      this.#rest = next.done ? undefined : next.value;
    }
    return this.#rest;
  }

  // Copies the bytes into blocks. Keeping the chunks would use much more memory if they are very
  // small.
  #store(bytes: Uint8Array, at: number): void {
    for (let done = 0; done < bytes.length;) {
      const offset = (at + done) % BLOCK_BYTES;
      const index = (at + done - offset) / BLOCK_BYTES;
      const block = this.#blocks[index] ??= new Uint8Array(BLOCK_BYTES);
      const some = bytes.subarray(done, done + BLOCK_BYTES - offset);
      block.set(some, offset);
      done += some.length;
    }
  }
}

function payloadOf(
  blocks: readonly Uint8Array[],
  { length, sha256, md5 }: { length: number; sha256: Hash; md5: Hash },
): Payload {
  return {
    length,
    sha256: sha256.digest("hex"),
    md5: md5.digest("base64"),
    async *bytes() {
      let left = length;
      for (const block of blocks) {
        if (left <= 0) return;
        yield block.subarray(0, left);
        left -= block.length;
      }
    },
  };
}

/** Returns the payload of a short text. */
export function payloadOfText(text: string): Payload {
  const bytes = new TextEncoder().encode(text);
  const sha256 = createHash("sha256").update(bytes);
  const md5 = createHash("md5").update(bytes);
  return payloadOf([bytes], { length: bytes.length, sha256, md5 });
}
