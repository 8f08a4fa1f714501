import { withLimit } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import type { FilesConfiguration } from "../../config/sections/state.ts";
import type { FilesStatus } from "../../api/status.ts";
import { asError, type Logger } from "../../base/log/logger.ts";
import { monotonicNow } from "../../os/clock.ts";
import { StateError } from "../errors.ts";
import type { LeaderState, RecoveryOutcome } from "../service/leader_state.ts";
import { MANIFEST_ENTRY, MAX_FILES, partsOf } from "./archive.ts";
import { ArchiveStore, type Entries } from "./archive_store.ts";
import { hasShrunk } from "./generations.ts";
import { fingerprint, type LocalFile } from "./local_files.ts";
import { LostPathError } from "./local_path.ts";
import { isSupported, maxFileBytes, type Packed, Packer } from "./packer.ts";
import { NewerFilesError, type Takeover, takeOver, type TakeoverOptions } from "./takeover.ts";
import { ifExists } from "../../os/files.ts";

export interface LeaderFilesOptions extends Omit<TakeoverOptions, "reader" | "backupDir"> {
  configuration: FilesConfiguration;
  state: Entries & Pick<LeaderState, "ended"> & { status: Pick<LeaderState["status"], "broken"> };
  /** The size of the storage, if it has a limit. */
  maxTotalBytes?: number;
  /** For how long saves may be late before a failover loses more than usual. */
  backlogAfterMs?: number;
  logger: Logger;
  /** Called when saving starts to fail, and when it works again; must not throw. */
  onChange?: () => void;
}

/** What exists once the files are restored. */
interface Started extends Takeover {
  store: ArchiveStore;
  master: string;
  /** Aborts for a switchover, a stop of the master, or the end of leadership. */
  stopRequested: AbortSignal;
}

const RESTORE_LIMIT_MS = 120_000;
/** Less than the default timeouts of a switchover and of a shutdown. */
const LAST_SAVE_LIMIT_MS = 20_000;
const MARK_LIMIT_MS = 5000;
const MAX_RETRY_PAUSE_MS = 30_000;
/** This master is healthy, and can lead as soon as the other one or the operator has acted. */
const NEWER_FILES_COOL_DOWN_MS = 5000;
const READ_ATTEMPTS = 3;
const SHRINK_PAUSE_MS = 250;

/**
 * The files of the command during one leadership: restored before it starts, saved while it runs, and
 * saved once more on disposal, when it has stopped.
 */
export class LeaderFiles implements AsyncDisposable {
  readonly #options: LeaderFilesOptions;
  readonly #packer: Packer;
  readonly #stopping = new AbortController();
  #started: Started | undefined;
  #lastSave: Omit<FilesStatus, "saveAgeMs"> & { startedAt: number } | undefined;
  #error: string | undefined;
  #hasWarnedOfType = false;
  #backlogTimer: ReturnType<typeof setTimeout> | undefined;
  #saving: Promise<void> | undefined;

