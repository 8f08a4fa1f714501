import { discard } from "../../base/bytes.ts";
import type { Logger } from "../../base/log/logger.ts";
import { isPlanned } from "../../election/switchover/protocol.ts";
import type { StateReader } from "../state_reader.ts";
import { idOf, type Manifest, partsOf, type SavedFile, sizeOf } from "./archive.ts";
import { ignoreDamage, readManifest, readSavedFiles } from "./archive_reader.ts";
import type { Disks } from "./disk.ts";
import type { Handover, UnsavedFiles } from "./handover.ts";
import { type FileOptions, type LocalFile, measure } from "./local_files.ts";
import {
  isLatest,
  type LocalPath,
  readRecords,
  wouldLoseContent,
  writeRecords,
} from "./local_path.ts";
import { originOf } from "./packer.ts";
import type { Lineage } from "./path_record.ts";
import { Backup, type BackupKind, restorePath } from "./restore.ts";

export interface TakeoverOptions extends Pick<FileOptions, "owner"> {
  paths: readonly LocalPath[];
  disks: Disks;
  reader: StateReader;
  handover: Handover;
  backupDir: string;
  /** `host:port` of this master. */
  master: string;
  epoch: bigint;
  logger: Logger;
}

/** The files with which a leadership starts. */
export interface Takeover extends Lineage {
  writer: string;
  last: Manifest | undefined;
  /** Parts that the next save must write again. */
  damaged: Set<string>;
  /** Why this host could not save at the end of its previous leadership. */
  problem?: string;
  backup: Backup;
}

/** Leading would replace files that were never saved, and no operator has agreed to that. */
export class NewerFilesError extends Error {
  override readonly name = "NewerFilesError";

  /** `awaits` is the master that has the files, unless it is this one. */
  constructor(message: string, readonly awaits?: string) {
    super(message);
  }
}

type Local = ReadonlyMap<LocalPath, readonly LocalFile[]>;
type Saved = ReadonlyMap<string, readonly SavedFile[]>;

/**
 * Gives a new leader the newest files: its own if nobody else has led since, and otherwise the last save. That is
 * decided for all paths together, because they may refer to each other.
 * @throws {NewerFilesError}
 */
export async function takeOver(options: TakeoverOptions, signal: AbortSignal): Promise<Takeover> {
  const { paths, disks, reader, handover, backupDir, epoch, logger } = options;
  const [last, mark, identity] = await Promise.all([
    readManifest(reader, { signal }),
    handover.unsaved({ signal }),
    reader.identity({ signal }),
    readRecords(paths, signal),
  ]);
  for (const path of paths) path.noticeRollback(last, identity?.stateId);
  const isBinding = mark !== undefined && isLatest(mark, last) &&
    !await handover.isInMaintenance(mark.master, { signal });
  const unsaved = isBinding ? mark : undefined;
  let own = ownWriter(paths, { last, unsaved, stateId: identity?.stateId });
  const local = new Map<LocalPath, LocalFile[]>();
  for (const path of paths) local.set(path, await path.scan({ signal }));
  const host = options.master.replace(/:\d+$/, "").toLowerCase();
  const hasMoved = paths.some(({ record }) => (record.host ?? host) !== host);
  if (own !== undefined && hasMoved && !hasFinalFiles(local, { last, unsaved })) {
    if (unsaved !== undefined) throw newerFilesError(unsaved);
    logger.warn("not keeping the files: they were recorded at another address, and may be a copy");
    for (const path of paths) path.remember({ writer: undefined });
    own = undefined;
  }

  const hasOwn = own !== undefined && measure([...local.values()].flat()).count > 0 &&
    [...local].every(([{ name }, files]) => !last?.paths.has(name) || files.length > 0);
  const saved = await readSavedFiles(reader, last ?? { paths: new Map() }, { signal })
    .catch((error) => hasOwn ? ignoreDamage(error) : Promise.reject(error));
  const keeps = saved === undefined || hasOwn && unsaved !== undefined ||
    own !== undefined && !await isBehind(local, saved, signal);
  // Without the mark, only this host knows of these changes until they are saved.
  if (unsaved !== undefined) paths.forEach((path) => path.setBacklog("unsaved"));
  if (mark !== undefined) {
    await writeRecords(paths, signal);
    await handover.clear();
  }
  const backup = keeps
    ? new Backup(backupDir, { disk: disks.backup, epoch })
    : await restore(local, saved, { ...options, last, signal });

  // An original must not take the saves of its copy for its own either.
  const writer = own === undefined || hasMoved ? crypto.randomUUID() : own;
  const lineage = { base: last && idOf(last), writer };
  for (const [path, files] of local) {
    const origin = originOf(path.name, { last, ...lineage });
    const restored = keeps ? undefined : saved.get(path.name);
    const unsavedEpoch = keeps && path.hasUnsavedChanges ? String(epoch) : undefined;
    if (!keeps) path.rememberSave(last);
    await path.begin(
      { ...lineage, origin, host, epoch: String(epoch), unsavedEpoch, stateId: identity?.stateId },
      { ...restored ? sizeOf(restored) : measure(files), signal },
    );
  }
  await writeRecords(paths, signal);
  const size = saved && sizeOf([...saved.values()].flat());
  for (const { content } of [...saved?.values() ?? []].flat()) if (content) discard(content);
  if (keeps) logger.info("files kept: no other master has led since");
  else logger.info("files restored", size);
  for (const path of last?.paths.keys() ?? []) {
    if (paths.some(({ name }) => name === path)) continue;
    logger.warn("discarding saved files whose path is no longer configured", { path });
  }
  const damaged = partsOf(saved ? undefined : last);
  return {
    ...lineage,
    last: last && { ...last, ...size },
    damaged,
    problem: unsaved?.problem,
    backup,
  };
}

