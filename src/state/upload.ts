import type { Bytes } from "./storage/storage.ts";

/** The content that a client sends. Its errors must not be reported as failures of the storage or the connection. */
export class Upload {
  readonly #content: Bytes;
  failure: { error: unknown } | undefined;
  /** The leader writes nothing until it has received the end of the content. */
  isComplete = false;

  constructor(content: Bytes) {
    this.#content = content;
  }

  async *pieces(): AsyncGenerator<Uint8Array, void, void> {
    try {
      yield* this.#content;
      this.isComplete = true;
    } catch (error) {
      this.failure = { error };
      throw error;
    }
  }
}
