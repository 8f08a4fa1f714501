import type { Fields, Logger } from "./logger.ts";

const MAX_LINES = 20;
const WINDOW_MS = 10_000;
const MAX_TEXT_LENGTH = 200;

/**
 * Logs errors that clients cause, with a limited number and length of lines: a broken or hostile
 * client must not be able to fill the disk.
 */
export class RateLimitedLog {
  readonly #logger: Pick<Logger, "warn">;
  readonly #now: () => number;
  #windowEndMs = 0;
  #lines = 0;
  #suppressed = 0;

  constructor(logger: Pick<Logger, "warn">, now: () => number = () => performance.now()) {
    this.#logger = logger;
    this.#now = now;
  }

  warn(event: string, fields: Fields): void {
    if (this.#now() >= this.#windowEndMs) this.#startWindow();
    if (++this.#lines > MAX_LINES) this.#suppressed++;
    else this.#logger.warn(event, shortened(fields));
  }

  #startWindow(): void {
    if (this.#suppressed > 0) {
      this.#logger.warn("similar lines suppressed", { lines: this.#suppressed });
    }
    this.#windowEndMs = this.#now() + WINDOW_MS;
    this.#lines = this.#suppressed = 0;
  }
}

function shortened(fields: Fields): Fields {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [
      name,
      typeof value === "string" && value.length > MAX_TEXT_LENGTH
        ? `${value.slice(0, MAX_TEXT_LENGTH)}…`
        : value,
    ]),
  );
}
