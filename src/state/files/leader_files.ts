import { abandonAfter } from "../../base/async/abortable.ts";
import { AnySignal } from "../../base/async/any_signal.ts";
import { sleep } from "../../base/async/delay.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import type { FilesConfiguration } from "./options.ts";
import type { FilesStatus } from "../status.ts";
import { asError, type Logger } from "../../base/log/logger.ts";
import { discard } from "../../base/bytes.ts";
import { monotonicNow } from "../../base/clock.ts";
import { StateError } from "../errors.ts";
import type { LeaderState, RecoveryOutcome } from "../service/leader_state.ts";
import { hasSameFiles, MANIFEST_ENTRY, MAX_FILES, partsOf } from "./archive.ts";
import { readSavedFiles } from "./archive_reader.ts";
import { ArchiveStore, type Entries } from "./archive_store.ts";
import type { UnsavedFiles } from "./handover.ts";
import { allOf, areAlike, type LocalFile } from "./local_files.ts";
import { LostPathError, writeRecords } from "./local_path.ts";
import { Omissions } from "./omissions.ts";
import { maxFileBytes, Packer } from "./packer.ts";
import { type Snapshot, SteadyReader } from "./steady_reader.ts";
import { NewerFilesError, type Takeover, takeOver, type TakeoverOptions } from "./takeover.ts";
import { UNSAVED_MESSAGES } from "./unsaved_messages.ts";
import { GiveUpError } from "../../election/fitness.ts";
import { SwitchoverRequestedError } from "../../election/switchover/documents.ts";

