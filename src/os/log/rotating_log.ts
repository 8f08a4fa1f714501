import { appendInBackground } from "../background_file.ts";
import { ignoreMissing } from "../files.ts";

const LINE_END = 10;

export interface RotatingLogOptions {
  /** The maximum size of a file. */
  maxBytes: number;
  /** The number of older files, from `NAME.1`, the newest, to `NAME.<kept>`. */
  kept: number;
}

/** A log file of limited size, which other programs may rotate, too. */
export class RotatingLog {
  readonly #path: string;
  readonly #options: RotatingLogOptions;

  constructor(path: string, options: RotatingLogOptions) {
    this.#path = path;
    this.#options = options;
  }

  /** Calls must not overlap. */
  async write(bytes: Uint8Array): Promise<void> {
    for (let rest = bytes; rest.length > 0;) {
      // If the file cannot be examined, writing it reports why.
      const found = await Deno.stat(this.#path).catch(() => undefined);
      const part = fittingPart(rest, found?.isFile ? found.size : 0, this.#options.maxBytes);
      if (part.length === 0) await this.#rotate();
      else await appendInBackground(this.#path, part);
      rest = rest.subarray(part.length);
    }
  }

  async #rotate(): Promise<void> {
    const { kept } = this.#options;
    if (kept === 0) return await Deno.remove(this.#path);
    for (let number = kept - 1; number > 0; number--) {
      await Deno.rename(`${this.#path}.${number}`, `${this.#path}.${number + 1}`).catch(
        ignoreMissing,
      );
    }
    await Deno.rename(this.#path, `${this.#path}.1`).catch(ignoreMissing);
  }
}

/** The bytes that fit into the file: only whole lines, unless it is empty. */
export function fittingPart(bytes: Uint8Array, size: number, maxBytes: number): Uint8Array {
  const room = Math.max(0, maxBytes - size);
  if (bytes.length <= room) return bytes;
  if (room === 0) return bytes.subarray(0, 0);
  const lines = bytes.lastIndexOf(LINE_END, room - 1) + 1;
  return bytes.subarray(0, lines > 0 || size > 0 ? lines : room);
}
