import { wrapStorageErrors } from "./errors.ts";

const BUFFER_BYTES = 1024 * 1024;

/** Reads a file sequentially with a fixed amount of memory. */
export class FileReader implements Disposable {
  readonly path: string;
  /** Size of the file in bytes when it was opened. */
  readonly size: number;
  readonly #file: Deno.FsFile;
  #buffer = new Uint8Array(BUFFER_BYTES);
  #from = 0;
  #to = 0;
  #position = 0;

  /** @throws {StorageFailedError} */
  static async open(path: string): Promise<FileReader> {
    return await wrapStorageErrors(`read ${path}`, async () => {
      const file = await Deno.open(path, { read: true });
      return new FileReader(path, file, (await file.stat()).size);
    });
  }

  private constructor(path: string, file: Deno.FsFile, size: number) {
    this.path = path;
    this.#file = file;
    this.size = size;
  }

  /** The position of the next byte. */
  get position(): number {
    return this.#position;
  }

  async seek(position: number): Promise<void> {
    this.#from = this.#to = 0;
    this.#position = position;
    await wrapStorageErrors(
      `read ${this.path}`,
      () => this.#file.seek(position, Deno.SeekMode.Start),
    );
  }

  /**
   * Returns the next bytes without consuming them, fewer only at the end of the file; valid until
   * the next call. Allocates memory for them, so compare `count` with the rest of the file first.
   */
  async peek(count: number): Promise<Uint8Array> {
    if (this.#to - this.#from < count) await this.#fill(count);
    return this.#buffer.subarray(this.#from, Math.min(this.#from + count, this.#to));
  }

  /** Consumes bytes that `peek()` returned. */
  skip(count: number): void {
    this.#from += count;
    this.#position += count;
  }

  [Symbol.dispose](): void {
    this.#file.close();
  }

  async #fill(count: number): Promise<void> {
    if (count <= this.#buffer.length) this.#buffer.copyWithin(0, this.#from, this.#to);
    else {
      const buffer = new Uint8Array(count);
      buffer.set(this.#buffer.subarray(this.#from, this.#to));
      this.#buffer = buffer;
    }
    this.#to -= this.#from;
    this.#from = 0;
    while (this.#to < count) {
      const free = this.#buffer.subarray(this.#to);
      const read = await wrapStorageErrors(`read ${this.path}`, () => this.#file.read(free));
      if (read === null) return;
      this.#to += read;
    }
  }
}
