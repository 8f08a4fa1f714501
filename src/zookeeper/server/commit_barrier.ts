/** Required by frames that show nothing of the database: they need not wait for the disk. */
export const NO_TRANSACTION = 0n;

/** Holds frames back until the transactions that they show are durable. */
export interface Waiter {
  /** Releases frames that need transactions up to `durableZxid`; returns whether others still wait. */
  release(durableZxid: bigint): boolean;
  /** Starts to send the released frames. */
  flush(): void;
}

/**
 * Knows up to which transaction the log is durable. Each reply and event waits in the send queue of
 * its connection until the newest transaction that it may show is durable.
 */
export class CommitBarrier {
  readonly #maxOutstanding: number;
  readonly #isLogBehind: () => boolean;
  readonly #waiting = new Set<Waiter>();
  readonly #unsent = new Set<Waiter>();
  #durableZxid: bigint;
  /** Number of waiting frames of all connections. */
  outstanding = 0;

  constructor(
    options: { durableZxid: bigint; maxOutstanding: number; isLogBehind: () => boolean },
  ) {
    this.#durableZxid = options.durableZxid;
    this.#maxOutstanding = options.maxOutstanding;
    this.#isLogBehind = options.isLogBehind;
  }

  get durableZxid(): bigint {
    return this.#durableZxid;
  }

  /** True while no more requests should be read from clients that wait for the disk. */
  get isCongested(): boolean {
    return this.outstanding > this.#maxOutstanding || this.#isLogBehind();
  }

  /** The waiter holds frames back. */
  addWaiting(waiter: Waiter): void {
    this.#waiting.add(waiter);
  }

  /** The waiter has released frames, to be sent with the next `flush()`. */
  addUnsent(waiter: Waiter): void {
    this.#unsent.add(waiter);
  }

  /** All transactions up to this one are durable. */
  advance(zxid: bigint): void {
    this.#durableZxid = zxid;
    for (const waiter of this.#waiting) {
      if (!waiter.release(zxid)) this.#waiting.delete(waiter);
      this.#unsent.add(waiter);
    }
    this.flush();
  }

  /** Sends what has accumulated for each connection during one turn of the event loop in one write. */
  flush(): void {
    for (const waiter of this.#unsent) waiter.flush();
    this.#unsent.clear();
  }

  remove(waiter: Waiter): void {
    this.#waiting.delete(waiter);
    this.#unsent.delete(waiter);
  }
}
