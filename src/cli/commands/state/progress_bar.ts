// @ts-types="../../../../third_party/cli_progress.d.ts"
import cliProgress from "cli-progress";
import { monotonicNow } from "../../../base/clock.ts";
import type { Terminal } from "../../byte_streams.ts";
import { formatSize } from "../../../base/text/table.ts";

/** The bar is shown for at least this many bytes, or after this time, so that short operations do not flicker. */
const MIN_BYTES = 4 * 1024 * 1024;
const SHOW_AFTER_MS = 1000;

/** A progress bar for operations that take some time. Disposing it removes it from the terminal. */
export class ProgressBar {
  readonly #bar: InstanceType<typeof cliProgress.SingleBar>;
  readonly #startedAt = monotonicNow();
  #isShown = false;

  constructor(title: string, terminal: Terminal) {
    this.#bar = new cliProgress.SingleBar({
      format: `${title} [{bar}] {percentage}% {value} of {total}, {eta_formatted} left`,
      stream: terminal,
      barsize: 24,
      clearOnComplete: true,
      formatValue: (value, _options, type) =>
        typeof value === "number" && type !== "eta" ? formatSize(value) : String(value),
    });
  }

  update(done: number, total: number): void {
    if (this.#isShown) return this.#bar.update(done);
    const isLong = total > MIN_BYTES || monotonicNow() - this.#startedAt > SHOW_AFTER_MS;
    if (!isLong || done >= total) return;
    this.#isShown = true;
    this.#bar.start(total, done);
  }

  [Symbol.dispose](): void {
    if (this.#isShown) this.#bar.stop();
  }
}
