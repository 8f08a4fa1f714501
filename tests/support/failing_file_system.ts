import type { FileSystem } from "../../src/state/storage/file/file_system.ts";

/** The operations of a file system by name. */
export type FileCall = Exclude<keyof FileSystem, typeof Symbol.dispose>;

/** A fault of a file system operation. */
export interface Fault {
  /** The error code, such as `EIO`. */
  code?: string;
  /** Delays the call until this promise resolves. */
  until?: Promise<void>;
  /** Whether the call takes effect despite the error, like a write whose answer is lost. */
  takesEffect?: boolean;
  /** How many calls it affects; by default all. */
  times?: number;
}

// deno-lint-ignore no-explicit-any
type Method = (...args: any[]) => Promise<unknown>;

/** A file system with injected errors and delays. */
export class FailingFileSystem {
  readonly files: FileSystem;
  /** All calls in order. */
  readonly calls: FileCall[] = [];
  readonly #faults = new Map<FileCall, Fault>();

  constructor(files: FileSystem) {
    this.files = new Proxy(files, {
      get: (target, property) => {
        const value = Reflect.get(target, property);
        if (typeof property === "symbol") return value.bind(target);
        return this.#method(property as FileCall, value.bind(target));
      },
    });
  }

  /** Injects a fault into an operation. */
  fail(call: FileCall, fault: Fault): void {
    this.#faults.set(call, fault);
  }

  /** Removes all faults. */
  repair(): void {
    this.#faults.clear();
  }

  #method(call: FileCall, method: Method): Method {
    return async (...args) => {
      this.calls.push(call);
      const fault = this.#faults.get(call);
      if (fault === undefined) return await method(...args);
      if (fault.times === 1) this.#faults.delete(call);
      else if (fault.times !== undefined) this.fail(call, { ...fault, times: fault.times - 1 });
      await fault.until;
      const value = fault.code === undefined || fault.takesEffect
        ? await method(...args)
        : undefined;
      if (fault.code === undefined) return value;
      throw Object.assign(new Error(`${call} was made to fail`), { code: fault.code });
    };
  }
}
