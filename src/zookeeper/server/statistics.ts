import { countOpenFiles } from "../../os/processes.ts";

/** Latencies in whole milliseconds, as in ZooKeeper. */
export class LatencyStatistics {
  #count = 0;
  #totalMs = 0;
  #minMs = Infinity;
  #maxMs = 0;

  add(count: number, latencyMs: number): void {
    const wholeMs = Math.max(0, Math.trunc(latencyMs));
    this.#count += count;
    this.#totalMs += count * wholeMs;
    this.#minMs = Math.min(this.#minMs, wholeMs);
    this.#maxMs = Math.max(this.#maxMs, wholeMs);
  }

  get minMs(): number {
    return this.#count === 0 ? 0 : this.#minMs;
  }

  get maxMs(): number {
    return this.#maxMs;
  }

  /** Rounded to four decimal places. */
  get averageMs(): number {
    return this.#count === 0 ? 0 : Math.round(this.#totalMs / this.#count * 10_000) / 10_000;
  }
}

/** Counters that four letter words report. */
export class ServerStatistics {
  latency = new LatencyStatistics();
  received = 0;
  sent = 0;
  rejectedConnections = 0;
  authenticationFailures = 0;
  expiredSessions = 0;
  snapshots = 0;

  reset(): void {
    this.latency = new LatencyStatistics();
    this.received = this.sent = 0;
  }
}

/** Counters of one connection. */
export class ConnectionStatistics {
  latency = new LatencyStatistics();
  /** On the wall clock. */
  readonly establishedAtMs: number = Date.now();
  received = 0;
  sent = 0;
  lastOperation = "NA";
  lastXid = -1;
  lastZxid = -1n;
  /** On the monotonic clock. */
  lastResponseMs = 0;
  lastLatencyMs = 0;

  reset(): void {
    Object.assign(this, new ConnectionStatistics(), { establishedAtMs: this.establishedAtMs });
  }
}

/** What ZooKeeper reports if the system does not provide a number. */
const UNKNOWN = -1;

/** Counting thousands of connections blocks the server for some milliseconds. */
const COUNT_INTERVAL_MS = 1000;

let counted = { count: UNKNOWN, atMs: -Infinity };

/** Number of open file descriptors of this process, including connections. */
export function countOpenFileDescriptors(): number {
  if (performance.now() - counted.atMs >= COUNT_INTERVAL_MS) {
    counted = { count: countOpenFiles() ?? UNKNOWN, atMs: performance.now() };
  }
  return counted.count;
}
