import type { Logger } from "../../base/log/logger.ts";

const NEARLY_FULL = 0.8;
/**
 * The memory has to fall by this fraction below a threshold before the level changes back;
 * otherwise each write could log a line.
 */
const HYSTERESIS = 0.05;

type Level = "normal" | "nearly-full" | "full";

/**
 * Warns when the nodes use almost all or all of their memory limit, and reports when they no longer
 * do.
 */
export class MemoryAlarm {
  readonly #maxBytes: number;
  readonly #logger: Logger;
  #level: Level = "normal";

  constructor({ maxBytes, logger }: { maxBytes: number; logger: Logger }) {
    this.#maxBytes = maxBytes;
    this.#logger = logger;
  }

  /** Call it after each write; it logs only when the level changes. */
  observe(bytes: number): void {
    const level = this.#levelAt(bytes / this.#maxBytes);
    if (level === this.#level) return;
    this.#level = level;
    this.#log(level, { bytes, limit: this.#maxBytes });
  }

  #levelAt(fraction: number): Level {
    if (fraction >= 1 - this.#hysteresisOf("full")) return "full";
    const isNearlyFull = fraction >= NEARLY_FULL - this.#hysteresisOf("nearly-full", "full");
    return isNearlyFull ? "nearly-full" : "normal";
  }

  #hysteresisOf(...levels: Level[]): number {
    return levels.includes(this.#level) ? HYSTERESIS : 0;
  }

  #log(level: Level, fields: { bytes: number; limit: number }): void {
    switch (level) {
      case "normal":
        return this.#logger.info("memory usage of nodes is normal again", fields);
      case "nearly-full":
        return this.#logger.warn("nodes have almost reached their memory limit", fields);
      case "full":
        return this.#logger.error(
          "nodes have reached their memory limit: writes that need more memory are rejected",
          fields,
        );
    }
  }
}
