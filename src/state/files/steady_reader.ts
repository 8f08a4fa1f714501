/**
 * Reads the files for the saves of one leadership, again and again until those that change in place are from one
 * moment. An attempt scans all paths, reads such files with `readMoment()`, packs them with the others, and then
 * checks that none of the others has been overwritten since the scan.
 * @module
 */
import { basename, dirname } from "node:path";
import { delay } from "../../base/async/delay.ts";
import { discard } from "../../base/bytes.ts";
import { monotonicNow } from "../../base/clock.ts";
import { hasSameFiles, type Manifest, MAX_BYTES, type SavedFile } from "./archive.ts";
import { isRefused, type Moment, readMoment, select } from "./common_moment.ts";
import { type FileStat, type Reading, stampOf } from "./disk_program.ts";
import { FileHistory, isSameFile } from "./file_history.ts";
import { hasShrunk } from "./generations.ts";
import { HeldFiles } from "./held_files.ts";
import { withJournals } from "./journals.ts";
import {
  allOf,
  attributesOf,
  type FileOptions,
  isOfHost,
  type LocalFile,
  measure,
  readFiles,
} from "./local_files.ts";
import type { LocalPath } from "./local_path.ts";
import type { Packed, Packer } from "./packer.ts";

type Found = Map<string, LocalFile[]>;
/** For each file its new state, if it has changed. */
type Changes = ({ stat?: FileStat } | undefined)[];

interface SteadyReaderOptions extends Omit<FileOptions, "signal"> {
  paths: readonly LocalPath[];
  packer: Packer;
  intervalMs: number;
  restlessAfterMs?: number;
  readSaved: (save: Manifest, signal: AbortSignal) => Promise<Map<string, SavedFile[]>>;
}

interface ReadOptions {
  last: Manifest | undefined;
  writer: string;
  /** The command has stopped, so nothing may be left out. */
  isFinal: boolean;
  signal: AbortSignal;
}

/** `isFirst`: the file had never been read. `isTorn`: it was overwritten during the read. */
type NotedReading = Reading & { isFirst?: boolean; isTorn?: boolean };

/** The files of one save. */
export interface Snapshot {
  packed: Packed;
  found: Found;
  /** No change from before this time is missing, except in held files. */
  scannedAt: number;
  /** The file because of which those in place are held in their last good state. */
  restless?: string;
}

/**
 * `outdated`: a file that does not change in place has changed after the scan. `abandoned`: a directory has, and the
 * files were not checked, so the snapshot must not be saved.
 */
type Attempt =
  | { kind: "steady" | "outdated" | "abandoned"; snapshot: Snapshot }
  | { kind: "restless"; path: string; snapshot?: Snapshot };

const RESTLESS_AFTER_MS = 10_000;
/** For how long one scan serves the search for a moment. */
const RESCAN_MS = 500;
const READ_ATTEMPTS = 3;
const SHRINK_PAUSE_MS = 250;
/** Checking more files costs more than a separate call for their directories. */
const MANY_FILES = 200;

/** Calls must not overlap, unless the earlier one is aborted. */
export class SteadyReader {
  readonly #options: SteadyReaderOptions;
  readonly #history = new FileHistory();
  #held: HeldFiles | undefined;
  #hasSaved = false;

  constructor(options: SteadyReaderOptions) {
    this.#options = options;
  }

  /** While files are held, the search for a moment takes this part of each interval. */
  get searchMs(): number {
    const { intervalMs, restlessAfterMs = RESTLESS_AFTER_MS } = this.#options;
    return this.#held ? Math.min(intervalMs / 2, restlessAfterMs) : 0;
  }

