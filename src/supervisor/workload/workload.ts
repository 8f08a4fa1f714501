/**
 * Finds and kills the processes of a command. Its guard knows them exactly, as their subreaper. If the guard is dead,
 * they are recognized by their cgroup, by their ancestors, and by two marks that they inherit:
 *
 * - A soft RLIMIT_LOCKS that is unique to the workload. Linux has not enforced this limit since 2.4.25, but keeps it
 *   through fork, exec, setsid and a change of user, and shows it to everyone. PAM can reset it, as in `su`.
 * - MASTERD_WORKLOAD_ID in the environment, which a process title overwrites. The commands and hooks of earlier
 *   versions have only this mark. Reading it can block, so it is used last, and never by a guard for its command.
 * @module
 */
import { delay } from "../../base/async/delay.ts";
import { isPopulated, killCgroup, removeCgroup } from "../../os/cgroup.ts";
import { monotonicNow } from "../../base/clock.ts";
import { withVariable } from "../../os/process_environments.ts";
import {
  listProcesses,
  type ProcessStatus,
  readLockLimit,
  readProcess,
  trySignal,
} from "../../os/processes.ts";
import type { CleanupCall } from "../command_options.ts";

/** All processes that one run of a command started, in any process group or session. */
export interface Workload {
  /** The MASTERD_WORKLOAD_ID in the environment of its processes. */
  id: string;
  /** The directory of its cgroup, if it has one. */
  cgroup?: string;
  /** Why only its guard can tell that all its processes are dead. */
  untracked?: string;
  /** Must succeed before leadership is released. */
  afterStop?: CleanupCall;
}

export interface KillResult {
  killed: number;
  /** Processes that are still alive. */
  left: number;
}

/** Why leadership must not be released early, although the command has ended. */
export interface Remains {
  kind: "processes-left" | "hook-failed" | "untracked";
  reason: string;
  /** The hook has failed with an exit code. After a timeout, the work that it has requested may continue. */
  hasHookExited?: boolean;
  /** The kernel or systemd is known to hold something that waiting may release. */
  isUnderWay?: boolean;
  /** A process of the hook survives SIGKILL. The hook of another workload would not notice it. */
  hasSurvivor?: boolean;
}

/** `left` is undefined if the search failed. */
export function processesLeft(left: number | undefined): Remains | undefined {
  if (left === 0) return undefined;
  const reason = left === undefined
    ? "the search for processes of the command failed"
    : `${left} processes of the command survive SIGKILL`;
  return { kind: "processes-left", reason };
}

/** Whether this is a valid workload ID. It is used in a directory name. */
export function isWorkloadId(value: unknown): value is string {
  return typeof value === "string" && /^[A-Za-z0-9_][A-Za-z0-9_-]*$/.test(value);
}

/** The processes of the after-stop hook of a workload, whoever has started it. */
export function afterStopOf({ id }: Workload): Workload {
  return { id: `${id}-after-stop` };
}

const FIRST_MARK = 2 ** 52;

/** The RLIMIT_LOCKS of a workload: the random end of its UUID. Other IDs give NaN, which matches no process. */
export function markOf({ id }: Workload): number {
  const [, digits = "", hook] = /-([0-9a-f]{12})(-after-stop)?$/.exec(id) ?? [];
  return FIRST_MARK + parseInt(digits, 16) + (hook ? 2 ** 48 : 0);
}

export function isMark(limit: number): boolean {
  return limit >= FIRST_MARK && Number.isSafeInteger(limit);
}

/** Heartbeats and deadlines get their turn after this time of searching. */
const SEARCH_SLICE_MS = 50;

interface Found {
  alive: ProcessStatus[];
  /** False if a process has exited during the search: it may have started another one. */
  isComplete: boolean;
}

export type Suspicion = (process: ProcessStatus) => boolean;

/** Only PAM both moves a process out of its cgroup and resets its limits. */
function usesPam({ name }: ProcessStatus): boolean {
  return /^(su|sudo|doas|runuser)$/.test(name);
}

/** The processes that may have escaped the other marks of this workload. */
export function suspicionOf({ cgroup }: Workload): Suspicion {
  return cgroup === undefined ? () => true : usesPam;
}

/** What a caller knows of a workload, besides its marks. */
interface Known {
  /** The children of its subreaper. All other processes descend from them. */
  children?: () => readonly number[];
  /** A process group that belongs to it. */
  group?: number;
  /** Whether to read the environment of a process without other marks, which is slow. */
  isSuspect?: Suspicion;
}

/** Searches repeatedly for the processes of a workload. Each other process of the host is examined only once. */
export class ProcessSearch {
  readonly #workload: Workload;
  readonly #known: Known;
  readonly #mark: number;
  #strangers = new Set<number>();
  #members = new Map<number, ProcessStatus>();
  /** The strangers whose environment has not been read. */
  #unread: ProcessStatus[] = [];

  constructor(workload: Workload, known: Known = {}) {
    this.#workload = workload;
    this.#known = known;
    this.#mark = markOf(workload);
  }

