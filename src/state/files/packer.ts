import { FILE_PART_BYTES } from "./options.ts";
import { discard } from "../../base/bytes.ts";
import { monotonicNow } from "../../base/clock.ts";
import { NameCache } from "./accounts.ts";
import {
  encodeArchive,
  groupFiles,
  type Manifest,
  MAX_ARCHIVE_BYTES,
  MAX_BYTES,
  MAX_FILES,
  partEntry,
  type SavedFile,
  sizeOf,
} from "./archive.ts";
import { WATCH_MS } from "./file_history.ts";
import {
  allOf,
  areAlike,
  type FileOptions,
  isSavedLink,
  type LocalFile,
  measure,
  readFiles,
} from "./local_files.ts";
import { needsOf } from "./permissions.ts";

/** The files of one save, in memory. */
export interface Packed {
  manifest: Manifest;
  /** The contents of the archives that were read, by entry name. */
  parts: Map<string, Uint8Array>;
  archives: Map<string, Archive>;
}

interface PackOptions extends FileOptions {
  last: Manifest | undefined;
  writer: string;
  /** Replaces `readFiles()`. */
  read?: (files: readonly LocalFile[]) => Promise<SavedFile[]>;
  /** Changes with the content of a file whose timestamps may not. */
  versionOf?: (file: LocalFile) => number | undefined;
  /** Identifies the names of accounts that `read` gives a file, if its IDs may be those of another host. */
  namesOf?: (file: LocalFile) => string | undefined;
}

interface Archive {
  /** As they were scanned. */
  files: readonly LocalFile[];
  parts: readonly string[];
  length: number;
  /** Number and size of its regular files. */
  count: number;
  bytes: number;
  needs: ReadonlySet<string>;
  /** When the files were first read with this fingerprint. */
  seenAt: number;
  /**
   * When they must be read again. After the first read, they may still change within the same tick of the file
   * system's clock, and for a while through `mmap`.
   */
  dueAt: number;
}

/** Smaller parts would cost more in the manifest than they save. */
const MIN_PART_BYTES = 8 * 1024;
const MAX_GROWING_FILES = 32;
const GROWING_FOR_MS = 600_000;

/** The limit of all files. In a limited storage, a save needs room next to the previous one. */
export function maxFileBytes(maxTotalBytes = Infinity): number {
  return Math.min(MAX_BYTES, Math.floor(maxTotalBytes / 2));
}

/**
 * Reads files into the parts of a save, and skips those that have not changed. A file that grows gets its own
 * archive, which is also cut where the file ended before, so that only the appended bytes are a new part.
 */
export class Packer {
  readonly #maxBytes: number;
  readonly #names: NameCache | undefined;
  /** The archives of the last save, by path, first file and versions. */
  #archives = new Map<string, Archive>();
  #previous = new Map<string, { ino: number; size: number }>();
  readonly #growing = new Map<string, { cuts: number[]; grownAt: number }>();

  constructor(maxTotalBytes?: number, { hasNumericOwners }: { hasNumericOwners?: boolean } = {}) {
    this.#maxBytes = maxFileBytes(maxTotalBytes);
    this.#names = hasNumericOwners ? undefined : new NameCache();
  }

  /** Why owners are saved without their names. */
  get namesError(): Error | undefined {
    return this.#names?.error;
  }

