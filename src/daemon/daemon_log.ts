import { abortable } from "../async/abortable.ts";
import { delay } from "../async/delay.ts";
import { type Logger, writeLine } from "../log/logger.ts";

const CHECK_INTERVAL_MS = 5000;

/**
 * The log of a daemon: standard error, which the scripts redirect to a file. After logrotate has renamed or deleted that
 * file, lines go to a new one with its name. Otherwise they would be lost, and fill the disk invisibly.
 */
export class DaemonLog implements Disposable {
  #reopened: Deno.FsFile | undefined;

  readonly write = (line: string): void => writeLine(this.#reopened ?? Deno.stderr, line);

  /** Reopens the file whenever it was rotated, until the signal aborts. */
  async follow(
    path: string,
    { logger, intervalMs = CHECK_INTERVAL_MS, signal }: {
      logger: Logger;
      intervalMs?: number;
      signal: AbortSignal;
    },
  ): Promise<void> {
    let inode = await abortable(inodeOf(path), signal);
    while (true) {
      await delay(intervalMs, { signal });
      const found = await abortable(inodeOf(path), signal);
      if (found !== undefined && found === inode) continue;
      // If the file cannot be created, the old one is used until the next attempt.
      const file = await Deno.open(path, { create: true, append: true }).catch(() => undefined);
      if (file === undefined) continue;
      this.#reopened?.close();
      this.#reopened = file;
      inode = await abortable(inodeOf(path), signal);
      logger.warn("the log file was rotated; guards keep writing to the old one", {
        remedy: "use copytruncate in the configuration of logrotate",
      });
    }
  }

  [Symbol.dispose](): void {
    this.#reopened?.close();
    this.#reopened = undefined;
  }
}

/** Identifies the file that has this name now; undefined if there is none. */
function inodeOf(path: string): Promise<number | undefined> {
  return Deno.stat(path).then(({ ino }) => ino ?? undefined, () => undefined);
}
