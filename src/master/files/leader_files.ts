import { withLimit } from "../../async/abortable.ts";
import { delay } from "../../async/delay.ts";
import { FILE_PART_BYTES, type FilesConfiguration } from "../../config/state_configuration.ts";
import type { FilesStatus } from "../../http/status.ts";
import { asError, type Logger } from "../../log/logger.ts";
import { monotonicNow } from "../../os/clock.ts";
import type { LeaderState, RecoveryOutcome } from "../state/leader_state.ts";
import { encodeArchive, groupFiles, MAX_BYTES, MAX_FILES, partEntry } from "./archive.ts";
import { ArchiveStore, type Entries, MAX_ARCHIVE_BYTES } from "./archive_store.ts";
import {
  type FileOptions,
  fingerprint,
  type LocalFile,
  readFiles,
  realRoot,
  scan,
} from "./local_files.ts";
import { Backup, restorePath } from "./restore.ts";

export interface LeaderFilesOptions extends Pick<FileOptions, "owner"> {
  configuration: FilesConfiguration;
  state: Entries & Pick<LeaderState, "ended">;
  epoch: bigint;
  /** The size of the storage, if it has a limit. */
  maxTotalBytes?: number;
  logger: Logger;
  /** Called when saving starts to fail, and when it works again; must not throw. */
  onChange?: () => void;
}

interface Archive {
  parts: readonly string[];
  length: number;
  /**
   * Two saves have read the files with the same fingerprint. After one, they may still change within
   * the same tick of the file system's clock.
   */
  isSettled: boolean;
}

const RESTORE_LIMIT_MS = 120_000;
/** Less than the default timeouts of a switchover and of a shutdown. */
const LAST_SAVE_LIMIT_MS = 20_000;
const MAX_RETRY_PAUSE_MS = 30_000;

/**
 * The files of the command during one leadership: restored before it starts, saved while it runs, and
 * saved once more on disposal, when it has stopped.
 */
export class LeaderFiles implements AsyncDisposable {
  readonly #options: LeaderFilesOptions;
  readonly #store: ArchiveStore;
  readonly #stopping = new AbortController();
  /** The archives of the last save, by path and fingerprint. */
  #archives = new Map<string, Archive>();
  #lastSave: { count: number; bytes: number; startedAt: number } | undefined;
  #error: string | undefined;
  #hasWarnedOfType = false;
  #saving: Promise<void> | undefined;

  constructor(options: LeaderFilesOptions) {
    this.#options = options;
    this.#store = new ArchiveStore(options.state);
  }

