import { delay } from "../../src/base/async/delay.ts";
import { call } from "../../src/api/client/call.ts";
import type { NodeStatus } from "../../src/api/status.ts";

const INTERVAL_MS = 100;

/** Polls a leader for the remaining time of its lease. */
export class LeaseWatch implements Disposable {
  /** The shortest remaining time; -Infinity if there was no leader, NaN if a request failed. */
  shortestMs = Infinity;
  readonly #stop = new AbortController();

  static start(port: number): LeaseWatch {
    const watch = new LeaseWatch();
    watch.#run(`http://localhost:${port}/api/v1/status`, watch.#stop.signal).catch(() => {
      if (!watch.#stop.signal.aborted) watch.shortestMs = NaN;
    });
    return watch;
  }

  [Symbol.dispose](): void {
    this.#stop.abort();
  }

  async #run(url: string, signal: AbortSignal): Promise<void> {
    while (true) {
      const { leader } = (await call(url, { method: "GET", signal })).body as NodeStatus;
      this.shortestMs = Math.min(this.shortestMs, leader?.leaseLeftMs ?? -Infinity);
      await delay(INTERVAL_MS, { signal });
    }
  }
}
