import { writeAll } from "../bytes.ts";

const MAX_LINE_LENGTH = 1024 * 1024;

/** Yields the lines of a stream as they arrive; drops text after the last line break. */
export async function* readLines(
  stream: AsyncIterable<Uint8Array>,
): AsyncGenerator<string, void, void> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of stream) {
    const parts = (rest + decoder.decode(chunk, { stream: true })).split("\n");
    rest = parts.pop()!;
    if (rest.length > MAX_LINE_LENGTH) {
      throw new RangeError(`A line is longer than ${MAX_LINE_LENGTH} characters`);
    }
    yield* parts;
  }
}

/** Yields each chunk in the same buffer. A stream allocates 64 KiB for each, which keeps the garbage collector busy. */
export async function* readChunks(
  source: { read(into: Uint8Array): Promise<number | null> },
): AsyncGenerator<Uint8Array, void, void> {
  const buffer = new Uint8Array(4096);
  for (let count; (count = await source.read(buffer)) !== null;) yield buffer.subarray(0, count);
}

/** Standard output or error. */
export interface ByteSink {
  write(bytes: Uint8Array): Promise<number>;
}

const MAX_WAITING_LINES = 1000;

/**
 * Writes lines in order and never blocks: if the reader or the disk hangs, lines are queued up to a limit and
 * then dropped. A blocked guard could not kill its command.
 */
export class LineWriter {
  readonly #sink: ByteSink;
  readonly #broken = new AbortController();
  #last: Promise<void> = Promise.resolve();
  #waiting = 0;

  constructor(sink: ByteSink) {
    this.#sink = sink;
  }

  /** Aborts when the reader has closed the stream. */
  get broken(): AbortSignal {
    return this.#broken.signal;
  }

  write(line: string): void {
    if (this.#waiting >= MAX_WAITING_LINES || this.broken.aborted) return;
    this.#waiting++;
    this.#last = this.#last.then(() => this.#write(new TextEncoder().encode(line)));
  }

  /** Resolves when all lines so far were written or dropped. */
  flushed(): Promise<void> {
    return this.#last;
  }

  async #write(bytes: Uint8Array): Promise<void> {
    try {
      await writeAll(this.#sink, bytes);
    } catch (error) {
      this.#broken.abort(error);
    } finally {
      this.#waiting--;
    }
  }
}
