import { dirname } from "node:path";
import { abortable } from "../async/abortable.ts";
import { delay } from "../async/delay.ts";
import { writeLine } from "./logger.ts";

const CHECK_INTERVAL_MS = 5000;

/**
 * The log of a daemon: the file that the scripts name, or standard error. After that file or its directory was renamed
 * or deleted, lines go to a new one with its name. Otherwise they would be lost, and fill the disk invisibly.
 */
export class DaemonLog implements Disposable {
  readonly #path: string | undefined;
  readonly #hasJournal: boolean;
  #open: { file: Deno.FsFile; inode: number | null } | undefined;

  /** With `hasJournal`, standard error gets the lines of the file, too. */
  constructor(path: string | undefined, { hasJournal = false } = {}) {
    this.#hasJournal = hasJournal;
    this.#path = path;
  }

  readonly write = (line: string): void => {
    if (this.#path && !this.#isCurrent(this.#path)) this.#reopen(this.#path);
    writeLine(this.#open?.file ?? Deno.stderr, line);
    if (this.#open && this.#hasJournal) writeLine(Deno.stderr, line);
  };

  /** Lets go of a deleted file also while nothing is logged, until the signal aborts. */
  async follow(signal: AbortSignal, intervalMs = CHECK_INTERVAL_MS): Promise<void> {
    while (this.#path) {
      await delay(intervalMs, { signal });
      const found = await abortable(Deno.stat(this.#path).catch(() => undefined), signal);
      if (found?.ino !== this.#open?.inode) this.#reopen(this.#path);
    }
  }

  [Symbol.dispose](): void {
    this.#open?.file.close();
    this.#open = undefined;
  }

  #isCurrent(path: string): boolean {
    try {
      return Deno.statSync(path).ino === this.#open?.inode;
    } catch {
      return false;
    }
  }

  #reopen(path: string): void {
    try {
      // Standard error keeps a deleted file on the disk.
      if (this.#open?.file.statSync().nlink === 0) this.#open.file.truncateSync();
    } catch {
      // A stale file of NFS is replaced all the same.
    }
    try {
      Deno.mkdirSync(dirname(path), { recursive: true });
      const file = Deno.openSync(path, { create: true, append: true });
      this[Symbol.dispose]();
      this.#open = { file, inode: file.statSync().ino };
    } catch {
      // The old file is used until the next attempt.
    }
  }
}
