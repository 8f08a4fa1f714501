import { abandonAfter } from "../../base/async/abortable.ts";
import { printable } from "../../base/text/printable.ts";

/** With the exit code, it fits into a text of the status. */
const MAX_LENGTH = 200;
/** More than is shown, because white space is removed. */
const KEPT_LENGTH = 4096;
/** A process that the check has left behind can keep its pipes open. */
const END_LIMIT_MS = 200;

/** Reads what a check command prints, and keeps the end. Disposing of it closes the pipes. */
export class CheckOutput implements AsyncDisposable {
  readonly #readers: readonly ReadableStreamDefaultReader<Uint8Array>[];
  readonly #reading: Promise<unknown>;
  #text = "";

  constructor(streams: readonly ReadableStream<Uint8Array>[]) {
    this.#readers = streams.map((stream) => stream.getReader());
    this.#reading = Promise.allSettled(this.#readers.map((reader) => this.#read(reader)));
  }

  /** The end of the output as one printable line. Call it when the command has exited. */
  async end(): Promise<string> {
    // A process that the check has left behind can keep the pipes open.
    const limit = { act: "Reading the output", timeoutMs: END_LIMIT_MS };
    await abandonAfter(() => this.#reading, limit).catch(() => {});
    // deno-lint-ignore no-control-regex
    const withoutColors = this.#text.replace(/\x1b\[[\d;]*m/g, "");
    const line = printable(withoutColors.replace(/\s+/g, " ").trim());
    return (line.length > MAX_LENGTH ? `…${line.slice(1 - MAX_LENGTH)}` : line).toWellFormed();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#readers.map((reader) => reader.cancel()));
  }

  async #read(reader: ReadableStreamDefaultReader<Uint8Array>): Promise<void> {
    const decoder = new TextDecoder();
    while (true) {
      const { done, value } = await reader.read();
      if (done) return;
      this.#text = (this.#text + decoder.decode(value, { stream: true })).slice(-KEPT_LENGTH);
    }
  }
}
