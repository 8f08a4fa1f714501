/** Notices when a leader cannot keep up with the calls of its workers. */

export interface WorkerLoadOptions {
  heartbeatIntervalMs: number;
  /** The total time in which clients of the RPC port were served, or waited for that. */
  busyMs: () => number;
  /** A monotonic clock in milliseconds. */
  now: () => number;
}

interface Sample {
  atMs: number;
  busyMs: number;
}

/** A port is behind if it has work for this share of the time. */
const BEHIND_SHARE = 0.9;
const SAMPLE_MS = 1000;
/** With fewer calls of workers, other clients keep the port busy, and a longer interval would not help. */
const MIN_CALLS_PER_SECOND = 20;
/** The share of its time that a leader would need for heartbeats with the advised interval. */
const ADVISED_SHARE = 0.5;

export class WorkerLoad {
  /** A longer interval between heartbeats, if this leader was behind during the last one. */
  advisedIntervalMs: number | undefined;
  readonly #options: WorkerLoadOptions;
  #sample: Sample;
  #review: Sample | undefined;
  #calls = 0;
  #behindMs = 0;

  constructor(options: WorkerLoadOptions) {
    this.#options = options;
    this.#sample = this.#measure();
  }

  /**
   * A clock without the times in which this leader was behind: heartbeats may then wait unread, even in the kernel.
   * It is corrected at the end of each sample.
   */
  listeningMs(): number {
    const { heartbeatIntervalMs } = this.#options;
    const sample = this.#measure();
    const elapsedMs = sample.atMs - this.#sample.atMs;
    if (elapsedMs >= Math.min(SAMPLE_MS, heartbeatIntervalMs)) {
      // Each review reads this clock, so a longer gap means that the process did not run.
      const hasStalled = this.#review !== undefined && elapsedMs > 2 * heartbeatIntervalMs;
      if (hasStalled || isBehind(this.#sample, sample)) this.#behindMs += elapsedMs;
      this.#sample = sample;
    }
    return sample.atMs - this.#behindMs;
  }

  countCall(): void {
    this.#calls++;
  }

  /** Updates the advice for this number of workers. Call it once in each interval. */
  review(workersCount: number): void {
    const { heartbeatIntervalMs } = this.#options;
    this.listeningMs();
    const [from, to, calls] = [this.#review, this.#measure(), this.#calls];
    [this.#review, this.#calls, this.advisedIntervalMs] = [to, 0, undefined];
    if (from === undefined || !isBehind(from, to)) return;
    const callMs = (to.atMs - from.atMs) / calls;
    if (callMs > 1000 / MIN_CALLS_PER_SECOND) return;
    const factor = Math.ceil(workersCount * callMs / ADVISED_SHARE / heartbeatIntervalMs);
    this.advisedIntervalMs = Math.max(2, factor) * heartbeatIntervalMs;
  }

  #measure(): Sample {
    return { atMs: this.#options.now(), busyMs: this.#options.busyMs() };
  }
}

function isBehind(from: Sample, to: Sample): boolean {
  return to.busyMs - from.busyMs > BEHIND_SHARE * (to.atMs - from.atMs);
}
