import { dirname } from "node:path";
import type { Logger } from "../base/log/logger.ts";
import { replaceFile } from "../os/files.ts";

/** The file from which a running command reads the service address of the latest leader. */
export class ServiceAddressFile implements AsyncDisposable {
  readonly #path: string;
  readonly #logger: Logger;

  constructor(path: string, logger: Logger) {
    this.#path = path;
    this.#logger = logger;
  }

  /** Replaces the file atomically. Without an address, or after an error, there is no file instead of a wrong one. */
  async write(address: string | undefined): Promise<void> {
    if (address === undefined) return await remove(this.#path);
    try {
      await Deno.mkdir(dirname(this.#path), { recursive: true });
      replaceFile(this.#path, `${address}\n`);
    } catch (error) {
      this.#logger.error("cannot write the service address", {
        file: this.#path,
        error: error as Error,
      });
      await remove(this.#path);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return remove(this.#path);
  }
}

function remove(path: string): Promise<void> {
  return Deno.remove(path).catch(() => {});
}
