import { lchown, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { abandonAfter } from "../../base/async/abortable.ts";
import { OperationError } from "../errors.ts";
import type { ProcessId } from "./process_table.ts";
import { type DaemonSettings, instanceName } from "./settings.ts";
import { ignoreMissing, writeDraft } from "../../os/files.ts";

/** A daemon. Its line in the PID file has PID, start time, name, host, and PID and start time of the watch. */
export interface Instance extends ProcessId {
  /** Distinguishes the daemons of one kind on a host. */
  readonly name: string;
  /** The name of the host for which it was started. */
  readonly host: string;
  /** The process that closes the ZooKeeper session when a master dies. */
  readonly watch?: ProcessId;
  readonly pidFile: string;
}

export interface PidFileContent {
  readonly instances: readonly Instance[];
  /** The first fields of invalid lines, made printable. */
  readonly invalid: readonly string[];
}

const LINE = /^([1-9]\d{0,9})\t(\d+)\t([^\t]{1,200})\t([^\t]*)(?:\t([1-9]\d{0,9})\t(\d+))?/;
/** Even a free lock takes a moment. */
const MIN_LOCK_TIMEOUT_MS = 500;

/** Excludes other starts and stops until the result is disposed. Undefined if the directory does not exist. */
export async function lockPidDirectory(
  { pidDir, timeouts: { lockMs } }: DaemonSettings,
): Promise<Disposable | undefined> {
  const directory = await Deno.open(pidDir).catch(ignoreMissing);
  const timeoutMs = Math.max(lockMs, MIN_LOCK_TIMEOUT_MS);
  try {
    await abandonAfter(() => directory?.lock(true), { act: "Locking", timeoutMs });
    return directory;
  } catch (cause) {
    directory?.close();
    const reason = cause instanceof DOMException
      ? `another start or stop has held it for ${lockMs / 1000} seconds`
      : (cause as Error).message;
    throw new OperationError(`Cannot lock ${pidDir}: ${reason}.`, { cause });
  }
}

/** The paths of the regular files in a directory; empty if it does not exist. */
export async function filesIn(directory: string): Promise<string[]> {
  const entries = await readdir(directory, { withFileTypes: true }).catch(ignoreMissing) ?? [];
  return entries.filter((entry) => entry.isFile()).map(({ name }) => join(directory, name));
}

export async function readPidFile(pidFile: string): Promise<PidFileContent> {
  const text = await Deno.readTextFile(pidFile).catch(ignoreMissing) ?? "";
  const instances: Instance[] = [];
  const invalid: string[] = [];
  for (const line of text.split(/\r?\n/).filter((line) => line !== "")) {
    const [isValid, pid, startTime, name, host, watch, watchStartTime] = LINE.exec(line) ?? [];
    if (!isValid) {
      invalid.push(line.split("\t")[0]!.replace(/\D/g, "?"));
      continue;
    }
    instances.push({
      pid: Number(pid),
      startTime: Number(startTime),
      name: instanceName(name!),
      host: host!,
      watch: watch ? { pid: Number(watch), startTime: Number(watchStartTime) } : undefined,
      pidFile,
    });
  }
  return { instances, invalid };
}

/** Changes the lines of a PID file atomically, drops invalid ones, and deletes an empty file. Needs the lock. */
export async function updatePidFile(
  pidFile: string,
  change: (instances: readonly Instance[]) => readonly Instance[],
): Promise<void> {
  const instances = change((await readPidFile(pidFile)).instances);
  if (instances.length === 0) return await rm(pidFile, { force: true });
  using draft = writeDraft(pidFile, instances.map(formatLine).join(""), {});
  // If root stops a daemon of another user, that user must keep access to the file. Only root may do this.
  const old = await Deno.lstat(pidFile).catch(ignoreMissing);
  if (old && old.uid !== Deno.uid()) await lchown(draft.path, old.uid!, old.gid!).catch(() => {});
  await Deno.rename(draft.path, pidFile);
}

function formatLine({ pid, startTime, name, host, watch }: Instance): string {
  const watchFields = watch ? [watch.pid, watch.startTime] : [];
  return `${[pid, startTime, name, host.replace(/\s/g, " "), ...watchFields].join("\t")}\n`;
}
