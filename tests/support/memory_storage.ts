import { abortable, aborted } from "../../src/base/async/abortable.ts";
import { StorageError, type StorageErrorKind } from "../../src/state/storage/errors.ts";
import type { BlobInfo, Bytes, RemovalOptions, Storage } from "../../src/state/storage/storage.ts";
import { concatenate } from "../../src/base/bytes.ts";

/** A fault of a storage operation. */
export interface StorageFault {
  act: "write" | "read" | "list" | "delete";
  /** Matches part of the blob name; by default any. */
  name?: string;
  /** `hang`: the operation blocks until its signal aborts. */
  kind: StorageErrorKind | "hang";
  /** Whether the operation takes effect before it fails. */
  hasEffect?: boolean;
  /** How many bytes a failing read returns first; by default none. */
  afterBytes?: number;
}

const PIECE_BYTES = 4096;

/** An in-memory storage with injected faults. */
export class MemoryStorage implements Storage {
  readonly url: string;
  /** Contents by name, `directory/blob`; can be shared with another storage. */
  readonly blobs: Map<string, Uint8Array>;
  /** Each fault affects only the first matching operation. */
  readonly faults: StorageFault[] = [];
  /** Called before each operation takes effect, and again before it returns. */
  turn: (signal: AbortSignal) => Promise<void> = () => Promise.resolve();

  constructor(options: { url?: string; blobs?: Map<string, Uint8Array> } = {}) {
    this.url = options.url ?? "memory:///state";
    this.blobs = options.blobs ?? new Map();
  }

  async write(name: string, content: Bytes, { signal }: { signal: AbortSignal }): Promise<void> {
    const fault = await this.#begin("write", name, signal);
    if (fault !== undefined && !fault.hasEffect) throw failure(fault);
    const bytes = await collect(content, signal);
    await this.turn(signal);
    signal.throwIfAborted();
    if (this.blobs.has(name)) throw new StorageError("exists", `${name} exists`);
    this.blobs.set(name, bytes);
    await this.#end(fault, signal);
  }

  async *read(name: string, { signal }: { signal: AbortSignal }): AsyncGenerator<Uint8Array> {
    const fault = await this.#begin("read", name, signal);
    const bytes = this.blobs.get(name);
    if (bytes === undefined) throw new StorageError("not-found", `There is no ${name}`);
    const end = fault === undefined ? bytes.length : fault.afterBytes ?? 0;
    for (let at = 0; at < end; at += PIECE_BYTES) {
      signal.throwIfAborted();
      yield bytes.slice(at, Math.min(at + PIECE_BYTES, end));
      await this.turn(signal);
    }
    if (fault !== undefined) throw failure(fault);
  }

  async *list(directory: string, { signal }: { signal: AbortSignal }): AsyncGenerator<BlobInfo> {
    const fault = await this.#begin("list", directory, signal);
    if (fault !== undefined) throw failure(fault);
    const prefix = `${directory}/`;
    for (const [name, bytes] of [...this.blobs]) {
      if (!name.startsWith(prefix)) continue;
      yield { name: name.slice(prefix.length), length: bytes.length };
    }
    await this.#end(fault, signal);
  }

  async delete(name: string, { signal }: { signal: AbortSignal }): Promise<void> {
    const fault = await this.#begin("delete", name, signal);
    if (fault === undefined || fault.hasEffect) this.blobs.delete(name);
    if (fault !== undefined) throw failure(fault);
    await this.#end(fault, signal);
  }

  /** Unfinished files, `directory/name`, that `removeUnfinished` deletes. */
  readonly unfinished = new Set<string>();

  async removeUnfinished(directory: string, options: RemovalOptions): Promise<string[]> {
    options.signal.throwIfAborted();
    const left = [...this.unfinished].filter((name) => name.startsWith(`${directory}/`));
    if (left.length > 0) await options.proveLeadership?.();
    for (const name of left) this.unfinished.delete(name);
    return left;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return Promise.resolve();
  }

  /** Returns the fault for an operation, if there is one. */
  protected takeFault(act: StorageFault["act"], name: string): StorageFault | undefined {
    const at = this.faults.findIndex((fault) =>
      fault.act === act && name.includes(fault.name ?? "")
    );
    return at < 0 ? undefined : this.faults.splice(at, 1)[0];
  }

  async #begin(
    act: StorageFault["act"],
    name: string,
    signal: AbortSignal,
  ): Promise<StorageFault | undefined> {
    await this.turn(signal);
    signal.throwIfAborted();
    const fault = this.takeFault(act, name);
    if (fault?.kind === "hang") {
      await aborted(signal);
      signal.throwIfAborted();
    }
    return fault;
  }

  async #end(fault: StorageFault | undefined, signal: AbortSignal): Promise<void> {
    if (fault !== undefined) throw failure(fault);
    await abortable(this.turn(signal), signal);
  }
}

function failure({ act, kind }: StorageFault): StorageError {
  return new StorageError(kind as StorageErrorKind, `Cannot ${act}: ${kind}`);
}

async function collect(content: Bytes, signal: AbortSignal): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  for await (const piece of content) {
    signal.throwIfAborted();
    pieces.push(piece);
  }
  return concatenate(pieces);
}
