/**
 * The stored format of saved files. The files below each configured path are packed into archives, and
 * archives are cut into parts: state entries that are named after their checksum. So a save writes only
 * the parts that have changed, and takes effect with one write of the manifest, which lists all parts.
 * @module
 */
import { Buffer } from "node:buffer";
import { FILE_PART_BYTES } from "../../config/state_configuration.ts";
import { parseJsonObject } from "../../state/json.ts";

/** A regular file or a directory. */
export interface SavedFile {
  /** Relative to the configured path; empty for that path itself. */
  name: string;
  mode: number;
  uid: number;
  gid: number;
  modifiedMs?: number;
  /** Absent for a directory. */
  content?: Uint8Array;
}

/** For each configured path its archives, and for each archive the entry names of its parts. */
export type Manifest = ReadonlyMap<string, readonly (readonly string[])[]>;

export const MANIFEST_ENTRY = "masterd.files";
/** Limits of all files together. They are held in memory while they are saved or restored. */
export const MAX_BYTES = 64 * 1024 * 1024;
export const MAX_FILES = 20_000;

const FORMAT = 1;
const PART_ENTRY = /^masterd\.files\.[0-9a-f]{32}$/;

export function isPartEntry(name: unknown): boolean {
  return typeof name === "string" && PART_ENTRY.test(name);
}

export function isFilesEntry(name: string): boolean {
  return name === MANIFEST_ENTRY || isPartEntry(name);
}

/** The name of the entry for this part. */
export async function partEntry(part: Uint8Array<ArrayBuffer>): Promise<string> {
  const digest = Buffer.from(await crypto.subtle.digest("SHA-256", part));
  return `${MANIFEST_ENTRY}.${digest.toString("hex", 0, 16)}`;
}

export function partsOf(manifest: Manifest): Set<string> {
  return new Set([...manifest.values()].flat(2));
}

export function encodeManifest(manifest: Manifest): Buffer {
  return Buffer.from(JSON.stringify({ format: FORMAT, paths: Object.fromEntries(manifest) }));
}

export function decodeManifest(bytes: Uint8Array): Manifest {
  const { format, paths } = parseJsonObject(bytes) ?? {};
  if (format !== FORMAT || typeof paths !== "object" || paths === null) throw invalid("format");
  const isArchive = (parts: unknown) => Array.isArray(parts) && parts.every(isPartEntry);
  const isValid = Object.values(paths).every((list) =>
    Array.isArray(list) && list.every(isArchive)
  );
  if (!isValid) throw invalid("list of parts");
  return new Map(Object.entries(paths));
}

/**
 * Divides sorted files among archives of about one part. Whether a file starts an archive depends only
 * on its own name and approximate size, so a new or deleted file does not change the other archives.
 */
export function groupFiles<T extends { name: string; stat: { size: number } }>(
  files: readonly T[],
): T[][] {
  const groups: T[][] = [];
  for (const file of files) {
    const weight = 2 ** Math.ceil(Math.log2(file.stat.size + 1024));
    if (groups.length === 0 || hashOf(file.name) / 2 ** 32 < weight / FILE_PART_BYTES) {
      groups.push([]);
    }
    groups.at(-1)!.push(file);
  }
  return groups;
}

function hashOf(name: string): number {
  let hash = 0;
  for (let index = 0; index < name.length; index++) {
    hash = Math.imul(hash ^ hash >>> 15 ^ name.charCodeAt(index), 0x9e3779b1);
  }
  return hash >>> 0;
}

/** All contents, a line break, and an index as JSON. A file that grows changes only the last parts. */
export function encodeArchive(files: readonly SavedFile[]): Uint8Array<ArrayBuffer> {
  const index = files.map(({ content, ...file }) => ({ ...file, length: content?.length }));
  const contents = files.flatMap(({ content }) => content === undefined ? [] : [content]);
  return Buffer.concat([...contents, Buffer.from(`\n${JSON.stringify({ files: index })}`)]);
}

/**
 * Decodes all archives of one configured path. Anyone with access to ZooKeeper may have written them.
 * The result is a tree: names are unique, and each one is directly below a directory that precedes it.
 */
export function decodeArchives(archives: readonly Uint8Array[]): SavedFile[] {
  const files = new Map<string, SavedFile>();
  for (const archive of archives) {
    for (const file of decodeArchive(archive)) {
      if (files.size === MAX_FILES) throw invalid("number of files");
      if (files.has(file.name) || file.name !== "" && !isInDirectory(file.name, files)) {
        throw invalid(`file name, ${JSON.stringify(file.name.slice(0, 200))}`);
      }
      files.set(file.name, file);
    }
  }
  return [...files.values()];
}

function isInDirectory(name: string, files: ReadonlyMap<string, SavedFile>): boolean {
  const segments = name.split("/");
  if (!name.isWellFormed() || segments.some((segment) => /^\.{0,2}$|\0/.test(segment))) {
    return false;
  }
  const parent = files.get(segments.slice(0, -1).join("/"));
  return parent !== undefined && parent.content === undefined;
}

function* decodeArchive(archive: Uint8Array): Generator<SavedFile> {
  const end = archive.lastIndexOf(0x0a);
  const index = parseJsonObject(archive.subarray(end + 1))?.files;
  if (!Array.isArray(index)) throw invalid("index");
  let offset = 0;
  for (const item of index) {
    const { name, mode, uid, gid, modifiedMs, length } = item ?? {};
    const isValid = typeof name === "string" && Number.isSafeInteger(modifiedMs ?? 0) &&
      [mode, uid, gid, length ?? 0].every((number) => number === number >>> 0);
    if (!isValid) throw invalid("index");
    const content = length === undefined ? undefined : archive.subarray(offset, offset += length);
    yield { name, mode, uid, gid, modifiedMs, content };
  }
  if (offset !== end) throw invalid("length");
}

function invalid(what: string): Error {
  return new Error(
    `${MANIFEST_ENTRY} has an invalid ${what}: it was written by another program, or by another ` +
      "version of masterd",
  );
}