/** The writer of this host, if it has led last. */
function ownWriter(
  paths: readonly LocalPath[],
  { last, unsaved, stateId }: { last?: Manifest; unsaved?: UnsavedFiles; stateId?: string },
): string | undefined {
  if (unsaved !== undefined) {
    if (paths.some(({ record }) => record.writer === unsaved.writer)) return unsaved.writer;
    throw newerFilesError(unsaved);
  }
  const records = paths.filter(({ name }) => last?.paths.has(name)).map(({ record }) => record);
  const isOwn = records.every((record) =>
    isLatest(record, last) && (record.stateId ?? stateId) === stateId
  );
  return isOwn ? records[0]?.writer : undefined;
}

/**
 * Whether the last leader has stopped with exactly these files. Only then does it not matter whether a host at
 * another address was renamed, or is a copy whose original has continued.
 */
function hasFinalFiles(
  local: Local,
  { last, unsaved }: { last?: Manifest; unsaved?: UnsavedFiles },
): boolean {
  return [...local].every(([path, files]) =>
    path.isAsAtStop(files) &&
    (unsaved
      ? path.record.epoch === unsaved.epoch
      : path.record.saveAtStop === (last && idOf(last)))
  );
}

function newerFilesError({ master }: UnsavedFiles): NewerFilesError {
  return new NewerFilesError(
    `${master} has newer files, which it could not save; start that master, or discard ` +
      "them with `masterd state restore last`",
    master,
  );
}

async function isBehind(local: Local, saved: Saved, signal: AbortSignal): Promise<boolean> {
  for (const [path, files] of local) {
    const wanted = saved.get(path.name);
    if (wanted && await path.isBehind(files, wanted, { signal })) return true;
  }
  return false;
}

async function restore(
  local: Local,
  saved: Saved,
  options: TakeoverOptions & { last: Manifest | undefined; signal: AbortSignal },
): Promise<Backup> {
  const { last, paths, disks, owner, handover, backupDir, epoch, logger, signal } = options;
  const fileOptions = { disk: disks.data, owner, signal };
  const restored = [...local].filter(([{ name }]) => saved.has(name));
  const hasUnsaved = restored.some(([path]) => path.hasUnsavedChanges);
  const isOfOutage = restored.every(([{ record }]) => record.restoredIn === "outage");
  let kind: BackupKind | undefined = hasUnsaved ? "unsaved" : isOfOutage ? "outage" : undefined;
  for (const [path, files] of restored) {
    if (
      !path.isUnrelatedTo(last) ||
      !await wouldLoseContent(files, saved.get(path.name)!, fileOptions)
    ) continue;
    const switchover = await handover.switchover(options);
    if (switchover && isPlanned(switchover)) throw new NewerFilesError(originalsText(path));
    logger.warn("replacing files that were never saved", { path: path.path, backupDir });
    kind = "originals";
  }
  const isInOutage = last?.outage !== undefined;
  const backup = new Backup(backupDir, { disk: disks.backup, epoch, kind, isInOutage });
  // The result of an interrupted restore must not be kept.
  for (const [path] of restored) path.remember({ writer: undefined });
  await writeRecords(paths, signal);
  try {
    for (const [{ name, path }] of restored) {
      await restorePath(path, saved.get(name)!, { ...fileOptions, backup });
    }
  } finally {
    const leftBehindIn = hasUnsaved && backup.directory;
    for (const [path] of restored) {
      path.remember({
        restoredIn: isInOutage ? "outage" : undefined,
        ...leftBehindIn && { leftBehindIn },
      });
    }
  }
  return backup;
}

export function originalsText({ path }: LocalPath): string {
  return `${path} has files that were never saved, and a restore would replace them`;
}