  /** Undefined until the files are restored. */
  get status(): FilesStatus | undefined {
    if (this.#lastSave === undefined) return undefined;
    const { startedAt, ...size } = this.#lastSave;
    return { ...size, saveAgeMs: Math.round(monotonicNow() - startedAt) };
  }

  /** Why the latest save failed. */
  get error(): string | undefined {
    return this.#error;
  }

  /** Restores the files and starts saving them. After a failure, nothing is ever saved. */
  async restore(signal: AbortSignal): Promise<RecoveryOutcome> {
    const { configuration: { backupDir }, epoch, logger } = this.#options;
    const backup = new Backup(backupDir, epoch);
    const limit = { act: "Restoring", timeoutMs: RESTORE_LIMIT_MS, signal };
    try {
      await withLimit((signal) => this.#restore({ backup, signal }), limit);
    } catch (error) {
      if (signal.aborted) return { kind: "interrupted" };
      return { kind: "refused", reason: `cannot restore its files: ${explain(error)}` };
    }
    this.#saving = backup.finish(logger).then(() => this.#saveRegularly());
    return { kind: "recovered" };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { state, logger } = this.#options;
    this.#stopping.abort();
    if (this.#saving === undefined) return;
    try {
      await withLimit(async (signal) => {
        await this.#saving;
        await this.#save({ signal });
      }, { act: "Saving", timeoutMs: LAST_SAVE_LIMIT_MS, signal: state.ended });
      logger.info("files saved", { ...this.status });
    } catch (error) {
      logger.error("cannot save the files: the next leader gets those of the last save", {
        saveAgeMs: this.status?.saveAgeMs,
        error: asError(error),
      });
    }
  }

  async #restore(options: { backup: Backup; signal: AbortSignal }): Promise<void> {
    const { configuration: { paths }, owner, logger } = this.#options;
    const size = { count: 0, bytes: 0 };
    for (const [name, files] of await this.#store.load(options)) {
      const path = paths.get(name);
      if (path === undefined) {
        logger.warn("discarding saved files whose path is no longer configured", { path: name });
        continue;
      }
      await restorePath(path, files, { ...options, owner });
      for (const { content } of files.filter(({ content }) => content !== undefined)) {
        size.count += 1;
        size.bytes += content!.length;
      }
    }
    this.#lastSave = { ...size, startedAt: monotonicNow() };
    logger.info("files restored", size);
  }

  async #saveRegularly(): Promise<void> {
    const { configuration: { intervalMs }, state: { ended }, logger } = this.#options;
    const { signal } = this.#stopping;
    let pauseMs = intervalMs;
    while (await delay(pauseMs, { signal }).then(() => true, () => false)) {
      const error = await this.#save({ signal }).then(() => undefined, explain);
      if (signal.aborted || ended.aborted) return;
      this.#report(error);
      pauseMs = Math.max(intervalMs, error ? Math.min(2 * pauseMs, MAX_RETRY_PAUSE_MS) : 0);
      await this.#store.deleteUnused({ signal }).catch((error) => {
        logger.debug("deletion of old files postponed to the next save", { error });
      });
    }
  }

  #report(problem: string | undefined): void {
    const { logger, onChange } = this.#options;
    const hasChanged = (problem === undefined) !== (this.#error === undefined);
    this.#error = problem && `Cannot save the files: ${problem}`;
    if (!hasChanged) return;
    if (problem === undefined) logger.info("files are saved again");
    else logger.error("cannot save the files", { problem });
    onChange?.();
  }

  /** Reads all changed files before it writes any, so that they are from nearly the same moment. */
  async #save(options: { signal: AbortSignal }): Promise<void> {
    const { owner } = this.#options;
    const startedAt = monotonicNow();
    const found = await this.#scan(options);
    const size = measure([...found.values()].flat(), this.#options.maxTotalBytes);
    const manifest = new Map<string, (readonly string[])[]>();
    const archives = new Map<string, Archive>();
    const parts = new Map<string, Uint8Array>();
    let length = 0;
    for (const [path, files] of found) {
      manifest.set(path, []);
      for (const group of groupFiles(files)) {
        const key = `${path}\0${fingerprint(group)}`;
        const known = this.#archives.get(key);
        const archive = known?.isSettled
          ? known
          : { ...await pack(group, parts, { ...options, owner }), isSettled: known !== undefined };
        if ((length += archive.length) > MAX_ARCHIVE_BYTES) throw tooLarge(length);
        archives.set(key, archive);
        manifest.get(path)!.push(archive.parts);
      }
    }
    await this.#store.commit(manifest, parts);
    this.#archives = archives;
    this.#lastSave = { ...size, startedAt };
  }

  async #scan(options: { signal: AbortSignal }): Promise<Map<string, LocalFile[]>> {
    const { configuration: { paths }, owner, logger } = this.#options;
    const isSupported = ({ stat }: LocalFile) => stat.isFile || stat.isDirectory;
    const found = new Map<string, LocalFile[]>();
    for (const [name, path] of paths) {
      const files = await scan(realRoot(path, owner), options);
      const skipped = files.find((file) => !isSupported(file));
      if (skipped !== undefined && !this.#hasWarnedOfType) {
        logger.warn("only regular files and directories are saved", { skipped: skipped.path });
        this.#hasWarnedOfType = true;
      }
      // A first leader without files must not make the next one delete the originals.
      if (!this.#store.manifest.has(name) && !files.some(({ stat }) => stat.isFile)) continue;
      found.set(name, files.filter(isSupported));
    }
    return found;
  }
}

/** Reads files into an archive, and adds its parts to `contents`. */
async function pack(
  files: readonly LocalFile[],
  contents: Map<string, Uint8Array>,
  options: FileOptions,
): Promise<Omit<Archive, "isSettled">> {
  const archive = encodeArchive(await readFiles(files, options));
  const parts: string[] = [];
  for (let offset = 0; offset < archive.length; offset += FILE_PART_BYTES) {
    const part = archive.subarray(offset, offset + FILE_PART_BYTES);
    const name = await partEntry(part);
    contents.set(name, part);
    parts.push(name);
  }
  return { parts, length: archive.length };
}

/** Counts the regular files. Throws beyond the limits, before any file is read. */
function measure(
  all: readonly LocalFile[],
  maxTotalBytes = Infinity,
): { count: number; bytes: number } {
  if (all.length > MAX_FILES) throw new Error(`there are more than ${MAX_FILES}`);
  const files = all.filter(({ stat }) => stat.isFile);
  const bytes = files.reduce((sum, { stat }) => sum + stat.size, 0);
  if (bytes > MAX_BYTES) throw tooLarge(bytes);
  // A save needs room next to the previous one. Attempts that cannot fit would make other writes fail.
  if (bytes > maxTotalBytes / 2) {
    throw new Error(
      `they have ${
        Math.ceil(bytes / 2 ** 20)
      } MiB, more than half of masterd.storage.zookeeper.max-size`,
    );
  }
  return { count: files.length, bytes };
}

function tooLarge(bytes: number): Error {
  return new Error(
    `they have ${Math.ceil(bytes / 2 ** 20)} MiB, and the limit is ${MAX_BYTES / 2 ** 20} MiB`,
  );
}

function explain(error: unknown): string {
  const { message, code } = asError(error) as Error & { code?: string };
  return code === "EROFS"
    ? `${message}; under systemd, add the directory to ReadWritePaths=`
    : message;
}
