import assert from "node:assert/strict";

interface LoggedLeadership {
  leader: string;
  fromMs: number;
  /** Infinity while it continues. */
  untilMs: number;
}

/** Records when each client led, by one monotonic clock. */
export class LeadershipLog {
  readonly #leaderships: LoggedLeadership[] = [];
  readonly #waiting = new Set<() => void>();

  begin(leader: string, atMs: number): void {
    this.#leaderships.push({ leader, fromMs: atMs, untilMs: Infinity });
    for (const wake of this.#waiting) wake();
  }

  /** Ends the current leadership of a client; does nothing if it has none. */
  end(leader: string, atMs: number): void {
    const leadership = this.#leaderships.findLast((candidate) => candidate.leader === leader);
    if (leadership) leadership.untilMs = Math.min(leadership.untilMs, atMs);
  }

  count(leader: string): number {
    return this.#leaderships.filter((leadership) => leadership.leader === leader).length;
  }

  /** Waits until the client has started `count` leaderships; rejects after 30 seconds. */
  reached(leader: string, count: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const finish = (settle: () => void) => {
        clearTimeout(timer);
        this.#waiting.delete(wake);
        settle();
      };
      const wake = () => {
        if (this.count(leader) >= count) finish(resolve);
      };
      const timer = setTimeout(
        () => finish(() => reject(new Error(`${leader} has not led ${count} times`))),
        30_000,
      );
      this.#waiting.add(wake);
      wake();
    });
  }

  /**
   * Asserts that each leadership started after the previous one ended, within the accuracy of the
   * clocks.
   */
  assertNeverTwo(clockErrorMs: number): void {
    for (const [before, after] of this.#pairs()) {
      assert.ok(
        before.untilMs <= after.fromMs + clockErrorMs,
        `two leaders: ${Deno.inspect([before, after])}`,
      );
    }
  }

  #pairs(): [LoggedLeadership, LoggedLeadership][] {
    const sorted = this.#leaderships.toSorted((a, b) => a.fromMs - b.fromMs);
    return sorted.slice(1).map((after, index) => [sorted[index]!, after]);
  }
}
