import { Buffer } from "node:buffer";
import { dirname, join } from "node:path";
import { contains } from "../../config/values/saved_files.ts";
import type { FilesConfiguration } from "../../config/sections/state.ts";
import { asError, type Logger } from "../../base/log/logger.ts";
import { idOf, type Manifest, type SavedFile, shortHash } from "./archive.ts";
import { hasShrunk } from "./generations.ts";
import {
  type FileOptions,
  fingerprint,
  forEachFile,
  type LocalFile,
  measure,
  realRoot,
  scan,
} from "./local_files.ts";
import { isEqual } from "./restore.ts";
import { ifExists, replaceFile } from "../../os/files.ts";
import { asObject, parseJson } from "../../base/json_document.ts";

/** How the files of a host relate to the saves. */
export interface Lineage {
  /** The ID of the save that its last leadership started with. */
  base?: string;
  /** The writer of its own saves. */
  writer?: string;
}

/** What a host remembers about a path, also across restarts. */
interface PathRecord extends Lineage {
  /** Changes with an import, which must replace the files of all hosts. */
  stateId?: string;
  origin?: string;
  mountPoint?: string;
  /** A hash of the fingerprint, if the command has stopped and the last save has failed. */
  atStop?: string;
  /** Present after a long time without a save. If another host takes over then, an operator must know. */
  backlog?: "unsaved";
}

type LocalPathOptions = Pick<FileOptions, "owner"> & { logger: Logger };

/** A configured path has disappeared. Its last save is the best copy. */
export class LostPathError extends Error {
  override readonly name = "LostPathError";
}

/** Whether nobody else has saved since this leadership. Every leader saves when it starts. */
export function isLatest({ base, writer }: Lineage, last: Manifest | undefined): boolean {
  return writer !== undefined && (writer === last?.writer || base === (last && idOf(last)));
}

/** Identifies a path on this host. */
export function localPathId(path: string): string {
  return shortHash(`${Deno.hostname()}:${path}`);
}

export function localPaths(
  { paths, backupDir }: FilesConfiguration,
  options: LocalPathOptions,
): LocalPath[] {
  return [...paths].map(([name, path]) => new LocalPath({ name, path, backupDir }, options));
}

/** One configured path on this host. Knows whether its files are newer than the last save, or unrelated. */
export class LocalPath {
  /** As it is configured, and named in manifests. */
  readonly name: string;
  readonly path: string;
  readonly #options: LocalPathOptions;
  readonly #recordFile: string;
  #unwritten: PathRecord | undefined;
  /** The path as the command had it last. */
  #seen: { directory?: string; count: number; bytes: number; isLost?: boolean } | undefined;

  constructor(
    { name, path, backupDir }: { name: string; path: string; backupDir: string },
    options: LocalPathOptions,
  ) {
    this.name = name;
    this.path = path;
    this.#options = options;
    this.#recordFile = join(backupDir, `path-${localPathId(path)}.json`);
  }

  /** Read each time, because masters on one host can share a path. */
  get record(): PathRecord {
    try {
      const fields = Object.entries(
        this.#unwritten ?? asObject(parseJson(Deno.readFileSync(this.#recordFile))) ?? {},
      );
      return Object.fromEntries(fields.filter(([, value]) => typeof value === "string"));
    } catch {
      return {};
    }
  }

