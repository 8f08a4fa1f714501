import { abandonAfter } from "../../base/async/abortable.ts";
import type { Logger } from "../../base/log/logger.ts";

const PATTERN = /^\.unfinished-[0-9a-f-]{36}$/;
const MAX_CLEANUP_MS = 10_000;

/** Returns a unique name for an incomplete blob. Valid blob names never start with a dot. */
export function newTemporaryName(): string {
  return `.unfinished-${crypto.randomUUID()}`;
}

/** True for names that `newTemporaryName` returns. */
export function isTemporaryName(name: string): boolean {
  return PATTERN.test(name);
}

/** Deletes the leftovers of failed writes in the background. Failures are only logged. */
export class Cleanups {
  readonly #timeoutMs: number;
  readonly #logger: Logger;
  readonly #running = new Set<Promise<void>>();

  /** Each cleanup has at most ten seconds, or `timeoutMs` if that is shorter. */
  constructor({ timeoutMs, logger }: { timeoutMs: number; logger: Logger }) {
    this.#timeoutMs = Math.min(timeoutMs, MAX_CLEANUP_MS);
    this.#logger = logger;
  }

  /** Does not use the signal of the write, which may have caused the failure. */
  start(name: string, remove: (options: { signal: AbortSignal }) => Promise<unknown>): void {
    const limit = { act: `Deleting the leftovers of ${name}`, timeoutMs: this.#timeoutMs };
    const cleanup = abandonAfter((signal) => remove({ signal }), limit)
      .then(() => {}, (error) => {
        this.#logger.warn("leftovers of a failed write were not deleted", { name, error });
      })
      .finally(() => this.#running.delete(cleanup));
    this.#running.add(cleanup);
  }

  /** Waits until no cleanup is running. */
  async idle(): Promise<void> {
    await Promise.all(this.#running);
  }
}
