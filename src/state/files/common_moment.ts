/**
 * Reads the files that change in place as they all were at one moment, while the program runs.
 *
 * Each of them is read, and compared again after all have been read. If all are equal, they had these contents between
 * the two rounds, unless one has changed and changed back. Timestamps exclude that for `write()`, provided that the
 * clock of the file system has ticked since they were taken. They show neither a write that had begun before nor one
 * through `mmap`, so they cannot replace the comparison. Journals and other busy files are read between the two
 * rounds. So each of those, or its absence, is from a time at which the files in place were as they are saved.
 * @module
 */
import { dirname } from "node:path";
import { monotonicNow } from "../../base/clock.ts";
import { libc } from "../../os/libc.ts";
import { MAX_BYTES } from "./archive.ts";
import type { FileStat, Reading, ReadLimits, Selection } from "./disk_program.ts";
import { type FileHistory, isSameFile, isUnchanged, WATCH_MS } from "./file_history.ts";
import { withJournals } from "./journals.ts";
import type { FileOptions, LocalFile } from "./local_files.ts";
import { FILE_PART_BYTES } from "./options.ts";

/** The readings by path and the directories that were listed, or a file that has changed meanwhile. */
export type Moment = { readings: Map<string, Reading>; listed: Set<string> } | { restless: string };

/** Of the files, and of the directories, that are neither in place nor journals. */
const MAX_BUSY = 64;
/** A file counts as busy, or as being overwritten, for so long after such a change. */
const RECENT_MS = 3000;
const CLOCK_REALTIME_COARSE = 5;

/** Selects the files in place, their journals, and the files and directories that have changed last. */
export function select(files: readonly LocalFile[], history: FileHistory): Selection {
  const { inPlace } = history;
  const isJournal = withJournals(inPlace);
  const parents = new Set([...inPlace].map(dirname));
  const now = monotonicNow();
  const ageMs = ({ path }: LocalFile): number => now - history.get(path)!.changedAt;
  // The first is rounded to seconds, and a rename keeps the second.
  const changedMs = ({ stat }: LocalFile) => Math.max(stat.changedMs ?? 0, stat.modifiedMs ?? 0);
  const young = files.filter((file) => !inPlace.has(file.path) && ageMs(file) < WATCH_MS)
    .sort((one, other) => changedMs(other) - changedMs(one));
  const youngFiles = young.filter(({ stat }) => stat.isFile);
  const busy = youngFiles.filter((file) =>
    file.stat.size <= FILE_PART_BYTES || ageMs(file) < RECENT_MS
  );
  const directories = new Set([
    ...files.filter(({ path, stat }) => stat.isDirectory && parents.has(path)),
    ...young.filter(({ stat }) => stat.isDirectory).slice(0, MAX_BUSY),
  ]);
  const others = new Set([...youngFiles.filter(isJournal), ...busy.slice(0, MAX_BUSY)]);
  return {
    inPlace: [...inPlace],
    others: [...others].map(({ path }) => path),
    directories: [...directories].map(({ path, stat }) => ({
      path,
      names: (stat as { names?: string[] }).names ?? [],
    })),
  };
}

/** Makes one attempt, and adds what it sees to the history. */
export async function readMoment(
  selection: Selection,
  options: FileOptions & { history: FileHistory },
): Promise<Moment> {
  const { disk, history, owner } = options;
  const { inPlace } = selection;
  // A log that was truncated once must not have to pause. The checksums prove that it only grows.
  const mayGrow = (path: string): boolean =>
    monotonicNow() - (history.get(path)?.provenAt ?? -Infinity) > RECENT_MS;
  const rest = { tickMs: tickMs(), growing: inPlace.filter(mayGrow) };
  const limits = { uid: owner?.uid, maxBytes: MAX_BYTES };
  const together = await disk.call(
    "readTogether",
    [inPlace[0]!, { ...selection, ...rest }, limits],
    options,
  );
  const { before } = together;
  inPlace.forEach((path, index) => history.noteStat(path, before[index]));
  if ("restless" in together) return { restless: together.restless };

  const all = together.readings;
  let torn: string | undefined;
  for (const { path, stat, content } of all) {
    if (!stat?.isFile || isRefused(stat, limits)) history.noteStat(path, stat);
    else {
      history.noteRead(path, { stat, content });
      if (content === undefined) torn ??= path;
    }
  }
  const changed = inPlace.find((path, index) => {
    const [first, last] = [before[index], all[index]!.statAfter];
    if (!first || !last || !isSameFile(first, last)) return true;
    return !(last.size > first.size && mayGrow(path)) && !isUnchanged(first, last);
  });
  const restless = torn ?? changed ?? [...history.inPlace.difference(new Set(inPlace))][0];
  if (restless !== undefined) return { restless };
  const listed = new Set(selection.directories.map(({ path }) => path));
  return { readings: new Map(all.map((one) => [one.path, one])), listed };
}

/** Whether a file was left unread on purpose. The save then fails with the reason. */
export function isRefused({ uid, size }: FileStat, limits: ReadLimits): boolean {
  return uid !== (limits.uid ?? uid) || size > limits.maxBytes;
}

/** After this time, each new write changes the timestamps. They are rounded to milliseconds. */
function tickMs(): number {
  const resolution = new BigInt64Array(2);
  libc().clock_getres(CLOCK_REALTIME_COARSE, resolution);
  return Math.ceil(Number(resolution[1]) / 1e6) + 1;
}