  /** A full log disk must not prevent a failover, so the record stays in memory if it cannot be written. */
  remember(changes: PathRecord): void {
    this.#unwritten = { ...this.record, ...changes };
    try {
      Deno.mkdirSync(dirname(this.#recordFile), { recursive: true, mode: 0o700 });
      replaceFile(this.#recordFile, JSON.stringify(this.#unwritten));
      this.#unwritten = undefined;
    } catch (error) {
      this.#options.logger.warn("cannot record which files this host has", {
        error: asError(error),
      });
    }
  }

  /** @throws {LostPathError} if its volume is not mounted */
  async scan(options: { signal: AbortSignal }): Promise<LocalFile[]> {
    const files = await scan(realRoot(this.path, this.#options.owner), options);
    const now = mountPointOf(this.path);
    const { mountPoint = now } = this.record;
    if (mountPoint === now || !contains(now, mountPoint)) return files;
    throw new LostPathError(
      `${mountPoint} is not mounted; if that is intended, delete ${this.#recordFile}`,
    );
  }

  /** Call this when the files are ready for the command of a new leadership. */
  begin(record: PathRecord, size: { count: number; bytes: number }): void {
    this.remember({ ...record, mountPoint: mountPointOf(this.path), atStop: undefined });
    this.#seen = { ...size, directory: directoryId(ifExists(() => Deno.statSync(this.path))) };
  }

  /**
   * Lists the files for a save. A program may create its lost directory again before the next scan, so a new
   * directory without most of the data counts as lost, too.
   * @throws {LostPathError}
   */
  async scanForSave(options: { isSaved: boolean; signal: AbortSignal }): Promise<LocalFile[]> {
    const files = await this.scan(options);
    const seen = this.#seen!;
    const now = { ...measure(files), directory: directoryId(files[0]?.stat) };
    const isReplaced = now.directory !== seen.directory && (seen.isLost || hasShrunk(seen, now));
    if (!options.isSaved || files.length > 0 && !isReplaced) {
      this.#seen = now;
      return files;
    }
    // A path that is missing may be between two renames.
    seen.isLost ||= files.length > 0;
    // A restart must restore the path, and not keep what the program has created there.
    if (seen.isLost && this.record.writer) this.remember({ writer: undefined });
    throw new LostPathError(
      `${this.path} ${
        files.length > 0 ? "was replaced and has lost its files" : "has disappeared"
      }; ` +
        "restart this master to continue with the last save",
    );
  }

  setBacklog(backlog: PathRecord["backlog"]): void {
    if (this.record.backlog !== backlog) this.remember({ backlog });
  }

  /** Remembers what the command has left, so that the next leadership on this host can trust it. */
  async rememberUnsaved(options: { isSaved: boolean; signal: AbortSignal }): Promise<void> {
    this.remember({ atStop: shortHash(fingerprint(await this.scanForSave(options))) });
  }

  /** Whether a power loss, a snapshot or a deletion has taken from the last leader's files what it had saved. */
  async isBehind(
    files: readonly LocalFile[],
    saved: readonly SavedFile[],
    options: { signal: AbortSignal },
  ): Promise<boolean> {
    if (this.record.atStop === shortHash(fingerprint(files))) return false;
    const local = new Map(files.map((file) => [file.name, file]));
    let isBehind = files.length === 0 ||
      measure(files).count === 0 && saved.some(({ content }) => content);
    await forEachFile(saved, async (wanted) => {
      const { name, content, modifiedMs = 0 } = wanted;
      if (isBehind || content === undefined) return;
      const file = local.get(name);
      // A deletion changes the time of the directory.
      const changed = file ?? local.get(name.replace(/\/?[^/]*$/, ""));
      const isOlder = (changed?.stat.mtime?.getTime() ?? Infinity) < modifiedMs;
      if (file === undefined) isBehind = isOlder;
      else isBehind = isOlder ? !await isEqual(file, wanted) : await isTruncated(file, content);
    }, options);
    return isBehind;
  }

  /** Whether the files do not descend from the last save, or have long gone their own way. */
  isUnrelatedTo(last: Manifest | undefined): boolean {
    if (this.record.backlog && !isLatest(this.record, last)) return true;
    // Earlier releases have recorded no origin.
    const origin = last?.origins.get(this.name);
    return origin !== undefined && origin !== this.record.origin &&
      !last?.adopted?.includes(localPathId(this.path));
  }
}

/** Whether a restore would replace or delete any content. */
export async function wouldLoseContent(
  files: readonly LocalFile[],
  saved: readonly SavedFile[],
  options: { signal: AbortSignal },
): Promise<boolean> {
  const wanted = new Map(saved.map((file) => [file.name, file]));
  let isLost = false;
  await forEachFile(files, async (file) => {
    isLost ||= file.stat.isFile && file.stat.size > 0 &&
      !await isEqual(file, wanted.get(file.name));
  }, options);
  return isLost;
}

/** The directory itself, or the nearest one above it that exists. */
export function nearestDirectory(path: string): string {
  const isDirectory = ifExists(() => Deno.statSync(path))?.isDirectory;
  return isDirectory ? Deno.realPathSync(path) : nearestDirectory(dirname(path));
}

async function isTruncated({ path, stat }: LocalFile, content: Uint8Array): Promise<boolean> {
  return stat.isFile && stat.size < content.length &&
    Buffer.compare(await Deno.readFile(path), content.subarray(0, stat.size)) === 0;
}

/** Inode numbers alone are reused immediately. */
function directoryId(stat: Deno.FileInfo | undefined): string | undefined {
  return stat?.isDirectory ? `${stat.ino} ${stat.birthtime?.getTime()}` : undefined;
}

function mountPointOf(path: string): string {
  let directory = nearestDirectory(path);
  const { dev } = Deno.statSync(directory);
  while (directory !== "/" && Deno.statSync(dirname(directory)).dev === dev) {
    directory = dirname(directory);
  }
  return directory;
}
