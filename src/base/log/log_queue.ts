import { monotonicNow } from "../clock.ts";
import { LatestValue } from "../async/latest_value.ts";
import { TimeLimit } from "../async/time_limit.ts";
import { concatenate } from "../bytes.ts";
import { asError, formatLine } from "./logger.ts";

const MAX_BYTES = 1024 * 1024;
const MAX_PIECES = 10_000;
/** Nobody waits for a write that takes longer. */
const PATIENCE_MS = 1000;
const FLUSH_LIMIT_MS = 5000;
const LINE_END = 10;

const encoder = new TextEncoder();

/**
 * Writes a log without ever waiting for its disk or reader. If they do not keep up, it drops the oldest lines, because
 * the last ones explain an exit, and says so in the log.
 */
export class LogQueue {
  readonly #write: (bytes: Uint8Array) => Promise<void>;
  readonly #batchBytes: number;
  readonly #pieces: Uint8Array[] = [];
  /** When the write in progress began. */
  readonly #busySince = new LatestValue<number | undefined>(undefined);
  #bytes = 0;
  #dropped = 0;
  #unreported = 0;
  #error: Error | undefined;

  /** Calls of `write` do not overlap. If it rejects, its lines count as dropped. */
  constructor(write: (bytes: Uint8Array) => Promise<void>, { batchBytes = 64 * 1024 } = {}) {
    this.#write = write;
    this.#batchBytes = batchBytes;
  }

  /** The number of lines that were lost. */
  get dropped(): number {
    return this.#dropped;
  }

  /** The error of the last write. */
  get error(): Error | undefined {
    return this.#error;
  }

  /** For how long the current write has been in progress. */
  get blockedMs(): number {
    const since = this.#busySince.value;
    return since === undefined ? 0 : monotonicNow() - since;
  }

  add(content: string | Uint8Array): void {
    // A short piece of a stream would keep its whole buffer.
    const piece = typeof content === "string" ? encoder.encode(content) : content.slice();
    this.#pieces.push(piece);
    this.#bytes += piece.length;
    while (this.#pieces.length > 1 && this.#exceeds(1)) this.#drop([this.#take()]);
    this.retry();
  }

  /** Reports dropped lines, which also shows whether writing works again. */
  retry(): void {
    const hasWork = this.#pieces.length > 0 || this.#unreported > 0;
    if (!hasWork || this.#busySince.value !== undefined) return;
    this.#busySince.set(monotonicNow());
    // Until then, `takeAll()` gets the lines.
    queueMicrotask(() => void this.#drain());
  }

  /** Slows down a producer that is faster than a working disk, so that nothing is dropped. */
  untilRoom(): Promise<void> {
    return this.#waitWhile(() => this.#exceeds(0.5));
  }

  /** Waits until all lines are written, unless the disk or the reader hangs. */
  flush(): Promise<void> {
    this.retry();
    const end = monotonicNow() + FLUSH_LIMIT_MS;
    return this.#waitWhile(() => monotonicNow() < end);
  }

  /** Removes the lines that are not being written yet. */
  takeAll(): Uint8Array {
    this.#bytes = 0;
    return concatenate(this.#pieces.splice(0));
  }

  async #waitWhile(condition: () => boolean): Promise<void> {
    while (this.#busySince.value !== undefined && this.blockedMs < PATIENCE_MS && condition()) {
      const since = this.#busySince.value;
      using limit = new TimeLimit({ ms: PATIENCE_MS - this.blockedMs });
      // The condition of the loop notices the timeout.
      await this.#busySince.until((now) => now !== since, limit).catch(() => {});
    }
  }

  async #drain(): Promise<void> {
    do {
      this.#busySince.set(monotonicNow());
      const lines = this.#unreported;
      const batch = this.#takeBatch();
      const notice = lines > 0 &&
        formatLine(new Date(), "warn", "masterd", "log lines were dropped", { lines });
      try {
        await this.#write(concatenate(notice ? [encoder.encode(notice), ...batch] : batch));
        this.#unreported -= lines;
        this.#error = undefined;
      } catch (error) {
        this.#drop(batch);
        this.#error = asError(error);
      }
    } while (this.#pieces.length > 0);
    this.#busySince.set(undefined);
  }

  #takeBatch(): Uint8Array[] {
    const batch: Uint8Array[] = [];
    for (let size = 0; this.#pieces.length > 0;) {
      size += this.#pieces[0]!.length;
      if (size > this.#batchBytes && batch.length > 0) break;
      batch.push(this.#take());
    }
    return batch;
  }

  #take(): Uint8Array {
    const piece = this.#pieces.shift()!;
    this.#bytes -= piece.length;
    return piece;
  }

  #drop(pieces: readonly Uint8Array[]): void {
    for (const piece of pieces) {
      for (let at = piece.indexOf(LINE_END); at >= 0; at = piece.indexOf(LINE_END, at + 1)) {
        this.#dropped++;
        this.#unreported++;
      }
    }
  }

  #exceeds(share: number): boolean {
    return this.#bytes > share * MAX_BYTES || this.#pieces.length > share * MAX_PIECES;
  }
}