export interface LeaderFilesOptions
  extends Omit<TakeoverOptions, "reader" | "backupDir" | "master"> {
  configuration: FilesConfiguration;
  state: Entries & Pick<LeaderState, "ended"> & Partial<Pick<LeaderState, "unconfirmed">> & {
    status: Pick<LeaderState["status"], "broken">;
  };
  /** The size of the storage, if it has a limit. */
  maxTotalBytes?: number;
  /** For how long saves may be late before a failover loses more than usual. */
  backlogAfterMs?: number;
  /** For how long a save waits for a moment at which the files that change in place rest. */
  restlessAfterMs?: number;
  /** Whether the service has failed recently, or runs stably. Undefined while this leadership does not know. */
  health?: () => "failed" | "stable" | undefined;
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

type LastSave = Omit<FilesStatus, "saveAgeMs"> & { startedAt: number };

const RESTORE_LIMIT_MS = 120_000;
const FIRST_SAVE_WAIT_MS = 10_000;
/** Less than the default timeouts of a switchover and of a shutdown. */
const LAST_SAVE_LIMIT_MS = 20_000;
/** For each step after a failed last save. */
const MARK_LIMIT_MS = 3000;
/** How long the last save and the mark wait for ZooKeeper in failsafe mode. */
const OUTAGE_LIMIT_MS = 1000;
const MAX_RETRY_PAUSE_MS = 30_000;
/** When a save is so late, the host records that it has unsaved changes. */
const LATE_MS = 3000;
const LATE_CHECK_MS = 1000;

/**
 * The files of the command during one leadership: restored before it starts, saved while it runs, and
 * saved once more on disposal, when it has stopped.
 */
export class LeaderFiles implements AsyncDisposable {
  readonly #options: LeaderFilesOptions;
  readonly #packer: Packer;
  readonly #reader: SteadyReader;
  readonly #omissions: Omissions;
  readonly #stopping = new AbortController();
  readonly #noteError: Promise<Error | undefined>;
  #started: Started | undefined;
  #lastSave: LastSave | undefined;
  #error: string | undefined;
  #backlogTimer: ReturnType<typeof setTimeout> | undefined;
  /** The files of each path at the last complete save of this leadership. */
  #saved = new Map<string, LocalFile[]>();
  #saving: Promise<void> | undefined;
  #recording: Promise<void> | undefined;
  /** Resolves when the writes of abandoned saves have ended. */
  #settled: Promise<void> | undefined;
  #hurry = new AbortController();
  /** When the latest regular save that has ended began. */
  readonly #attemptedAt = new LatestValue(-Infinity);

  constructor(options: LeaderFilesOptions) {
    this.#options = options;
    this.#packer = new Packer(options.maxTotalBytes, options.configuration);
    this.#omissions = new Omissions(options.logger);
    this.#reader = new SteadyReader({
      ...options,
      packer: this.#packer,
      disk: options.disks.data,
      intervalMs: options.configuration.intervalMs,
      readSaved: (save, signal) => readSavedFiles(options.state.reader, save, { signal }),
    });
    // Immediately, because this master may give up before it gets to the files.
    this.#noteError = options.handover.acceptNote().then(() => undefined, asError);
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

  /**
   * Restores the files, unless this host has the newest, and starts saving. After a failure, nothing is saved.
   * `previous` has served the last `round` of this leadership, and was disposed of.
   */
  async restore(
    { master, round = 0, previous, signal }: {
      master: string;
      round?: number;
      previous?: LeaderFiles;
      signal: AbortSignal;
    },
  ): Promise<RecoveryOutcome> {
    const { configuration: { backupDir }, state, maxTotalBytes, logger } = this.#options;
    this.#settled = previous && previous.#settled;
    try {
      const takeover = await abandonAfter(
        async (signal) => {
          const error = await this.#noteError;
          if (error !== undefined) throw error;
          // The check of the latch node does not stop a late manifest of the same leadership, whose parts would look unused here.
          await this.#settled;
          signal.throwIfAborted();
          // Names the backup, which must not replace that of an earlier round.
          const epoch = this.#options.epoch + BigInt(round);
          return await takeOver(
            { ...this.#options, epoch, reader: state.reader, backupDir, master },
            signal,
          );
        },
        { act: "Restoring", timeoutMs: RESTORE_LIMIT_MS, signal },
      );
      const store = new ArchiveStore(state, { manifest: takeover.last, maxTotalBytes });
      const started = this.#started = { ...takeover, store, master, stopRequested: signal };
      const { count = 0, bytes = 0 } = takeover.last ?? {};
      this.#lastSave = { count, bytes, startedAt: monotonicNow() };
      this.#watchBacklog();
      this.#report(takeover.problem);
      const firstSave = this.#saveNewFiles(started);
      this.#saving = Promise.all([firstSave, takeover.backup.finish(logger)])
        .then(() => this.#saveRegularly(started));
      this.#recording = this.#recordLateChanges(started);
      // A slow storage must not keep the command from starting.
      await abandonAfter(() => firstSave, { act: "Saving", timeoutMs: FIRST_SAVE_WAIT_MS, signal })
        .catch(() => {});
      return { kind: "recovered" };
    } catch (error) {
      if (signal.aborted) return { kind: "interrupted" };
      // With newer files elsewhere, this master can lead as soon as the other one or the operator has acted.
      return error instanceof NewerFilesError
        ? { kind: "refused", reason: error.message, isHealthy: true, ...error.defect }
        : { kind: "refused", reason: `cannot restore its files: ${explain(error)}` };
    }
  }

  /** Once the command runs, a database may never rest again, and a save without it would empty the next leader. */
  async #saveNewFiles(started: Started): Promise<void> {
    if (!started.hasNewFiles) return;
    // The first regular save tries again, and reports a failure.
    await this.#save(started, this.#stopping.signal).catch(() => {});
  }

  /** Brings the next save forward, unless saves fail anyway. Returns why changes remain unsaved. */
  async saveNow(signal: AbortSignal): Promise<string | undefined> {
    if (this.#started === undefined) return "the files are being restored";
    const problem = this.#error ?? await this.#hurrySave(signal);
    return problem && await this.#hasChanges(this.#started, signal) ? problem : undefined;
  }

  async #hurrySave(signal: AbortSignal): Promise<string | undefined> {
    const now = monotonicNow();
    this.#hurry.abort();
    using ended = new AnySignal([signal, this.#stopping.signal]);
    const limit = { act: "Saving", timeoutMs: LAST_SAVE_LIMIT_MS, signal: ended.signal };
    try {
      await abandonAfter((signal) => this.#attemptedAt.until((at) => at >= now, { signal }), limit);
    } catch (error) {
      if (ended.signal.aborted) return "the save was interrupted";
      this.#report(explain(error));
    }
    return this.#error;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort();
    clearTimeout(this.#backlogTimer);
    if (this.#started === undefined) return;
    await this.#recording;
    await this.#saveLast(this.#started);
    this.#settled = this.#started.store.close();
    await writeRecords(this.#options.paths);
  }

  async #saveLast(started: Started): Promise<void> {
    const { paths, logger } = this.#options;
    try {
      await this.#withZooKeeper(async (signal) => {
        await this.#saving;
        await this.#save(started, signal);
      }, { act: "Saving", timeoutMs: LAST_SAVE_LIMIT_MS });
      logger.info("files saved", { ...this.status });
    } catch (error) {
      const changes = await this.#findChanges(started);
      if (changes === "none") {
        for (const path of paths) path.setBacklog(undefined);
        return logger.info("files unchanged since the last save");
      }
      if (changes === "lost-path" && await this.#hasChanges(started)) {
        for (const path of paths) path.setExposed(true);
      }
      const isMarked = changes === "unsaved" && await this.#protect(started, explain(error));
      logger.error(
        isMarked
          ? UNSAVED_MESSAGES.marked
          : "cannot save the files: another leader gets those of the last save",
        { saveAgeMs: this.status?.saveAgeMs, error: asError(error) },
      );
    }
  }

  /** Whether the paths that are not lost have changed since the last save; true in doubt. Can run beside a save. */
  #hasChanges({ store }: Started, signal?: AbortSignal): Promise<boolean> {
    return abandonAfter(async (signal) => {
      for (const path of this.#options.paths) {
        const isSaved = store.manifest?.paths.has(path.name) ?? false;
        const files = await path.scanForSave({ isSaved, signal }).catch((error) => {
          if (!(error instanceof LostPathError)) throw error;
        });
        if (files?.length && !areAlike(files, this.#saved.get(path.name) ?? [])) {
          return true;
        }
      }
      return false;
    }, { act: "Listing the files", timeoutMs: MARK_LIMIT_MS, signal }).catch(() => true);
  }

  /** A crash leaves no time to record unsaved changes. This runs beside the saves, because they may hang. */
  async #recordLateChanges(started: Started): Promise<void> {
    const { configuration: { intervalMs }, paths } = this.#options;
    const { signal } = this.#stopping;
    const leftMs = (): number => intervalMs + LATE_MS - this.status!.saveAgeMs;
    const isLate = (): boolean => leftMs() <= 0 && !signal.aborted;
    while (!signal.aborted) {
      await sleep(Math.max(leftMs(), LATE_CHECK_MS), signal);
      if (!isLate() || paths.every((path) => path.hasUnsavedChanges)) continue;
      if (!await this.#hasChanges(started, signal) || !isLate()) continue;
      for (const path of paths) path.setExposed(true);
    }
  }

  /** Compares the files with the last save, without ZooKeeper. In doubt, they have changed. */
  #findChanges(started: Started): Promise<"none" | "unsaved" | "lost-path"> {
    const { manifest } = started.store;
    return abandonAfter(async (signal) => {
      for (const path of this.#options.paths) {
        await path.rememberUnsaved(manifest, { signal });
      }
      const { packed } = await this.#read(started, signal);
      return hasSameFiles(packed.manifest, manifest) ? "none" : "unsaved";
    }, { act: "Reading the files", timeoutMs: MARK_LIMIT_MS })
      .catch((error) => error instanceof LostPathError ? "lost-path" : "unsaved");
  }

  /**
   * After a planned stop, leadership stays with the data. A failure of the host or the command must move it.
   * Returns whether the other masters wait for this host.
   */
  async #protect(
    { master, base, writer, stopRequested }: Started,
    problem: string,
  ): Promise<boolean> {
    const { paths, handover, state } = this.#options;
    const { aborted, reason } = stopRequested;
    // The storage may be behind the dead link, and then this host could not lead again either.
    const hasLostLink = reason instanceof SwitchoverRequestedError &&
      reason.request.cause === "address";
    const isPlanned = aborted && reason !== state.ended.reason &&
      !(reason instanceof GiveUpError) && !hasLostLink;
    // A failover in failsafe mode loses the changes of the whole outage, and may follow the stop of a standby.
    const isReported = isPlanned || hasLostLink || state.unconfirmed?.aborted;
    for (const path of paths) path.setExposed(true);
    if (isReported) { for (const path of paths) path.setBacklog("unsaved"); }
    if (!isPlanned) return false;
    const unsaved = { master, problem, base, writer, epoch: paths[0]?.record.epoch };
    const limit = { act: "Marking the files as unsaved", timeoutMs: MARK_LIMIT_MS };
    try {
      const isMarked = await this.#withZooKeeper((signal) => this.#mark(unsaved, signal), limit);
      // Either way, only an operator's decision replaces these files.
      for (const path of paths) path.setBacklog(undefined);
      return isMarked;
    } catch {
      // The backlog stays, because a note is lost with the hosts that have it.
      const isNoted = await abandonAfter(
        (signal) => handover.noteUnsaved(unsaved, { signal }),
        limit,
      )
        .catch(() => false);
      for (const path of paths) path.setExposed(!isNoted);
      return isNoted;
    }
  }

  /** Returns false if an operator has accepted the loss with `--force`. */
  async #mark(unsaved: UnsavedFiles, signal: AbortSignal): Promise<boolean> {
    const { handover } = this.#options;
    const isForced = (await handover.switchover({ signal }))?.isForced ||
      await handover.isInMaintenance(unsaved.master, { signal });
    if (!isForced) await handover.markUnsaved(unsaved);
    return !isForced;
  }

  /** Like `abandonAfter()`, but ends with the leadership, and early if only failsafe mode keeps it. */
  async #withZooKeeper<T>(
    step: (signal: AbortSignal) => Promise<T>,
    limit: { act: string; timeoutMs: number },
  ): Promise<T> {
    const { ended, unconfirmed } = this.#options.state;
    const outage = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const onOutage = () => {
      timer = setTimeout(
        () => outage.abort(new Error("ZooKeeper is unavailable")),
        OUTAGE_LIMIT_MS,
      );
    };
    if (unconfirmed?.aborted) onOutage();
    unconfirmed?.addEventListener("abort", onOutage);
    using any = new AnySignal([ended, outage.signal]);
    try {
      return await abandonAfter(step, { ...limit, signal: any.signal });
    } finally {
      unconfirmed?.removeEventListener("abort", onOutage);
      clearTimeout(timer);
    }
  }

  /** A timer, because a save may also hang, for example while this master leads without ZooKeeper. */
  #watchBacklog(): void {
    clearTimeout(this.#backlogTimer);
    if (this.#stopping.signal.aborted) return;
    this.#backlogTimer = setTimeout(() => {
      for (const path of this.#options.paths) path.setBacklog("unsaved");
      if (this.#error === undefined) this.#report("a save does not finish");
    }, this.#backlogAfterMs);
  }

  get #backlogAfterMs(): number {
    return this.#options.backlogAfterMs ?? this.#options.configuration.intervalMs + 60_000;
  }

  async #saveRegularly(started: Started): Promise<void> {
    const { configuration: { intervalMs }, state: { ended } } = this.#options;
    const { signal } = this.#stopping;
    // Failing starts may end before any regular save, and each of them leaves a generation.
    if (started.last?.outage) await this.#thinOut(started, ended);
    // The first save tells former leaders that their files are outdated. The start of the command has priority.
    let pauseMs = Math.min(intervalMs, 1000);
    while (true) {
      using woken = new AnySignal([signal, this.#hurry.signal]);
      await sleep(pauseMs, woken.signal);
      if (signal.aborted) return;
      this.#hurry = new AbortController();
      const startedAt = monotonicNow();
      const error = await this.#save(started, signal).then(() => undefined, asError);
      if (signal.aborted || ended.aborted) return;
      this.#report(error && explain(error));
      this.#attemptedAt.set(startedAt);
      const backoffMs = error instanceof StateError ? Math.min(2 * pauseMs, MAX_RETRY_PAUSE_MS) : 0;
      pauseMs = Math.max(intervalMs - this.#reader.searchMs, backoffMs);
      await this.#thinOut(started, signal);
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

  #isInOutage({ store, stopRequested }: Started): boolean {
    if (stopRequested.reason instanceof GiveUpError) return true;
    const health = this.#options.health?.();
    return health === undefined ? store.manifest?.outage !== undefined : health === "failed";
  }

  async #thinOut(started: Started, signal: AbortSignal): Promise<void> {
    await started.store.thinOut({ damaged: this.#damaged(started), signal }).catch((error) => {
      this.#options.logger.debug("deletion of old files postponed to the next save", { error });
    });
  }

  #damaged({ damaged }: Started): Set<string> {
    return new Set(this.#options.state.status.broken.map(({ name }) => name)).union(damaged);
  }

  async #save(started: Started, signal: AbortSignal): Promise<void> {
    const { store } = started;
    const damaged = this.#damaged(started);
    const isUsed = !damaged.isDisjointFrom(partsOf(store.manifest).add(MANIFEST_ENTRY));
    if (isUsed) this.#packer.stored(undefined);
    const snapshot = await this.#read(started, signal);
    const { packed: { manifest, parts }, found, restless } = snapshot;
    const isInOutage = this.#isInOutage(started);
    const isFirst = store.manifest === undefined;
    await store.commit(manifest, parts, {
      damaged: damaged.intersection(partsOf(manifest).add(MANIFEST_ENTRY)),
      isInOutage,
      signal,
    });
    this.#reader.stored(snapshot);
    parts.forEach(discard);
    started.damaged.clear();
    // The changes of held files remain unsaved, and a crash must not hide that.
    const startedAt = restless ? this.#lastSave!.startedAt : snapshot.scannedAt;
    if (!restless) this.#saved = found;
    for (const path of this.#options.paths) {
      path.rememberSave(store.manifest);
      if (!restless) path.setBacklog(undefined);
      else if (monotonicNow() - startedAt < this.#backlogAfterMs) path.setExposed(true);
      else path.setBacklog("unsaved");
      if (!isInOutage && path.record.restoredIn) path.remember({ restoredIn: undefined });
    }
    this.#watchBacklog();
    if (isFirst && store.manifest !== undefined) {
      const { stateId } = await this.#options.state.reader.identity({ signal }) ?? {};
      for (const path of this.#options.paths) path.remember({ stateId });
    }
    const { count = 0, bytes = 0 } = manifest;
    const all = allOf(found);
    const omitted = this.#omissions.note(all, this.#packer.namesError);
    const share = Math.max(
      bytes / maxFileBytes(this.#options.maxTotalBytes),
      all.length / MAX_FILES,
    );
    const limitPercent = Math.floor(100 * share);
    const problems = { ...omitted && { omitted }, ...restless && { restless } };
    this.#noteSave({ count, bytes, limitPercent, startedAt, ...problems });
  }

  #noteSave(save: LastSave): void {
    const { logger, onChange } = this.#options;
    const { restless } = save;
    const before = this.#lastSave?.restless;
    // Several files may take turns, which is no news.
    this.#lastSave = restless && before ? { ...save, restless: before } : save;
    if ((restless === undefined) === (before === undefined)) return;
    if (restless === undefined) logger.info("all files are saved again");
    else logger.warn("files that change in place keep their last good state", { restless });
    onChange?.();
  }

  #read({ store, writer }: Started, signal: AbortSignal): Promise<Snapshot> {
    const isFinal = this.#stopping.signal.aborted;
    return this.#reader.read({ last: store.manifest, writer, isFinal, signal });
  }
}

function explain(error: unknown): string {
  const { message, code } = asError(error) as Error & { code?: string };
  return code === "EROFS"
    ? `${message}; under systemd, add the directory to ReadWritePaths=`
    : message;
}
