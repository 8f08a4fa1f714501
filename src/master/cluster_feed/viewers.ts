import { LatestValue } from "../../base/async/latest_value.ts";
import { runTogether, type Service } from "../../base/async/run_together.ts";
import { monotonicNow } from "../../base/clock.ts";

interface ViewersOptions {
  /** How many streams are open. */
  streams: () => number;
  /** How long a request counts; 10 s by default. */
  lastsMs?: number;
  /** A monotonic clock in milliseconds. */
  now?: () => number;
}

/** Whether there are viewers of the cluster: open streams, or a recent request. */
export class Viewers {
  readonly wanted: LatestValue<boolean> = new LatestValue(false);
  readonly #options: Required<ViewersOptions>;
  #askedAt = -Infinity;

  constructor({ streams, lastsMs = 10_000, now = monotonicNow }: ViewersOptions) {
    this.#options = { streams, lastsMs, now };
  }

  /** Records a request. */
  asked(): void {
    this.#askedAt = this.#options.now();
    this.wanted.set(true);
  }

  /** Updates whether there are viewers. */
  check(): boolean {
    const { streams, lastsMs, now } = this.#options;
    if (streams() === 0 && now() - this.#askedAt >= lastsMs) this.wanted.set(false);
    return this.wanted.value;
  }
}

/** Runs a service while a value is true. */
export async function whileTrue(
  value: LatestValue<boolean>,
  service: Service,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    await value.until(Boolean, { signal });
    await runTogether([service, (signal) => value.until((now) => !now, { signal })], signal);
  }
}