  constructor(options: LeaderFilesOptions) {
    this.#options = options;
    this.#packer = new Packer(options.maxTotalBytes);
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

  /** Restores the files, unless this host has the newest, and starts saving. After a failure, nothing is saved. */
  async restore(
    { master, signal }: { master: string; signal: AbortSignal },
  ): Promise<RecoveryOutcome> {
    const { configuration: { backupDir }, state, maxTotalBytes, logger } = this.#options;
    try {
      const takeover = await withLimit(
        (signal) => takeOver({ ...this.#options, reader: state.reader, backupDir }, signal),
        { act: "Restoring", timeoutMs: RESTORE_LIMIT_MS, signal },
      );
      const store = new ArchiveStore(state, { manifest: takeover.last, maxTotalBytes });
      const started = this.#started = { ...takeover, store, master, stopRequested: signal };
      const { count = 0, bytes = 0 } = takeover.last ?? {};
      this.#lastSave = { count, bytes, startedAt: monotonicNow() };
      this.#watchBacklog();
      this.#report(takeover.problem);
      this.#saving = takeover.backup.finish(logger).then(() => this.#saveRegularly(started));
      return { kind: "recovered" };
    } catch (error) {
      if (signal.aborted) return { kind: "interrupted" };
      return error instanceof NewerFilesError
        ? { kind: "refused", reason: error.message, coolDownMs: NEWER_FILES_COOL_DOWN_MS }
        : { kind: "refused", reason: `cannot restore its files: ${explain(error)}` };
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { state, logger } = this.#options;
    const started = this.#started;
    this.#stopping.abort();
    clearTimeout(this.#backlogTimer);
    if (started === undefined) return;
    try {
      await withLimit(async (signal) => {
        await this.#saving;
        await this.#save(started, signal);
      }, { act: "Saving", timeoutMs: LAST_SAVE_LIMIT_MS, signal: state.ended });
      logger.info("files saved", { ...this.status });
    } catch (error) {
      const isMarked = await withLimit(
        (signal) => this.#markUnsaved(started, { problem: explain(error), signal }),
        { act: "Marking the files as unsaved", timeoutMs: MARK_LIMIT_MS },
      ).catch(() => false);
      logger.error(
        isMarked
          ? "cannot save the files: only this host can lead until they are saved"
          : "cannot save the files: another leader gets those of the last save",
        { saveAgeMs: this.status?.saveAgeMs, error: asError(error) },
      );
    }
  }

  /** After a planned stop, leadership stays with the data. A failure of the host or the command must move it. */
  async #markUnsaved(
    { store, master, base, writer, stopRequested }: Started,
    { problem, signal }: { problem: string; signal: AbortSignal },
  ): Promise<boolean> {
    const { paths, handover, state } = this.#options;
    for (const path of paths) {
      const isSaved = store.manifest?.paths.has(path.name) ?? false;
      const error = await path.rememberUnsaved({ isSaved, signal }).catch(asError);
      if (error instanceof LostPathError) return false;
    }
    if (state.ended.aborted || !stopRequested.aborted) return false;
    const { isForced } = await handover.switchover({ signal }) ?? {};
    if (!isForced) await handover.markUnsaved({ master, problem, base, writer });
    // Either way, only an operator's decision replaces these files.
    for (const path of paths) path.setBacklog(undefined);
    return !isForced;
  }

  /** A timer, because a save may also hang, for example while this master leads without ZooKeeper. */
  #watchBacklog(): void {
    const { configuration: { intervalMs }, paths, backlogAfterMs = intervalMs + 60_000 } =
      this.#options;
    clearTimeout(this.#backlogTimer);
    if (this.#stopping.signal.aborted) return;
    this.#backlogTimer = setTimeout(() => {
      for (const path of paths) path.setBacklog("unsaved");
      if (this.#error === undefined) this.#report("a save does not finish");
    }, backlogAfterMs);
  }

  async #saveRegularly(started: Started): Promise<void> {
    const { configuration: { intervalMs }, state: { ended }, logger } = this.#options;
    const { signal } = this.#stopping;
    // The first save tells former leaders that their files are outdated. The start of the command has priority.
    let pauseMs = Math.min(intervalMs, 1000);
    while (await delay(pauseMs, { signal }).then(() => true, () => false)) {
      const error = await this.#save(started, signal).then(() => undefined, asError);
      if (signal.aborted || ended.aborted) return;
      this.#report(error && explain(error));
      const backoffMs = error instanceof StateError ? Math.min(2 * pauseMs, MAX_RETRY_PAUSE_MS) : 0;
      pauseMs = Math.max(intervalMs, backoffMs);
      await started.store.thinOut({ damaged: this.#damaged(started), signal }).catch((error) => {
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

  #damaged({ damaged }: Started): Set<string> {
    return new Set(this.#options.state.status.broken.map(({ name }) => name)).union(damaged);
  }

  async #save(started: Started, signal: AbortSignal): Promise<void> {
    const { store } = started;
    const startedAt = monotonicNow();
    const damaged = this.#damaged(started);
    const isUsed = !damaged.isDisjointFrom(partsOf(store.manifest).add(MANIFEST_ENTRY));
    if (isUsed) this.#packer.stored(undefined);
    const { packed, names } = await this.#read(started, signal);
    const { manifest, parts } = packed;
    const isFirst = store.manifest === undefined;
    await store.commit(manifest, parts, {
      damaged: damaged.intersection(partsOf(manifest).add(MANIFEST_ENTRY)),
      signal,
    });
    this.#packer.stored(packed);
    started.damaged.clear();
    for (const path of this.#options.paths) path.setBacklog(undefined);
    this.#watchBacklog();
    if (isFirst && store.manifest !== undefined) {
      const { stateId } = await this.#options.state.reader.identity({ signal }) ?? {};
      for (const path of this.#options.paths) path.remember({ stateId });
    }
    const { count = 0, bytes = 0 } = manifest;
    const share = Math.max(bytes / maxFileBytes(this.#options.maxTotalBytes), names / MAX_FILES);
    this.#lastSave = { count, bytes, limitPercent: Math.floor(100 * share), startedAt };
  }

  /**
   * Reads all changed files before any is written, so that they are from nearly the same moment. Starts again if a
   * directory has changed meanwhile: one file may name another that the scan has missed, or `rm -r` is at work.
   */
  async #read(
    { store: { manifest: last }, writer }: Started,
    signal: AbortSignal,
  ): Promise<{ packed: Packed; names: number }> {
    const { configuration: { intervalMs }, paths, owner } = this.#options;
    const deadline = monotonicNow() + intervalMs / 2;
    for (let attempt = 1;; attempt++) {
      const found = new Map<string, LocalFile[]>();
      for (const path of paths) {
        const isSaved = last?.paths.has(path.name) ?? false;
        found.set(path.name, await path.scanForSave({ isSaved, signal }));
      }
      const all = [...found.values()].flat();
      this.#warnOfType(all);
      const packed = await this.#packer.pack(found, { last, writer, owner, signal });
      const result = { packed, names: all.length };
      if (this.#stopping.signal.aborted || packed.parts.size === 0) return result;
      if (attempt === 1 && hasShrunk(last, packed.manifest)) {
        await delay(SHRINK_PAUSE_MS, { signal });
      } else if (attempt === READ_ATTEMPTS || monotonicNow() > deadline) return result;
      else if (!all.some(hasOtherNames)) return result;
    }
  }

  #warnOfType(files: readonly LocalFile[]): void {
    const skipped = this.#hasWarnedOfType ? undefined : files.find((file) => !isSupported(file));
    if (skipped === undefined) return;
    this.#options.logger.warn("only regular files and directories are saved", {
      skipped: skipped.path,
    });
    this.#hasWarnedOfType = true;
  }
}

function hasOtherNames(file: LocalFile): boolean {
  if (!file.stat.isDirectory) return false;
  const stat = ifExists(() => Deno.lstatSync(file.path));
  return stat === undefined || fingerprint([{ ...file, stat }]) !== fingerprint([file]);
}

function explain(error: unknown): string {
  const { message, code } = asError(error) as Error & { code?: string };
  return code === "EROFS"
    ? `${message}; under systemd, add the directory to ReadWritePaths=`
    : message;
}