  /** Packs the files of each configured path as the successor of `last`. Beyond a limit, reads nothing. */
  async pack(
    found: ReadonlyMap<string, readonly LocalFile[]>,
    { last, writer, versionOf, namesOf, ...options }: PackOptions,
  ): Promise<Packed> {
    const all = allOf(found);
    const scanned = measure(all);
    if (all.length > MAX_FILES) throw new Error(`there are more than ${MAX_FILES}`);
    if (scanned.bytes > this.#maxBytes) throw tooLarge(scanned.bytes);
    this.#noteGrowth(all.filter(({ stat }) => stat.isFile));
    this.#names?.refresh(options);
    const paths = new Map<string, (readonly string[])[]>();
    const origins = new Map<string, string>();
    const archives = new Map<string, Archive>();
    const parts = new Map<string, Uint8Array>();
    const now = monotonicNow();
    let length = 0;
    // Files may shrink after the scan, and this size decides whether the previous save is kept as a generation.
    const size = { count: 0, bytes: 0 };
    for (const [path, files] of found) {
      // A first leader without files must not make the next one delete the originals.
      if (!last?.paths.has(path) && measure(files).count === 0 && !files.some(isSavedLink)) {
        continue;
      }
      const origin = originOf(path, { last, writer });
      if (origin !== undefined) origins.set(path, origin);
      paths.set(path, []);
      const groups = groupFiles(files.filter(isSupported), ({ path }) => this.#growing.has(path));
      for (const group of namesOf ? groups.flatMap((group) => splitBy(group, namesOf)) : groups) {
        const versions = versionOf ? group.map(versionOf) : "";
        const key = `${path}\0${this.#names?.version}\0${group[0]!.name}\0${versions}`;
        const stored = this.#archives.get(key);
        const known = stored && areAlike(group, stored.files) ? stored : undefined;
        const archive = known !== undefined && now < known.dueAt ? { ...known, files: group } : {
          ...await this.#read(group, parts, { ...options, path }),
          ...scheduleAfter(known, now),
          files: group,
        };
        if ((length += archive.length) > MAX_ARCHIVE_BYTES) throw tooLarge(length);
        size.count += archive.count;
        size.bytes += archive.bytes;
        archives.set(key, archive);
        paths.get(path)!.push(archive.parts);
      }
    }
    const needs = new Set(archives.values().flatMap(({ needs }) => needs));
    const manifest = {
      paths,
      writer,
      origins,
      adopted: last?.adopted,
      savedAt: new Date().toISOString(),
      ...size,
      needs: needs.size > 0 ? [...needs].sort() : undefined,
    };
    return { manifest, parts, archives };
  }

  /** Tells which archives are stored. Without any, the next save reads all files. */
  stored(packed: Packed | undefined): void {
    this.#archives = packed?.archives ?? new Map();
  }

  #noteGrowth(files: readonly LocalFile[]): void {
    const now = monotonicNow();
    const previous = this.#previous;
    this.#previous = new Map();
    for (const { path, stat, stat: { ino, size } } of files) {
      this.#previous.set(path, stat);
      const before = previous.get(path);
      if (before?.ino !== ino || size <= before.size) continue;
      const known = this.#growing.get(path);
      if (known === undefined && this.#growing.size >= MAX_GROWING_FILES) continue;
      // Small parts are merged once they fill a whole one.
      const start = size - size % FILE_PART_BYTES;
      const cuts = known?.cuts.filter((cut) => cut > start && cut <= size) ?? [];
      if (size - (cuts.at(-1) ?? start) >= MIN_PART_BYTES) cuts.push(size);
      this.#growing.set(path, { cuts, grownAt: now });
    }
    for (const [path, { grownAt }] of this.#growing) {
      if (!this.#previous.has(path) || now - grownAt > GROWING_FOR_MS) this.#growing.delete(path);
    }
  }

  /** Reads files into an archive, and adds its parts to `contents`. */
  async #read(
    files: readonly LocalFile[],
    contents: Map<string, Uint8Array>,
    options: FileOptions & Pick<PackOptions, "read"> & { path: string },
  ): Promise<Omit<Archive, "files" | "seenAt" | "dueAt">> {
    const read = await (options.read?.(files) ?? readFiles(files, options));
    const names = read[0]?.names ?? await this.#names?.namesOf(read, options);
    if (names !== undefined) { for (const file of read) file.names = names; }
    const archive = encodeArchive(read);
    const size = sizeOf(read);
    for (const { content } of read) if (content) discard(content);
    const cuts = this.#growing.get(files[0]!.path)?.cuts ?? [];
    const parts: string[] = [];
    for (let start = 0; start < archive.length;) {
      const wholeEnd = start - start % FILE_PART_BYTES + FILE_PART_BYTES;
      const part = archive.subarray(
        start,
        Math.min(wholeEnd, ...cuts.filter((cut) => cut > start)),
      );
      const name = await partEntry(part);
      contents.set(name, part);
      parts.push(name);
      start += part.length;
    }
    return { parts, length: archive.length, needs: needsOf(options.path, read), ...size };
  }
}

/** Keeps the order. */
function splitBy(files: readonly LocalFile[], keyOf: (file: LocalFile) => unknown): LocalFile[][] {
  const runs: LocalFile[][] = [];
  for (const [index, file] of files.entries()) {
    if (index === 0 || keyOf(file) !== keyOf(files[index - 1]!)) runs.push([]);
    runs.at(-1)!.push(file);
  }
  return runs;
}

/** Unchanged files are read by two saves, and once more when their timestamps can be trusted. */
function scheduleAfter(known: Archive | undefined, now: number): Pick<Archive, "seenAt" | "dueAt"> {
  if (known === undefined) return { seenAt: now, dueAt: now };
  const { seenAt } = known;
  return { seenAt, dueAt: now < seenAt + WATCH_MS ? seenAt + WATCH_MS : Infinity };
}

/** The origin of a path in the successor of `last`; unknown if its save has recorded none. */
export function originOf(
  path: string,
  { last, writer }: { last: Manifest | undefined; writer: string },
): string | undefined {
  return last?.paths.has(path) ? last.origins.get(path) : writer;
}

function isSupported(file: LocalFile): boolean {
  return file.stat.isFile || file.stat.isDirectory || isSavedLink(file);
}

function tooLarge(bytes: number): Error {
  const limit = bytes > MAX_BYTES
    ? `and the limit is ${MAX_BYTES / 2 ** 20} MiB`
    : "more than half of masterd.storage.zookeeper.max-size";
  return new Error(`they have ${Math.ceil(bytes / 2 ** 20)} MiB, ${limit}`);
}