  async read(options: ReadOptions): Promise<Snapshot> {
    const { restlessAfterMs = RESTLESS_AFTER_MS } = this.#options;
    // Timestamps may hide what was written through `mmap`, and no later save would find it.
    if (options.isFinal) this.#options.packer.stored(undefined);
    const limitMs = this.#held && !options.isFinal ? this.searchMs : restlessAfterMs;
    const result = await this.#search(monotonicNow() + limitMs, options);
    if (typeof result !== "string") return result;
    if (!options.isFinal) return { ...await this.#readOthers(options), restless: result };
    throw new Error(`${result} still changes after the command has stopped; stop what writes it`);
  }

  /** Call this when a result of `read()` has become the last save. */
  stored({ packed, restless }: Snapshot): void {
    this.#options.packer.stored(packed);
    this.#hasSaved = true;
    if (restless !== undefined) return;
    this.#held = undefined;
    this.#history.forgetOldOverwrites();
  }

  /**
   * Returns a restless file if no moment comes in time. Also starts again, a few times, if other files are outdated:
   * one file may name another that the scan has missed, or `rm -r` is at work.
   */
  async #search(deadline: number, options: ReadOptions): Promise<Snapshot | string> {
    const { last, isFinal, signal } = options;
    const outdatedUntil = monotonicNow() + this.#options.intervalMs / 2;
    for (let complete = 0, failed = 0;;) {
      const startedAt = monotonicNow();
      const mayAbandon = () =>
        !isFinal && complete + 1 < READ_ATTEMPTS && monotonicNow() <= outdatedUntil;
      const attempt = await this.#attempt(Math.min(deadline, startedAt + RESCAN_MS), {
        ...options,
        mayAbandon,
      });
      if (attempt.kind === "restless") {
        attempt.snapshot?.packed.parts.forEach(discard);
        // The first attempt may only have shown which files change in place.
        if (++failed > 1 && monotonicNow() >= deadline) return attempt.path;
        continue;
      }
      const { kind, snapshot, snapshot: { packed } } = attempt;
      if (isFinal || packed.parts.size === 0) return snapshot;
      if (++complete === 1 && hasShrunk(last, packed.manifest)) {
        await delay(SHRINK_PAUSE_MS, { signal });
      } else if (kind === "steady" || complete === READ_ATTEMPTS) return snapshot;
      else if (kind === "outdated" && monotonicNow() > outdatedUntil) {
        if (complete > 1 || !this.#mayMissJournal) return snapshot;
      }
      packed.parts.forEach(discard);
    }
  }

  get #mayMissJournal(): boolean {
    return !this.#hasSaved || this.#history.inPlace.size > 0;
  }

  async #attempt(
    deadline: number,
    { mayAbandon, ...options }: ReadOptions & { mayAbandon: () => boolean },
  ): Promise<Attempt> {
    const scannedAt = monotonicNow();
    const scanned = await this.#scan(options);
    const moment = await this.#awaitMoment(scanned, deadline, options);
    if ("restless" in moment) return { kind: "restless", path: moment.restless };
    const { readings, listed } = moment;
    const inPlace = this.#history.inPlace;
    const found = withReadings(scanned, readings);
    const { packed, unproven, torn } = await this.#pack(found, { ...options, readings });
    const snapshot = { packed, found, scannedAt };
    if (torn !== undefined) return { kind: "restless", path: torn, snapshot };
    if (options.last && hasSameFiles(packed.manifest, options.last)) {
      return { kind: "steady", snapshot };
    }
    const rest = allOf(found).filter(({ path }) => !readings.has(path) && !listed.has(path));
    const isAbandonable = inPlace.size === 0 && packed.parts.size > 0 && mayAbandon();
    const changes = await this.#findAllChanges(rest, { isAbandonable, signal: options.signal });
    if (changes === undefined) return { kind: "abandoned", snapshot };
    const { changed, grown } = await this.#check(rest, changes, { ...options, unproven });
    const late = inPlace.size > 0 ? [...changed, ...grown] : [];
    const [path = late.find(withJournals(inPlace))?.path] = this.#history.inPlace.difference(
      inPlace,
    );
    if (path !== undefined) return { kind: "restless", path, snapshot };
    const isOutdated = changed.length + late.length > 0;
    return { kind: isOutdated ? "outdated" : "steady", snapshot };
  }

  async #scan({ last, signal }: ReadOptions): Promise<Found> {
    const found: Found = new Map();
    for (const path of this.#options.paths) {
      const isSaved = last?.paths.has(path.name) ?? false;
      found.set(path.name, await path.scanForSave({ isSaved, signal }));
    }
    this.#history.noteScan(allOf(found));
    return found;
  }

  /** Tries until the deadline, or until other files are in place than the scan has shown. */
  async #awaitMoment(found: Found, deadline: number, { signal }: ReadOptions): Promise<Moment> {
    const { disk, owner, paths } = this.#options;
    const history = this.#history;
    const all = allOf(found);
    const { inPlace } = history;
    // The packer refuses too much.
    if (inPlace.size === 0 || measure(all).bytes > MAX_BYTES) {
      return { readings: new Map(), listed: new Set() };
    }
    const selection = select(all, history);
    // A journal may be configured as a path of its own.
    const missing = paths.filter(({ name }) => found.get(name)!.length === 0).map(({ path }) =>
      path
    );
    selection.others.push(...missing);
    const roots = [...found.values()].flatMap((files) => files[0]?.path ?? []);
    while (true) {
      const startedAt = monotonicNow();
      const moment = await readMoment(selection, { disk, owner, history, signal });
      if ("readings" in moment) {
        // Only a scan may decide what it means that a configured path has come or gone.
        const restless = missing.find((path) => moment.readings.get(path)?.stat) ??
          roots.find((path) => moment.readings.has(path) && !moment.readings.get(path)!.stat);
        return restless === undefined ? moment : { restless };
      }
      const now = monotonicNow();
      if (now >= deadline || history.inPlace.symmetricDifference(inPlace).size > 0) return moment;
      // Random, so that it cannot keep step with the program.
      await delay(Math.random() * 2 * (now - startedAt), { signal });
    }
  }

  /** `unproven`: the files that had never been read. `torn`: one that was overwritten during its read, and is missing. */
  async #pack(
    found: Found,
    options: ReadOptions & { readings?: ReadonlyMap<string, Reading>; held?: HeldFiles },
  ): Promise<{ packed: Packed; unproven: Set<string>; torn?: string }> {
    const { last, writer, readings, held, signal } = options;
    const { disk, owner, packer } = this.#options;
    const unproven = new Set<string>();
    let torn: string | undefined;
    const readContents = async (paths: readonly string[]) => {
      const unread = paths.filter((path) => !readings?.has(path));
      const read = (await this.#readEach(unread, signal)).values();
      return paths.map((path) => {
        const { stat, content, isFirst, isTorn }: NotedReading = readings?.get(path) ??
          read.next().value!;
        if (isFirst) unproven.add(path);
        if (isTorn) torn = path;
        return stat && !isTorn ? { stat, content } : undefined;
      });
    };
    const read = (files: readonly LocalFile[]) =>
      readFiles(files, { disk, owner, signal, readContents });
    const packed = await packer.pack(found, {
      last,
      writer,
      disk,
      signal,
      read: held ? (files) => this.#readWithHeld(files, held, read) : read,
      namesOf: held && ((file) => held.namesOf(file)),
      versionOf: ({ path }) =>
        readings?.has(path) ? this.#history.get(path)?.checksum?.crc : undefined,
    });
    return { packed, unproven, torn };
  }

  /** Reads regular files, and adds them to the history. */
  async #readEach(
    paths: readonly string[],
    signal: AbortSignal,
  ): Promise<NotedReading[]> {
    const { disk, owner } = this.#options;
    const limits = { uid: owner?.uid, maxBytes: MAX_BYTES };
    const known = paths.map((path) => this.#history.get(path)?.stat);
    const results = await disk.each(
      "readAgain",
      paths.map((path, index) => [path, limits, known[index] && stampOf(known[index])]),
      { signal },
    );
    return paths.map((path, index) => {
      const answer = results[index];
      const result = answer instanceof Uint8Array
        ? { stat: known[index]!, content: answer }
        : answer;
      if (result === undefined || isRefused(result.stat, limits)) return { path, ...result };
      const { stat, content } = result;
      this.#history.noteStat(path, stat);
      const isFirst = this.#history.get(path)!.checksum === undefined;
      this.#history.noteRead(path, result);
      return { path, stat, content, isFirst, isTorn: content === undefined };
    });
  }

  /** Undefined if a directory has changed and the attempt `isAbandonable`: another one must follow anyway. */
  async #findAllChanges(
    files: readonly LocalFile[],
    { isAbandonable, signal }: { isAbandonable: boolean; signal: AbortSignal },
  ): Promise<Changes | undefined> {
    if (isAbandonable && files.length > MANY_FILES) {
      const directories = files.filter(({ stat }) => stat.isDirectory);
      if ((await this.#findChanges(directories, signal)).some(Boolean)) return undefined;
    }
    const changes = await this.#findChanges(files, signal);
    const hasOtherNames = changes.some((change, index) => change && files[index]!.stat.isDirectory);
    return isAbandonable && files.length <= MANY_FILES && hasOtherNames ? undefined : changes;
  }

  #findChanges(files: readonly LocalFile[], signal: AbortSignal): Promise<Changes> {
    return this.#options.disk.each(
      "findChange",
      files.map(({ path, stat }) => [path, stampOf(stat)]),
      { signal },
    );
  }

  /** Lets the history find the files that were overwritten since the scan. Returns the other differences. */
  async #check(
    files: readonly LocalFile[],
    changes: Changes,
    { unproven, signal }: { unproven: ReadonlySet<string>; signal: AbortSignal },
  ): Promise<{ changed: LocalFile[]; grown: LocalFile[] }> {
    const suspects: string[] = [];
    const result = { changed: [] as LocalFile[], grown: [] as LocalFile[] };
    for (let index = 0; index < files.length; index++) {
      const file = files[index]!;
      const { path, stat } = file;
      const change = changes[index];
      if (change !== undefined) this.#history.noteStat(path, change.stat);
      if (change && (!stat.isFile || !change.stat || !isSameFile(stat, change.stat))) {
        result.changed.push(file);
        continue;
      }
      if (change) result.grown.push(file);
      if (change || unproven.has(path)) suspects.push(path);
    }
    for (const { content } of await this.#readEach(suspects, signal)) if (content) discard(content);
    return result;
  }

  /** Reads all files but those in place and their journals, which keep their last good state. */
  async #readOthers(options: ReadOptions): Promise<Snapshot> {
    for (let attempt = 1;; attempt++) {
      const scannedAt = monotonicNow();
      const scanned = await this.#scan(options);
      const held = this.#held ??= await this.#hold(scanned, options);
      const { inPlace } = this.#history;
      held.add(inPlace);
      const found = held.apply(scanned);
      const { packed } = await this.#pack(found, { ...options, held });
      // The journal of a file that has just been added may be packed already.
      if (this.#history.inPlace.isSubsetOf(inPlace) || attempt === READ_ATTEMPTS) {
        return { packed, found, scannedAt };
      }
      packed.parts.forEach(discard);
    }
  }

  async #hold(found: Found, { last, signal }: ReadOptions): Promise<HeldFiles> {
    const held = new HeldFiles(
      last ? await this.#options.readSaved(last, signal) : new Map(),
      found,
    );
    if (!this.#hasSaved) held.tell(this.#history);
    return held;
  }

  async #readWithHeld(
    files: readonly LocalFile[],
    held: HeldFiles,
    read: (files: readonly LocalFile[]) => Promise<SavedFile[]>,
  ): Promise<SavedFile[]> {
    const current = await read(files.filter((file) => !held.has(file)));
    const byName = new Map(current.map((file) => [file.name, file]));
    return files.flatMap((file) => {
      if (held.has(file)) return held.read(file) ?? [];
      const isInPlace = this.#history.get(file.path)?.overwrittenAt !== undefined;
      if (!isInPlace) return byName.get(file.name) ?? [];
      // The read itself has shown that. It shares an archive with files that have the IDs of this host.
      const { content, modifiedMs } = held.read(file) ?? {};
      return content ? { ...attributesOf(file), content, modifiedMs } : [];
    });
  }
}

/** The files of a scan as they were read later, with those that had appeared, and without those that had vanished. */
function withReadings(found: Found, readings: ReadonlyMap<string, Reading>): Found {
  if (readings.size === 0) return found;
  return new Map([...found].map(([configured, files]) => {
    const byPath = new Map(files.map((file) => [file.path, file]));
    for (const [path, { stat }] of readings) {
      const parent = byPath.get(dirname(path));
      const name = byPath.get(path)?.name ??
        (parent && (parent.name === "" ? basename(path) : `${parent.name}/${basename(path)}`));
      if (name === undefined || isOfHost(name)) continue;
      if (stat?.isFile || stat?.isSymlink) byPath.set(path, { name, path, stat });
      else byPath.delete(path);
    }
    return [configured, [...byPath.values()].sort((one, other) => one.name < other.name ? -1 : 1)];
  }));
}
