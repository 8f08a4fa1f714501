/**
 * The stored format of saved files. The files below each configured path are packed into archives, and
 * archives are cut into parts: state entries that are named after their checksum. So a save writes only
 * the parts that have changed, and takes effect with one write of the manifest, which lists all parts.
 *
 * All that a restore needs is in the archives, because a master drops the fields of a manifest that it does not know.
 * It also ignores unknown fields of an archive, so links have a list of their own, and are not taken for directories.
 * @module
 */
import * as v from "valibot";
import { Buffer } from "node:buffer";
import { concatenate } from "../../base/bytes.ts";
import { sha256 } from "../../base/checksum.ts";
import { type AccountKind, type Acl, isAcl } from "./acl.ts";
import { Ancestry } from "./ancestry.ts";
import { FILE_PART_BYTES } from "./options.ts";
import { StateError } from "../errors.ts";
import { asObject, parseJson } from "../../base/json_document.ts";
import { Flag, Integer, NonEmpty, orAbsent, tryParse, validItems } from "../../base/schema.ts";

/** The names of IDs on the host that has saved. */
export type AccountNames = Readonly<Record<AccountKind, Readonly<Record<number, string>>>>;

/** A regular file, a directory or a symbolic link. */
export interface SavedFile {
  /** Relative to the configured path; empty for that path itself. */
  name: string;
  mode: number;
  uid: number;
  gid: number;
  modifiedMs?: number;
  /** Only of a regular file. */
  content?: Uint8Array;
  /** Only of a link. */
  target?: string;
  acl?: Acl;
  defaultAcl?: Acl;
  /** The same for all files of an archive. */
  names?: AccountNames;
  /** Only of the configured path itself. A stored save without it says nothing about links and ACLs. */
  hasLinksAndAcls?: true;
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
  /** What a standby needs for a restore: see permissions.ts. */
  needs: orAbsent<readonly string[]>(validItems(NonEmpty)),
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

/** One save. A stored one may have only `paths`. */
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
const NamesById = v.record(v.string(), v.custom<string>(isAccountName));
const Names = v.object({ user: NamesById, group: NamesById });
const Target = v.pipe(NonEmpty, v.check((text) => text.isWellFormed() && !text.includes("\0")));

/** Excludes what `getent` would take for an ID, or could not return. */
export function isAccountName(name: unknown): name is string {
  return typeof name === "string" && /^[^:\p{Cc}\ufffd]{1,256}$/u.test(name) &&
    !/^\s*[+-]?\d*$/.test(name);
}

export function isSavedDirectory({ content, target }: SavedFile): boolean {
  return content === undefined && target === undefined;
}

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
  const contents = contentsOf(files);
  return { count: contents.length, bytes: contents.reduce((sum, { length }) => sum + length, 0) };
}

function contentsOf(files: readonly SavedFile[]): Uint8Array[] {
  return files.map(({ content }) => content).filter((content) => content !== undefined);
}

/** Whether both saves hold the same files. A missing save counts as one without paths. */
export function hasSameFiles({ paths }: Manifest, other: Manifest | undefined): boolean {
  return paths.size === (other?.paths.size ?? 0) &&
    [...paths].every(([path, archives]) =>
      JSON.stringify(archives) === JSON.stringify(other!.paths.get(path))
    );
}

/** Identifies a save, also after it has become a generation. */
export function idOf({ paths, writer, savedAt }: Manifest): string {
  return shortHash(JSON.stringify([[...paths].sort(), writer, writer && savedAt]));
}

export function shortHash(text: string): string {
  return sha256(text).slice(0, 12);
}

/** The name of the entry that keeps this save as a generation. */
export function generationEntry(manifest: Manifest): string {
  return `${MANIFEST_ENTRY}.generation-${idOf(manifest)}`;
}

/** The name of the entry for this part. */
export async function partEntry(part: Uint8Array<ArrayBuffer>): Promise<string> {
  // Waking another thread costs more than hashing a small part.
  if (part.length <= 32_768) return `${MANIFEST_ENTRY}.${sha256(part).slice(0, 32)}`;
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
    // A stored manifest may list a lost path without archives. That must not delete the copies of other hosts.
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
  const items = files.map((file) => {
    const { name, mode, uid, gid, hasLinksAndAcls, acl, defaultAcl, modifiedMs, target } = file;
    const length = file.content?.length;
    return { name, mode, uid, gid, hasLinksAndAcls, acl, defaultAcl, modifiedMs, target, length };
  });
  const links = items.filter(({ target }) => target !== undefined);
  const index = {
    files: items.filter(({ target }) => target === undefined),
    links: links.length > 0 ? links : undefined,
    names: files[0]?.names,
  };
  return concatenate([
    ...contentsOf(files),
    new TextEncoder().encode(`\n${JSON.stringify(index)}`),
  ]);
}

/**
 * Decodes all archives of one configured path. Anyone with access to ZooKeeper may have written them.
 * The result is a tree: names are unique, and each one is directly below a directory that precedes it.
 * So no name leads through a link.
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
  return parent !== undefined && isSavedDirectory(parent);
}

function* decodeArchive(archive: Uint8Array): Generator<SavedFile> {
  const end = archive.lastIndexOf(0x0a);
  const { files, links = [], names } = asObject(parseJson(archive.subarray(end + 1))) ?? {};
  if (!Array.isArray(files) || !Array.isArray(links)) throw invalid("index");
  if (names !== undefined && !v.is(Names, names)) throw invalid("name of an account");
  let offset = 0;
  for (const item of files) {
    const file = decodeAttributes(item, names);
    const { length, acl, defaultAcl, hasLinksAndAcls } = item;
    if (length !== undefined && length !== length >>> 0) throw invalid("index");
    file.content = length === undefined ? undefined : archive.subarray(offset, offset += length);
    if (acl !== undefined) file.acl = decodeStoredAcl(acl);
    if (defaultAcl !== undefined) file.defaultAcl = decodeStoredAcl(defaultAcl);
    if (hasLinksAndAcls === true) file.hasLinksAndAcls = true;
    yield file;
  }
  if (offset !== end) throw invalid("length");
  for (const item of links) {
    const link = decodeAttributes(item, names);
    // A restore follows the configured path itself.
    if (link.name === "" || !v.is(Target, item.target)) throw invalid("link");
    yield { ...link, target: item.target };
  }
}

function decodeAttributes(item: SavedFile | null, names: AccountNames | undefined): SavedFile {
  const { name, mode, uid, gid, modifiedMs } = item ?? {} as SavedFile;
  const isValid = typeof name === "string" && Number.isSafeInteger(modifiedMs ?? 0) &&
    [mode, uid, gid].every((number) => number === number >>> 0);
  if (!isValid) throw invalid("index");
  return { name, mode, uid, gid, modifiedMs, ...names && { names } };
}

function decodeStoredAcl(value: unknown): Acl {
  if (!isAcl(value)) throw invalid("ACL");
  return value;
}

function invalid(what: string): Error {
  return new StateError(
    "broken",
    `${MANIFEST_ENTRY} has an invalid ${what}: it was written by another program, or by another ` +
      "version of masterd",
  );
}
