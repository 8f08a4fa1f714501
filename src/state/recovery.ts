import { inParallel } from "../base/async/in_parallel.ts";
import type { BrokenEntry } from "./entry.ts";
import { isStorageError } from "./storage/errors.ts";
import { isStateError } from "./errors.ts";
import { blobDirectory, type StateIdentity, verifyStorage } from "./identity.ts";
import type { VersionRecord } from "./pointer.ts";
import type { StateReader } from "./state_reader.ts";
import { drain } from "./verified_content.ts";

/** Maximum number of blobs that are read concurrently. */
const PARALLEL_READS = 8;

export interface RecoverOptions {
  /** Entries whose checksum is verified. For the others, only the length is compared. */
  required: readonly string[];
  signal: AbortSignal;
}

/** The state that a new leader found. */
export interface Recovery {
  /** Number of entries, including broken ones. */
  entries: number;
  broken: BrokenEntry[];
  /** Required entries that do not exist. */
  missing: string[];
}

/**
 * Checks every entry, and returns the broken ones instead of throwing.
 * @throws {StateError} `wrong-storage`; {StorageError} | {ZkError} if the check is impossible
 */
export async function recover(
  reader: StateReader,
  identity: StateIdentity | undefined,
  options: RecoverOptions,
): Promise<Recovery> {
  const { required } = options;
  if (identity === undefined) return { entries: 0, broken: [], missing: [...required] };
  await verifyStorage(reader.storage, identity, options);
  const broken: BrokenEntry[] = [];
  const newest = new Map<string, VersionRecord>();
  for (const [name, found] of await reader.pointers(options)) {
    if (found.kind === "unreadable") broken.push({ name, problem: found.problem });
    else if (!found.pointer.isDeleted) newest.set(name, found.pointer.versions[0]);
  }
  const suspects = await namesToRead(reader, identity, newest, options);
  await inParallel(suspects, PARALLEL_READS, async (name) => {
    const problem = await problemOf(reader, name, options);
    if (problem !== undefined) broken.push({ name, problem });
  });
  const known = new Set([...newest.keys(), ...broken.map(({ name }) => name)]);
  const missing = required.filter((name) => !known.has(name));
  broken.sort((one, other) => one.name < other.name ? -1 : 1);
  return { entries: known.size, broken, missing };
}

/**
 * Reads the newest version of an entry and verifies its checksum. Returns the problem, or undefined
 * if there is none or the entry no longer exists.
 */
export async function problemOf(
  reader: StateReader,
  name: string,
  options: { signal: AbortSignal },
): Promise<string | undefined> {
  try {
    const { content } = await reader.get(name, options);
    await drain(content);
    return undefined;
  } catch (error) {
    if (isStateError(error, "not-found")) return undefined;
    // Errors of this kind concern a single blob; others mean that the storage is unavailable.
    const isUnreadable = isStateError(error, "storage") &&
      isStorageError(error.cause, "failed", "denied");
    if (isUnreadable || isStateError(error, "broken")) return error.message;
    throw error;
  }
}

async function namesToRead(
  reader: StateReader,
  identity: StateIdentity,
  newest: ReadonlyMap<string, VersionRecord>,
  { required, signal }: RecoverOptions,
): Promise<string[]> {
  const lengths = new Map<string, number>();
  for await (const { name, length } of reader.storage.list(blobDirectory(identity), { signal })) {
    lengths.set(name, length);
  }
  return [...newest].filter(([name, { blob, length }]) =>
    required.includes(name) || lengths.get(blob) !== length
  ).map(([name]) => name);
}