  /** Reads nothing that can block. Calls `onKnown` first, for the processes that need no search. */
  async find(onKnown?: (pid: number) => void): Promise<Found> {
    const children = new Set(this.#known.children?.());
    for (const pid of children) onKnown?.(pid);
    const pids = listProcesses();
    const strangers = this.#strangers;
    const members = new Map<number, ProcessStatus>();
    const others: ProcessStatus[] = [];
    let isComplete = true;
    let yieldAt = monotonicNow() + SEARCH_SLICE_MS;
    // The newest first, to catch processes that fork and exit repeatedly.
    for (const pid of pids.toReversed()) {
      if (pid === Deno.pid || strangers.has(pid) && !children.has(pid)) continue;
      if (monotonicNow() >= yieldAt) {
        await new Promise((resolve) => setTimeout(resolve));
        yieldAt = monotonicNow() + SEARCH_SLICE_MS;
      }
      const found = readProcess(pid);
      const isMember = found && (children.has(pid) || this.#isMember(found));
      if (found === undefined || isMember === undefined) isComplete = false;
      else if (isMember) members.set(pid, found);
      else others.push(found);
    }
    const byParent = Map.groupBy(others, ({ parent }) => parent);
    // This loop also visits the entries that it adds.
    for (const { pid, isAlive } of members.values()) {
      for (const child of byParent.get(pid) ?? []) members.set(child.pid, child);
      if (!isAlive && this.#members.get(pid)?.isAlive !== false) isComplete = false;
    }
    this.#members = members;
    const { isSuspect = suspicionOf(this.#workload) } = this.#known;
    for (const other of others) {
      if (other.hasMemory && !members.has(other.pid) && isSuspect(other)) this.#unread.push(other);
    }
    this.#strangers = new Set(pids.filter((pid) => !members.has(pid)));
    return {
      alive: [...members.values()].filter(({ isAlive }) => isAlive),
      isComplete: isComplete && [...children].every((pid) => members.has(pid)),
    };
  }

  /** Returns whether the environments show further processes, which `find()` then includes. */
  async readEnvironments(): Promise<boolean> {
    const unread = new Map(this.#unread.splice(0).map((process) => [process.pid, process]));
    if (unread.size === 0) return false;
    const pids = await withVariable([...unread.keys()], `MASTERD_WORKLOAD_ID=${this.#workload.id}`);
    for (const pid of pids) this.#members.set(pid, unread.get(pid)!);
    // Their descendants were taken for strangers.
    if (pids.length > 0) this.#strangers = new Set();
    return pids.length > 0;
  }

  /** Undefined if the process has just exited. */
  #isMember({ pid, group, session }: ProcessStatus): boolean | undefined {
    if (group === this.#known.group) return true;
    // A subreaper loses no orphans, and its searches are so far apart that a PID could be reused.
    if (!this.#known.children && this.#members.get(pid)?.session === session) return true;
    const limit = readLockLimit(pid);
    return limit === undefined ? undefined : limit === this.#mark;
  }
}

const KILL_LIMIT_MS = 2000;
const MAX_PAUSE_MS = 20;
/** On a slow host, the time limit alone could pass before the first signals have had an effect. */
const MIN_ROUNDS = 20;

interface KillOptions extends Omit<Known, "children"> {
  signal: AbortSignal;
  search?: ProcessSearch;
}

/**
 * Kills all processes of a workload, retrying for about two seconds. Rejects if it cannot search for them; its cgroup
 * and the known processes are killed even then.
 */
export async function killProcesses(
  workload: Workload,
  options: KillOptions,
): Promise<KillResult> {
  const { signal, group, search = new ProcessSearch(workload, options) } = options;
  const cgroup = cgroupOf(workload);
  const killed = new Set<number>();
  const deadline = monotonicNow() + KILL_LIMIT_MS;
  const kill = (pid: number): void => trySignal(pid, "SIGKILL");
  if (cgroup !== undefined) killCgroup(cgroup);
  if (group !== undefined) await killGroup(group, search);
  for (let round = 0;; round++) {
    let found = await search.find(kill);
    if (found.alive.length === 0 && !found.isComplete) found = await search.find(kill);
    for (const { pid } of found.alive) {
      kill(pid);
      killed.add(pid);
    }
    const hasHidden = await search.readEnvironments() || !found.isComplete ||
      cgroup !== undefined && isPopulated(cgroup);
    const left = found.alive.length || Number(hasHidden);
    const isLate = round >= MIN_ROUNDS && monotonicNow() > deadline;
    if (left === 0 || isLate) return { killed: killed.size, left };
    await delay(Math.min(Math.floor(round / 8), MAX_PAUSE_MS), { signal });
  }
}

/** The group is stopped for the search, because a child of `su -` has no mark, and is known only by its parent. */
async function killGroup(group: number, search: ProcessSearch): Promise<void> {
  trySignal(-group, "SIGSTOP");
  await search.find().finally(() => trySignal(-group, "SIGKILL"));
}

/** Kills the workload of another process, and removes its cgroup. */
export async function killWorkload(
  workload: Workload,
  { signal = new AbortController().signal, group, ...known }: Partial<KillOptions> = {},
): Promise<KillResult> {
  if (!isWorkloadId(workload.id)) {
    throw new TypeError(`Not the id of a workload: ${JSON.stringify(workload.id)}`);
  }
  signal.throwIfAborted();
  // The caller is not the parent of the group's leader, whose PID may have been reused.
  const isOwn = group && [undefined, markOf(workload)].includes(readLockLimit(group));
  const result = await killProcesses(workload, {
    ...known,
    signal,
    group: isOwn ? group : undefined,
  });
  const cgroup = cgroupOf(workload);
  if (cgroup !== undefined) removeCgroup(cgroup);
  return result;
}

/** Every process in the cgroup is killed, so a recorded path counts only with the name that the guard gives it. */
function cgroupOf({ id, cgroup }: Workload): string | undefined {
  return cgroup?.startsWith("/") && cgroup.endsWith(`/masterd-${id}`) ? cgroup : undefined;
}
