import { Buffer } from "node:buffer";
import { inParallel } from "../../base/async/in_parallel.ts";
import { discard } from "../../base/bytes.ts";
import type { Entry } from "../entry.ts";
import { isStateError, StateError } from "../errors.ts";
import type { StateReader } from "../state_reader.ts";
import type { Bytes } from "../storage/storage.ts";
import {
  decodeArchives,
  decodeManifest,
  generationEntry,
  isGenerationEntry,
  type Manifest,
  MANIFEST_ENTRY,
  MAX_ARCHIVE_BYTES,
  partsOf,
  type SavedFile,
} from "./archive.ts";
import type { Generation } from "./generations.ts";
import { isOfHost } from "./local_files.ts";

export const PARALLEL_PARTS = 4;

/** Reads the manifest of the last save, or that in the named entry; undefined if there is none. */
export async function readManifest(
  reader: StateReader,
  { name = MANIFEST_ENTRY, signal }: { name?: string; signal: AbortSignal },
): Promise<Manifest | undefined> {
  try {
    const { entry, content } = await reader.get(name, { signal });
    const manifest = decodeManifest(await collect(content));
    return { ...manifest, savedAt: manifest.savedAt ?? entry.writtenAt };
  } catch (error) {
    if (isStateError(error, "not-found")) return undefined;
    throw error;
  }
}

/** Reads the complete generations among these entries. A leader of an earlier release deletes their parts. */
export async function readGenerations(
  reader: StateReader,
  entries: readonly Entry[],
  { signal }: { signal: AbortSignal },
): Promise<Generation[]> {
  const names = new Set(entries.map(({ name }) => name));
  const generations: Generation[] = [];
  await inParallel([...names].filter(isGenerationEntry), PARALLEL_PARTS, async (name) => {
    const manifest = await readManifest(reader, { name, signal }).catch(ignoreDamage);
    if (manifest && generationEntry(manifest) === name && partsOf(manifest).isSubsetOf(names)) {
      generations.push({ ...manifest, replacedAtMs: manifest.replacedAtMs ?? 0 });
    }
  });
  return generations.sort((one, other) => one.replacedAtMs - other.replacedAtMs);
}

/** Reads and verifies the files of each path of a save. */
export async function readSavedFiles(
  reader: StateReader,
  { paths }: Pick<Manifest, "paths">,
  { signal }: { signal: AbortSignal },
): Promise<Map<string, SavedFile[]>> {
  const budget = { bytes: MAX_ARCHIVE_BYTES };
  const parts = new Map<string, Uint8Array>();
  // Unlike many small buffers, this one gives its memory back to the system.
  const all = new ArrayBuffer(0, { maxByteLength: MAX_ARCHIVE_BYTES });
  // Includes repeated parts, which use memory each time.
  await inParallel([...paths.values()].flat(2), PARALLEL_PARTS, async (name) => {
    const part = await collect((await reader.get(name, { signal })).content, budget);
    const start = all.byteLength;
    all.resize(start + part.length);
    const place = new Uint8Array(all, start, part.length);
    place.set(part);
    parts.set(name, place);
    discard(part);
  });
  const joined = (names: readonly string[]) => Buffer.concat(names.map((name) => parts.get(name)!));
  const files = new Map([...paths].map(([path, archives]) => [
    path,
    decodeArchives(archives.map(joined)).filter(({ name }) => !isOfHost(name)),
  ]));
  all.resize(0);
  return files;
}

/** For `catch`: rethrows all errors but those of damaged and missing entries. */
export function ignoreDamage(error: unknown): undefined {
  if (!isStateError(error, "broken", "not-found")) throw error;
}

/** Reads an entry of the saved files into memory. */
export async function collect(
  content: Bytes,
  budget = { bytes: MAX_ARCHIVE_BYTES },
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of content) {
    budget.bytes -= chunk.length;
    if (budget.bytes < 0) {
      throw new StateError("broken", `${MANIFEST_ENTRY} is larger than masterd writes it`);
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
