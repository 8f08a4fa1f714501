import { Buffer } from "node:buffer";
import { inParallel } from "../../async/in_parallel.ts";
import { isStateError } from "../../state/errors.ts";
import type { LeaderState } from "../state/leader_state.ts";
import {
  decodeArchives,
  decodeManifest,
  encodeManifest,
  isPartEntry,
  type Manifest,
  MANIFEST_ENTRY,
  MAX_BYTES,
  partsOf,
  type SavedFile,
} from "./archive.ts";

export type Entries = Pick<LeaderState, "reader" | "put" | "delete">;

const PARALLEL_PARTS = 4;
/** Contents and indexes together. */
export const MAX_ARCHIVE_BYTES = 2 * MAX_BYTES;

/**
 * The saved files in the state, during one leadership. Parts are written before the manifest that lists
 * them, and deleted after it was replaced. Calls must not overlap.
 */
export class ArchiveStore {
  readonly #state: Entries;
  #manifest: Manifest = new Map();
  /** A write of the manifest has failed, but may have taken effect. */
  #isUncertain = false;
  /** All parts that may exist, once they were listed. */
  #parts: Set<string> | undefined;

  constructor(state: Entries) {
    this.#state = state;
  }

  /** The last save. */
  get manifest(): Manifest {
    return this.#manifest;
  }

  /** Reads the last save: the files of each path. */
  async load(options: { signal: AbortSignal }): Promise<Map<string, SavedFile[]>> {
    const budget = { bytes: MAX_ARCHIVE_BYTES };
    try {
      this.#manifest = decodeManifest(await this.#read(MANIFEST_ENTRY, { ...budget }, options));
    } catch (error) {
      if (!isStateError(error, "not-found")) throw error;
    }
    const parts = new Map<string, Uint8Array>();
    // Includes repeated parts, which use memory each time.
    await inParallel([...this.#manifest.values()].flat(2), PARALLEL_PARTS, async (name) => {
      parts.set(name, await this.#read(name, budget, options));
    });
    const joined = (names: readonly string[]) =>
      Buffer.concat(names.map((name) => parts.get(name)!));
    return new Map(
      [...this.#manifest].map(([path, archives]) => [path, decodeArchives(archives.map(joined))]),
    );
  }

  /** Replaces the last save. `parts` must contain at least those that the last save does not have. */
  async commit(manifest: Manifest, parts: ReadonlyMap<string, Uint8Array>): Promise<void> {
    const encoded = encodeManifest(manifest);
    if (!this.#isUncertain && encoded.equals(encodeManifest(this.#manifest))) return;
    const missing = partsOf(manifest).difference(partsOf(this.#manifest));
    await inParallel(missing, PARALLEL_PARTS, async (name) => {
      this.#parts?.add(name);
      await this.#state.put(name, ReadableStream.from([parts.get(name)!]), {});
    });
    await this.#state.put(MANIFEST_ENTRY, ReadableStream.from([encoded]), {}).catch((error) => {
      this.#isUncertain ||= !isStateError(error, "storage", "too-large");
      throw error;
    });
    this.#manifest = manifest;
    this.#isUncertain = false;
  }

  /** Deletes the parts of earlier and of failed saves, also those of former leaders. */
  async deleteUnused(options: { signal: AbortSignal }): Promise<void> {
    if (this.#isUncertain) return;
    const parts = this.#parts ??= new Set(
      (await this.#state.reader.list(options)).entries.map(({ name }) => name).filter(isPartEntry),
    );
    await inParallel(parts.difference(partsOf(this.#manifest)), PARALLEL_PARTS, async (name) => {
      options.signal.throwIfAborted();
      await this.#state.delete(name, {}).catch((error) => {
        if (!isStateError(error, "not-found")) throw error;
      });
      parts.delete(name);
    });
  }

  async #read(
    name: string,
    budget: { bytes: number },
    options: { signal: AbortSignal },
  ): Promise<Uint8Array> {
    const chunks: Uint8Array[] = [];
    for await (const chunk of (await this.#state.reader.get(name, options)).content) {
      budget.bytes -= chunk.length;
      if (budget.bytes < 0) throw new Error(`${MANIFEST_ENTRY} is larger than masterd writes it`);
      chunks.push(chunk);
    }
    return Buffer.concat(chunks);
  }
}
