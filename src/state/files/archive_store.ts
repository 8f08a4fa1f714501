import { inParallel } from "../../base/async/in_parallel.ts";
import { monotonicNow } from "../../base/clock.ts";
import { isStateError } from "../errors.ts";
import { ProvenDamage } from "../proven_damage.ts";
import { OVERHEAD_BYTES, ZooKeeperStorage } from "../zookeeper_storage.ts";
import { isStorageError } from "../storage/errors.ts";
import type { LeaderState } from "../service/leader_state.ts";
import { nextAncestry } from "./ancestry.ts";
import {
  encodeManifest,
  generationEntry,
  hasSameFiles,
  idOf,
  isGenerationEntry,
  isPartEntry,
  type Manifest,
  MANIFEST_ENTRY,
  partsOf,
} from "./archive.ts";
import { PARALLEL_PARTS, readGenerations } from "./archive_reader.ts";
import { asGeneration, type Generation, leastUseful, surplus } from "./generations.ts";

export type Entries = Pick<LeaderState, "reader" | "put" | "delete">;

/** At most 256 MiB. A new leader reads the pointers of all parts before its command starts. */
const MAX_GENERATION_PARTS = 1024;
/** The share of a limited storage that generations leave free for the entries of the command. */
const FREE_SHARE = 0.25;

/**
 * Writes saves and keeps their generations, during one leadership. Parts are written before a manifest that
 * lists them, and deleted after the last such manifest. Calls must not overlap.
 */
export class ArchiveStore {
  readonly #state: Entries;
  readonly #maxTotalBytes: number;
  #manifest: Manifest | undefined;
  /** Their writes have failed, but may have taken effect. */
  #uncertain: Manifest[] = [];
  #generations: Generation[] = [];
  /** All parts and generations that may exist, once they were listed. */
  #entries: Set<string> | undefined;
  /** Those of them that need not be written again. */
  #intact = new Set<string>();
  #clockOffsetMs = -monotonicNow();
  readonly #writes = new Set<Promise<unknown>>();
  readonly #damage = new ProvenDamage();
  #isClosed = false;

  /** `manifest` is the last save; `maxTotalBytes` the size of the storage, if it has a limit. */
  constructor(state: Entries, options: { manifest?: Manifest; maxTotalBytes?: number }) {
    this.#state = state;
    this.#manifest = options.manifest;
    this.#maxTotalBytes = options.maxTotalBytes ?? 0;
  }

  /** The last save. */
  get manifest(): Manifest | undefined {
    return this.#manifest;
  }

