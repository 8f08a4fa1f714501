import type { FileCalls, FileStat, FileSystem } from "./file_system.ts";
import { FileWorker } from "./file_worker.ts";

/** The file system of this host. No call blocks the calling thread. */
export class SystemFiles implements FileSystem {
  #worker: FileWorker | undefined;
  #isClosed = false;

  readonly create = this.#inWorker("create");
  readonly append = this.#inWorker("append");
  readonly flush = this.#inWorker("flush");
  readonly seal = this.#inWorker("seal");
  readonly close = this.#inWorker("close");
  readonly open = this.#inWorker("open");
  readonly read = this.#inWorker("read");
  readonly syncDirectory = this.#inWorker("syncDirectory");

  link(path: string, newPath: string): Promise<void> {
    return Deno.link(path, newPath);
  }

  rename(path: string, newPath: string): Promise<void> {
    return Deno.rename(path, newPath);
  }

  remove(path: string): Promise<void> {
    return Deno.remove(path);
  }

  makeDirectory(path: string): Promise<void> {
    return Deno.mkdir(path, { mode: 0o700 });
  }

  async names(directory: string): Promise<string[]> {
    const entries = await Array.fromAsync(Deno.readDir(directory));
    return entries.filter(({ isFile }) => isFile).map(({ name }) => name);
  }

  async stat(path: string): Promise<FileStat> {
    const { size, dev, ino, nlink } = await Deno.lstat(path);
    return { length: size, identity: `${dev}:${ino}`, linkCount: nlink ?? 1 };
  }

  /** Closes all files, and makes pending calls fail. */
  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#worker?.[Symbol.dispose]();
  }

  #inWorker<K extends keyof FileCalls>(call: K) {
    return (...args: Parameters<FileCalls[K]>): ReturnType<FileCalls[K]> => {
      if (this.#isClosed) throw new Error("The storage was closed");
      this.#worker ??= new FileWorker(() => this.#worker = undefined);
      return this.#worker.call(call, ...args);
    };
  }
}
