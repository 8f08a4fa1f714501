import type { EventFeed } from "./events_feed.ts";
import { formatRetry } from "./events_format.ts";

/** Browsers reconnect soon after a stream has ended. */
const RETRY = formatRetry(1000);

export interface EventStreamOptions {
  /** The last entry of the journal that the reader has. */
  journalNumber: number;
  /** The versions of the states that the reader has. */
  seen: readonly number[];
  /** Called when the reader disconnects; not after `end()` or `fail()`. */
  onEnd: () => void;
  /** A monotonic clock in milliseconds. */
  now: () => number;
}

/**
 * The stream of one reader. Only its position is stored: a slow reader
 * gets the newest state, and the journal from its position.
 */
export class EventStream {
  readonly body: ReadableStream<Uint8Array>;
  readonly #feed: EventFeed;
  readonly #seen: number[];
  readonly #now: () => number;
  #journalNumber: number;
  #controller!: ReadableStreamDefaultController<Uint8Array>;
  /** Set while the reader waits for data. */
  #pendingPull: PromiseWithResolvers<void> | undefined;
  #unreadSince: number | undefined;

  constructor(feed: EventFeed, options: EventStreamOptions) {
    this.#feed = feed;
    this.#seen = [...options.seen];
    this.#now = options.now;
    this.#journalNumber = options.journalNumber;
    this.body = new ReadableStream(
      {
        start: (controller) => {
          this.#controller = controller;
          controller.enqueue(RETRY);
        },
        pull: () => this.#pull(),
        cancel: () => options.onEnd(),
      },
      { highWaterMark: 0 },
    );
  }

  /** Sends new data if the reader is waiting for it; otherwise, the reader gets it with its next read. */
  notify(): void {
    if (this.#pendingPull === undefined) this.#unreadSince ??= this.#now();
    else if (this.#send()) this.#resolvePull();
  }

  /** How long the reader has not read available data. */
  unreadMs(): number {
    return this.#unreadSince === undefined ? 0 : this.#now() - this.#unreadSince;
  }

  /** Sends everything that is new, and ends the stream. */
  end(): void {
    this.#send();
    this.#controller.close();
    this.#resolvePull();
  }

  /** Ends the stream with an error. */
  fail(reason: Error): void {
    this.#controller.error(reason);
    this.#resolvePull();
  }

  #pull(): Promise<void> | undefined {
    this.#unreadSince = undefined;
    if (this.#send()) return;
    this.#pendingPull = Promise.withResolvers();
    return this.#pendingPull.promise;
  }

  #resolvePull(): void {
    this.#pendingPull?.resolve();
    this.#pendingPull = undefined;
  }

  /** Sends everything that is new; false if there is nothing. */
  #send(): boolean {
    let hasSent = false;
    for (const [index, { version, bytes }] of this.#feed.states.entries()) {
      if (version === this.#seen[index] || bytes === undefined) continue;
      this.#seen[index] = version;
      this.#controller.enqueue(bytes);
      hasSent = true;
    }
    const { journal } = this.#feed;
    if (journal.last === this.#journalNumber) return hasSent;
    const entries = journal.after(this.#journalNumber);
    this.#journalNumber = journal.last;
    if (entries.length === 0) return hasSent;
    this.#controller.enqueue(entries);
    return true;
  }
}
