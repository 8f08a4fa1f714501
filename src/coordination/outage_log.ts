import { RefusedError } from "#zookeeper";
import type { Logger } from "../base/log/logger.ts";
import { monotonicNow } from "../base/clock.ts";

const REPORT_EVERY_MS = 5000;

/** Logs that ZooKeeper is unreachable: immediately, and then every few seconds during the outage. Refusals are logged once. */
export class OutageLog {
  readonly #logger: Logger;
  readonly #quorum: string;
  readonly #now: () => number;
  readonly #refusals = new Set<string>();
  #outage: { startedAt: number; reportedAt: number; attempts: number } | undefined;

  constructor(logger: Logger, quorum: string, now: () => number = () => monotonicNow()) {
    this.#logger = logger;
    this.#quorum = quorum;
    this.#now = now;
  }

  attemptFailed({ server, error }: { server: string; error: Error }): void {
    if (error instanceof RefusedError) return this.refused(error);
    const now = this.#now();
    const outage = this.#outage ??= { startedAt: now, reportedAt: -Infinity, attempts: 0 };
    outage.attempts++;
    if (now - outage.reportedAt < REPORT_EVERY_MS) return;
    outage.reportedAt = now;
    this.#logger.warn("ZooKeeper cannot be reached, trying again", {
      quorum: this.#quorum,
      server,
      error,
      attempts: outage.attempts,
      forMs: Math.round(now - outage.startedAt),
    });
  }

  refused(error: Error): void {
    if (this.#refusals.has(error.message)) return;
    this.#refusals.add(error.message);
    this.#logger.error(
      error instanceof RefusedError
        ? "cannot use a ZooKeeper server"
        : "server refused the credentials",
      { error },
    );
  }

  /** The outage has ended, or the session has. */
  end(): void {
    this.#outage = undefined;
    this.#refusals.clear();
  }
}
