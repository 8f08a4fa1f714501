/** A session that can expire. */
export interface TrackedSession {
  readonly id: bigint;
  /** The timeout that the newest connection negotiated. */
  timeoutMs: number;
  /** When the session expires if nothing more is received: a multiple of the tick time. */
  edgeMs: number;
}

/**
 * Finds the sessions whose clients were silent for longer than their timeout. As in ZooKeeper's
 * ExpiryQueue, they expire together at multiples of the tick time ("edges"): never before their
 * timeout, and at most one tick later.
 */
export class SessionTracker<S extends TrackedSession> {
  readonly #tickMs: number;
  readonly #now: () => number;
  readonly #sessions = new Map<bigint, S>();
  readonly #buckets = new Map<number, Set<S>>();
  /** There is no bucket for an earlier edge. */
  #nextEdgeMs: number;

  constructor(options: { tickTimeMs: number; now: () => number }) {
    this.#tickMs = options.tickTimeMs;
    this.#now = options.now;
    this.#nextEdgeMs = this.#edgeAfter(this.#now());
  }

  get size(): number {
    return this.#sessions.size;
  }

  get(id: bigint): S | undefined {
    return this.#sessions.get(id);
  }

  /** Starts the timeout of a session. */
  add(session: S): void {
    this.#sessions.set(session.id, session);
    session.edgeMs = this.#edgeAfter(this.#now() + session.timeoutMs);
    this.#bucket(session.edgeMs).add(session);
  }

  /** The client was active: restarts the timeout. */
  touch(session: S): void {
    if (this.#sessions.get(session.id) !== session) return;
    const edgeMs = this.#edgeAfter(this.#now() + session.timeoutMs);
    if (edgeMs === session.edgeMs) return;
    this.#buckets.get(session.edgeMs)?.delete(session);
    session.edgeMs = edgeMs;
    this.#bucket(edgeMs).add(session);
  }

  remove(session: S): void {
    if (!this.#sessions.delete(session.id)) return;
    this.#buckets.get(session.edgeMs)?.delete(session);
  }

  /** Milliseconds until sessions may expire. */
  untilNextEdgeMs(): number {
    return Math.max(0, this.#nextEdgeMs - this.#now());
  }

  /** Removes and returns the expired sessions. */
  takeExpired(): S[] {
    const nowMs = this.#now();
    const expired: S[] = [];
    for (; this.#nextEdgeMs <= nowMs; this.#nextEdgeMs += this.#tickMs) {
      // Not `push(...sessions)`: there may be more than a call can have arguments.
      for (const session of this.#buckets.get(this.#nextEdgeMs) ?? []) expired.push(session);
      this.#buckets.delete(this.#nextEdgeMs);
    }
    for (const { id } of expired) this.#sessions.delete(id);
    return expired;
  }

  /** The times at which sessions will expire, with these sessions, earliest first. */
  edges(): { inMs: number; sessions: ReadonlySet<S> }[] {
    const nowMs = this.#now();
    return [...this.#buckets]
      .filter(([, sessions]) => sessions.size > 0)
      .sort(([left], [right]) => left - right)
      .map(([edgeMs, sessions]) => ({ inMs: edgeMs - nowMs, sessions }));
  }

  #edgeAfter(timeMs: number): number {
    return (Math.floor(timeMs / this.#tickMs) + 1) * this.#tickMs;
  }

  #bucket(edgeMs: number): Set<S> {
    const present = this.#buckets.get(edgeMs);
    if (present !== undefined) return present;
    const bucket = new Set<S>();
    this.#buckets.set(edgeMs, bucket);
    return bucket;
  }
}

/** Maximum interval between two readings of the clock, in milliseconds. */
export const CLOCK_READ_INTERVAL_MS = 500;

// On a busy machine timers fire some milliseconds late; a longer delay means that the process was
// suspended.
const TOLERANCE_MS = 250;

/**
 * A monotonic clock that stops while this process is suspended (SIGSTOP, a debugger, a frozen
 * machine), so that a suspension does not expire sessions whose pings could not be read.
 *
 * It detects a suspension by the time between two readings, so it has to be read at least every
 * `CLOCK_READ_INTERVAL_MS`. It never runs faster than the underlying clock.
 */
export class StallAwareClock {
  readonly #monotonicMs: () => number;
  #lastMs: number;
  #stalledMs = 0;

  constructor(monotonicMs: () => number = () => performance.now()) {
    this.#monotonicMs = monotonicMs;
    this.#lastMs = monotonicMs();
  }

  /** The time during which this process was running, in milliseconds. */
  now(): number {
    const nowMs = this.#monotonicMs();
    const gapMs = nowMs - this.#lastMs;
    this.#lastMs = nowMs;
    if (gapMs > CLOCK_READ_INTERVAL_MS + TOLERANCE_MS) {
      this.#stalledMs += gapMs - CLOCK_READ_INTERVAL_MS;
    }
    return nowMs - this.#stalledMs;
  }

  /** Total duration of all suspensions. */
  get stalledMs(): number {
    return this.#stalledMs;
  }
}
