import * as v from "valibot";
import { parseBlobName } from "./blobs.ts";
import type { Entry, EntryVersion } from "./entry.ts";
import { asObject, encodeJson, type JsonObject, parseJson } from "../base/json_document.ts";
import { Count, Counter, tryParse } from "../base/schema.ts";

/** A version and the name of its blob. */
export interface VersionRecord extends EntryVersion {
  readonly blob: string;
  /** Unknown fields, written by a newer version of masterd. Every write preserves them. */
  readonly other: JsonObject;
}

/** The content of an entry's znode. */
export interface Pointer {
  /** Newest first; at least one. */
  readonly versions: readonly [VersionRecord, ...VersionRecord[]];
  /** The entry is being deleted: readers no longer see it, and its blobs may already be deleted. */
  readonly isDeleted: boolean;
  /** Unknown fields, preserved like those of a version. */
  readonly other: JsonObject;
}

/** The result of decoding the content of a znode. */
export type DecodedPointer =
  | { kind: "pointer"; pointer: Pointer }
  /** Never change or delete it: it may be valid for the program that wrote it. */
  | { kind: "unreadable"; problem: string };

const FORMAT = 1;

/** Exclusive limit of versions and epochs, which are derived from 64-bit signed transaction IDs. */
const COUNTER_END = 2n ** 63n;

const POINTER_FIELDS = ["format", "versions", "deleted"];
const BoundedCounter = v.pipe(Counter, v.maxValue(COUNTER_END - 1n));
const Version = v.object({
  version: BoundedCounter,
  length: Count,
  sha256: v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/)),
  epoch: BoundedCounter,
  writtenAt: v.fallback(v.string(), ""),
});
const VERSION_FIELDS = ["blob", ...Object.keys(Version.entries)];

/**
 * Encodes a pointer as JSON, with 64-bit numbers as strings.
 * @throws {RangeError} if the version exceeds its limit, because another program wrote the highest
 *   one
 */
export function encodePointer({ versions, isDeleted, other }: Pointer): Uint8Array {
  if (versions[0].version >= COUNTER_END) throw new RangeError("its version cannot be increased");
  const document = {
    ...other,
    format: FORMAT,
    versions: versions.map(({ other, version, epoch, ...record }) => ({
      ...other,
      ...record,
      version: String(version),
      epoch: String(epoch),
    })),
    ...(isDeleted ? { deleted: true } : {}),
  };
  return encodeJson(document);
}

/**
 * Decodes the content of an entry's znode, which any client may have written. Rejects blobs of
 * other entries and duplicate blobs: deleting an entry or version deletes its blob, so no other may
 * refer to it.
 */
export function decodePointer(name: string, bytes: Uint8Array): DecodedPointer {
  const document = asObject(parseJson(bytes));
  if (document === undefined) return unreadable("it is not a JSON object");
  const { format, versions: list, deleted } = document;
  if (format !== FORMAT) return unreadable(describeFormat(format));
  if (!Array.isArray(list)) return unreadable("it has no list of versions");
  const versions = list.map(decodeVersion).filter((version) => version !== undefined);
  const [newest, ...older] = versions;
  if (newest === undefined || versions.length < list.length) {
    return unreadable("one of its versions has a missing or invalid field");
  }
  const problem = findInconsistency(name, versions);
  if (problem !== undefined) return unreadable(problem);
  const other = otherFields(document, POINTER_FIELDS);
  return {
    kind: "pointer",
    pointer: { versions: [newest, ...older], isDeleted: deleted === true, other },
  };
}

/** Returns the newest version of an entry. */
export function newestEntry(name: string, { versions: [newest] }: Pointer): Entry {
  return { name, ...versionOf(newest) };
}

/** Returns a version without its blob name and unknown fields. */
export function versionOf(record: VersionRecord): EntryVersion {
  const { version, length, sha256, epoch, writtenAt } = record;
  return { version, length, sha256, epoch, writtenAt };
}

/** Returns the result for a znode whose content is not a valid pointer. */
export function unreadable(problem: string): DecodedPointer & { kind: "unreadable" } {
  return { kind: "unreadable", problem: `its pointer cannot be read: ${problem}` };
}

function findInconsistency(name: string, versions: readonly VersionRecord[]): string | undefined {
  const isForeign = versions.some(({ blob }) => parseBlobName(blob)?.entry !== name);
  if (isForeign) return "it refers to the blob of another entry";
  if (new Set(versions.map(({ blob }) => blob)).size < versions.length) {
    return "two versions in it have the same blob";
  }
  const isOrdered = versions.every(({ version }, at) =>
    version < (versions[at - 1]?.version ?? COUNTER_END)
  );
  return isOrdered ? undefined : "its versions are not in order";
}

function describeFormat(format: unknown): string {
  const isNumber = typeof format === "number" && Number.isSafeInteger(format);
  if (!isNumber) return "it was not written by masterd";
  return `it has the format ${format}, but this version of masterd requires ${FORMAT}`;
}

function decodeVersion(value: unknown): VersionRecord | undefined {
  const record = asObject(value);
  if (record === undefined) return undefined;
  const version = decodeEntryVersion(record);
  if (version === undefined || !isBlobName(record.blob)) return undefined;
  return { ...version, blob: record.blob, other: otherFields(record, VERSION_FIELDS) };
}

/** Undefined if a field is missing or invalid. */
export function decodeEntryVersion(record: JsonObject): EntryVersion | undefined {
  return tryParse(Version, record);
}

// The blob is read and deleted by this name, so it must not contain a path to another directory.
function isBlobName(value: unknown): value is string {
  return typeof value === "string" && parseBlobName(value) !== undefined;
}

/** Returns the fields that are not in `names`, so that they can be preserved by the next write. */
function otherFields(object: JsonObject, names: readonly string[]): JsonObject {
  return Object.fromEntries(Object.entries(object).filter(([name]) => !names.includes(name)));
}
