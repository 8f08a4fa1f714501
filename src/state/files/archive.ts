/**
 * The stored format of saved files. The files below each configured path are packed into archives, and
 * archives are cut into parts: state entries that are named after their checksum. So a save writes only
 * the parts that have changed, and takes effect with one write of the manifest, which lists all parts.
 * @module
 */
import * as v from "valibot";
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { Ancestry } from "./ancestry.ts";
import { FILE_PART_BYTES } from "./options.ts";
import { StateError } from "../errors.ts";
import { asObject, parseJson } from "../../base/json_document.ts";
import { Flag, Integer, NonEmpty, orAbsent, tryParse, validItems } from "../../base/schema.ts";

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

const Details = v.object({
  /** A random ID, which changes whenever the files move to another host. */
  writer: orAbsent(v.string()),
  ancestry: orAbsent(Ancestry),
  /** The IDs of the local paths that `masterd state save` has read last. They are no longer originals. */
  adopted: orAbsent<readonly string[]>(validItems(NonEmpty)),
  /** Only for display. */
  savedAt: orAbsent(v.string()),
  /** Number and size of the regular files. */
  count: orAbsent(Integer),
  bytes: orAbsent(Integer),
  /**
   * Set from a failure of the service until it is stable again, whichever master leads. `begun`: these are the files of
   * that failure. `changed`: later starts of the command have changed them.
   */
  outage: orAbsent(v.picklist(["begun", "changed"])),
  /** Of a generation: the end of its time as the last save, on a clock that runs while a master leads. */
  replacedAtMs: orAbsent(Integer),
  /** Of a generation: the next save had lost most of the data, or an operator replaced it. */
  isProtected: Flag,
});

/** One save. Earlier releases read and write only `paths`. */
export interface Manifest extends Partial<v.InferOutput<typeof Details>> {
  /** For each configured path its archives, and for each archive the entry names of its parts. */
  paths: ReadonlyMap<string, readonly (readonly string[])[]>;
  /** For each path the writer of its first save. Files that do not descend from it are originals. */
  origins: ReadonlyMap<string, string>;
}

export const MANIFEST_ENTRY = "masterd.files";
/** Limits of all files together. They are held in memory while they are saved or restored. */
export const MAX_BYTES = 64 * 1024 * 1024;
export const MAX_FILES = 20_000;
/** Contents and indexes together. */
export const MAX_ARCHIVE_BYTES = 2 * MAX_BYTES;

const FORMAT = 1;
const PART_ENTRY = /^masterd\.files\.[0-9a-f]{32}$/;
const Archives = v.array(v.array(v.custom(isPartEntry)));

export function isPartEntry(name: unknown): boolean {
  return typeof name === "string" && PART_ENTRY.test(name);
}

export function isGenerationEntry(name: string): boolean {
  return /^masterd\.files\.generation-[0-9a-f]{12}$/.test(name);
}

export function isFilesEntry(name: string): boolean {
  return name === MANIFEST_ENTRY || isPartEntry(name) || isGenerationEntry(name);
}

/** Number and size of the regular files. */
export function sizeOf(files: readonly SavedFile[]): { count: number; bytes: number } {
  const lengths = files.flatMap(({ content }) => content?.length ?? []);
  return { count: lengths.length, bytes: lengths.reduce((sum, length) => sum + length, 0) };
}

/** Identifies a save, also after it has become a generation. */
export function idOf({ paths, writer, savedAt }: Manifest): string {
  return shortHash(JSON.stringify([[...paths].sort(), writer, writer && savedAt]));
}

export function shortHash(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 12);
}

/** The name of the entry that keeps this save as a generation. */
export function generationEntry(manifest: Manifest): string {
  return `${MANIFEST_ENTRY}.generation-${idOf(manifest)}`;
}

/** The name of the entry for this part. */
export async function partEntry(part: Uint8Array<ArrayBuffer>): Promise<string> {
  const digest = Buffer.from(await crypto.subtle.digest("SHA-256", part));
  return `${MANIFEST_ENTRY}.${digest.toString("hex", 0, 16)}`;
}

export function partsOf(...manifests: (Manifest | undefined)[]): Set<string> {
  return new Set(manifests.flatMap((manifest) => [...manifest?.paths.values() ?? []].flat(2)));
}

export function encodeManifest({ paths, origins, ...details }: Manifest): Buffer {
  const maps = { paths: Object.fromEntries(paths), origins: Object.fromEntries(origins) };
  return Buffer.from(JSON.stringify({ format: FORMAT, ...maps, ...details }));
}

export function decodeManifest(bytes: Uint8Array): Manifest {
  const { format, paths, origins, ...details } = asObject(parseJson(bytes)) ?? {};
  if (format !== FORMAT || typeof paths !== "object" || paths === null) throw invalid("format");
  if (!Object.values(paths).every((list) => v.is(Archives, list))) throw invalid("list of parts");
  return {
    // Earlier releases saved a lost path without archives. That must not delete the copies of other hosts.
    paths: new Map(Object.entries(paths).filter(([, archives]) => archives.length > 0)),
    origins: new Map(
      Object.entries(asObject(origins) ?? {}).map((
        [path, id],
      ) => [path, tryParse(NonEmpty, id) ?? ""]),
    ),
    ...v.parse(Details, details),
  };
}

/**
 * Divides sorted files among archives of about one part. Whether a file starts an archive depends only
 * on its own name and approximate size, so a new or deleted file does not change the other archives.
 */
export function groupFiles<T extends { name: string; stat: { size: number } }>(
  files: readonly T[],
  isAlone: (file: T) => boolean = () => false,
): T[][] {
  const groups: T[][] = [];
  for (const file of files) {
    const weight = 2 ** Math.ceil(Math.log2(file.stat.size + 1024));
    const previous = groups.at(-1)?.at(-1);
    const isSeparate = previous === undefined || isAlone(previous) || isAlone(file);
    if (isSeparate || hashOf(file.name) / 2 ** 32 < weight / FILE_PART_BYTES) {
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
  const index = asObject(parseJson(archive.subarray(end + 1)))?.files;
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
  return new StateError(
    "broken",
    `${MANIFEST_ENTRY} has an invalid ${what}: it was written by another program, or by another ` +
      "version of masterd",
  );
}