  /**
   * Replaces the last save. `parts` must contain those that are not stored, or `damaged`.
   * `isManual`: an operator replaces it, and may want it back. `isInOutage`: see `outage` of a manifest.
   */
  async commit(
    packed: Manifest,
    parts: ReadonlyMap<string, Uint8Array>,
    options: {
      damaged?: ReadonlySet<string>;
      isManual?: boolean;
      isInOutage?: boolean;
      signal: AbortSignal;
    },
  ): Promise<void> {
    await this.#list(options);
    const { damaged = new Set() } = options;
    this.#intact = this.#intact.difference(damaged);
    const last = this.#manifest;
    const missing = partsOf(packed).difference(this.#intact);
    const isSame = hasSameFiles(packed, last);
    const outage = last?.outage === undefined ? "begun" : isSame ? last.outage : "changed";
    const ancestry = options.isManual ? undefined : nextAncestry(last?.ancestry, packed.writer);
    const next: Manifest = { ...packed, ancestry, outage: options.isInOutage ? outage : undefined };
    const isCurrent = isSame &&
      (next.paths.size === 0 || next.writer === last?.writer && next.outage === last?.outage);
    if (isCurrent && missing.size + damaged.size + this.#uncertain.length === 0) return;

    const encoded = encodeManifest(next);
    const contents = [...missing].map((name) => parts.get(name)!);
    const neededBytes = [...contents, encoded, encodeManifest(this.#manifest ?? next)]
      .reduce((sum, { length }) => sum + length + 2 * OVERHEAD_BYTES, 0);
    while (await this.#freeBytes(options) < neededBytes) {
      if (await this.#deleteUnused({ ...options, next })) continue;
      if (this.#generations.length === 0) break;
      this.#dropGeneration();
    }
    try {
      await inParallel(missing, PARALLEL_PARTS, (name) => this.#put(name, parts.get(name)!));
      if (!isSame) await this.#keepAsGeneration(next, options);
      await this.#putManifest(next, encoded);
    } catch (error) {
      // Other storages do not tell their free space in advance.
      const isFull = isStateError(error, "storage") && isStorageError(error.cause, "full");
      if (isFull && this.#generations.length > 1) this.#dropGeneration();
      throw error;
    }
  }

  /** Deletes generations that are damaged or exceed a limit, and the parts of those and of failed saves. */
  async thinOut(options: { damaged: ReadonlySet<string>; signal: AbortSignal }): Promise<void> {
    await this.#list(options);
    // Damaged parts of the last save are written again.
    const reported = options.damaged.difference(partsOf(this.#manifest))
      .intersection(this.#entries!);
    const lost = await this.#damage.among(reported, { ...options, reader: this.#state.reader });
    this.#generations = this.#generations.filter((generation) =>
      partsOf(generation).add(generationEntry(generation)).isDisjointFrom(lost)
    );
    await this.#deleteUnused(options);
    while (this.#generations.length > 1) {
      const dropped = this.#surplus({ isShortOfSpace: await this.#isShortOfSpace(options) });
      if (dropped === undefined) return;
      this.#dropGeneration(dropped);
      await this.#deleteUnused(options);
    }
  }

  /** Rejects further writes, also those of a call that was abandoned. Resolves when the others have ended. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#writes);
  }

  async #write(name: string, content: Uint8Array | "delete"): Promise<void> {
    if (this.#isClosed) throw new Error("The save was abandoned");
    const write: Promise<unknown> = content === "delete"
      ? this.#state.delete(name, {})
      : this.#state.put(name, asOnePiece(content), {});
    this.#writes.add(write);
    await write.finally(() => this.#writes.delete(write));
  }

  async #isShortOfSpace(options: { signal: AbortSignal }): Promise<boolean> {
    return partsOf(...this.#generations).difference(partsOf(this.#manifest)).size >
        MAX_GENERATION_PARTS ||
      await this.#freeBytes(options) < FREE_SHARE * this.#maxTotalBytes;
  }

  async #freeBytes(options: { signal: AbortSignal }): Promise<number> {
    const { storage } = this.#state.reader;
    return storage instanceof ZooKeeperStorage ? await storage.freeBytes(options) : Infinity;
  }

  /** Continues the clock of the former leader, so that no wall clock can expire generations. */
  get #nowMs(): number {
    return Math.ceil(monotonicNow() + this.#clockOffsetMs);
  }

  async #list(options: { signal: AbortSignal }): Promise<void> {
    if (this.#entries !== undefined) return;
    const { reader } = this.#state;
    const { entries } = await reader.list(options);
    this.#generations = await readGenerations(reader, entries, options);
    this.#clockOffsetMs += this.#generations.at(-1)?.replacedAtMs ?? 0;
    const names = entries.map(({ name }) => name);
    this.#entries = new Set(names.filter((name) => isPartEntry(name) || isGenerationEntry(name)));
    this.#intact = new Set(this.#entries);
  }

  async #keepAsGeneration(next: Manifest, { isManual }: { isManual?: boolean }): Promise<void> {
    const [last, generations, nowMs] = [this.#manifest, this.#generations, this.#nowMs];
    if (last === undefined || generations.some((kept) => idOf(kept) === idOf(last))) return;
    const generation = isManual
      ? { ...last, replacedAtMs: nowMs, isProtected: true }
      : asGeneration(last, { next, generations, nowMs });
    if (generation === undefined) return;
    await this.#put(generationEntry(generation), encodeManifest(generation));
    generations.push(generation);
  }

  #surplus({ isShortOfSpace }: { isShortOfSpace: boolean }): Generation | undefined {
    const isInOutage = this.#manifest?.outage !== undefined;
    return surplus(this.#generations, { nowMs: this.#nowMs, isInOutage, isShortOfSpace });
  }

  /** By default, makes room for a save, which goes before any generation. */
  #dropGeneration(
    dropped = this.#surplus({ isShortOfSpace: true }) ??
      leastUseful(this.#generations, this.#nowMs),
  ): void {
    this.#generations = this.#generations.filter((generation) => generation !== dropped);
  }

  async #put(name: string, content: Uint8Array): Promise<void> {
    this.#entries!.add(name);
    await this.#write(name, content);
    this.#intact.add(name);
  }

  async #putManifest(next: Manifest, encoded: Uint8Array): Promise<void> {
    await this.#write(MANIFEST_ENTRY, encoded).catch((error) => {
      if (isStateError(error, "unknown-outcome")) this.#uncertain.push(next);
      throw error;
    });
    this.#manifest = next;
    this.#uncertain = [];
  }

  /** Returns whether there was anything to delete. */
  async #deleteUnused(
    { next, signal }: { next?: Manifest; signal: AbortSignal },
  ): Promise<boolean> {
    const used = partsOf(this.#manifest, next, ...this.#uncertain, ...this.#generations)
      .union(new Set(this.#generations.map(generationEntry)));
    const unused = [...this.#entries!.difference(used)];
    for (const names of [unused.filter(isGenerationEntry), unused.filter(isPartEntry)]) {
      await inParallel(names, PARALLEL_PARTS, async (name) => {
        signal.throwIfAborted();
        this.#intact.delete(name);
        await this.#write(name, "delete").catch((error) => {
          if (!isStateError(error, "not-found")) throw error;
        });
        this.#entries!.delete(name);
      });
    }
    return unused.length > 0;
  }
}

/** A web stream costs more than a small write. */
async function* asOnePiece(content: Uint8Array): AsyncGenerator<Uint8Array, void, void> {
  yield content;
}
