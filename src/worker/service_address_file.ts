import { dirname } from "node:path";
import type { Logger } from "../base/log/logger.ts";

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
    const temporary = `${this.#path}.${crypto.randomUUID()}`;
    try {
      await Deno.mkdir(dirname(this.#path), { recursive: true });
      await Deno.writeTextFile(temporary, `${address}\n`, { createNew: true });
      await Deno.rename(temporary, this.#path);
    } catch (error) {
      this.#logger.error("cannot write the service address", {
        file: this.#path,
        error: error as Error,
      });
      await Promise.all([remove(temporary), remove(this.#path)]);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return remove(this.#path);
  }
}

function remove(path: string): Promise<void> {
  return Deno.remove(path).catch(() => {});
}
