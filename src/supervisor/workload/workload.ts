/**
 * Finds and kills the processes of a command. Its guard knows them exactly, as their subreaper. If the guard is dead,
 * they are recognized by their cgroup, by their ancestors, and by two marks that they inherit:
 *
 * - A soft RLIMIT_LOCKS that is unique to the workload. Linux has not enforced this limit since 2.4.25, but keeps it
 *   through fork, exec, setsid and a change of user, and shows it to everyone. PAM can reset it, as in `su`.
 * - MASTERD_WORKLOAD_ID in the environment, which a process title overwrites. Health checks, hooks and the commands of
 *   earlier versions have only this mark.
 * @module
 */
import { delay } from "../../base/async/delay.ts";
import { isPopulated, killCgroup, removeCgroup } from "../../os/cgroup.ts";
import { monotonicNow } from "../../base/clock.ts";
import {
  hasVariable,
  listProcesses,
  type ProcessStatus,
  readLockLimit,
  readProcess,
  trySignal,
} from "../../os/processes.ts";
import type { HookCall } from "../command_options.ts";

/** All processes that one run of a command started, in any process group or session. */
export interface Workload {
  /** The MASTERD_WORKLOAD_ID in the environment of its processes. */
  id: string;
  /** The directory of its cgroup, if it has one. */
  cgroup?: string;
  /** Why only its guard can tell that all its processes are dead. */
  untracked?: string;
  /** Must succeed before leadership is released. */
  afterStop?: HookCall;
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

const FIRST_MARK = 2 ** 52;

/** The RLIMIT_LOCKS of a workload: the random end of its UUID. Other IDs give NaN, which matches no process. */
export function markOf({ id }: Workload): number {
  return FIRST_MARK + parseInt(/-([0-9a-f]{12})$/.exec(id)?.[1] ?? "", 16);
}

export function isMark(limit: number): boolean {
  return limit >= FIRST_MARK && Number.isSafeInteger(limit);
}

/** Searches repeatedly for the processes of a workload. Each other process of the host is examined only once. */
export class ProcessSearch {
  readonly #workload: Workload;
  readonly #children: () => readonly number[];
  #strangers = new Set<number>();
  #members = new Map<number, ProcessStatus>();

  /** `children` returns processes that belong to the workload, whatever their marks. */
  constructor(workload: Workload, children: () => readonly number[] = () => []) {
    this.#workload = workload;
    this.#children = children;
  }

  /** `isComplete` is false if a process has exited during the search: it may have started another one. */
  find(): { alive: ProcessStatus[]; isComplete: boolean } {
    const children = new Set(this.#children());
    const pids = listProcesses();
    const members = new Map<number, ProcessStatus>();
    const others: ProcessStatus[] = [];
    let isComplete = true;
    // The newest first, to catch processes that fork and exit repeatedly.
    for (const pid of pids.toReversed()) {
      if (pid === Deno.pid || this.#strangers.has(pid) && !children.has(pid)) continue;
      const found = readProcess(pid);
      if (found?.isKernelThread) continue;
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
    this.#strangers = new Set(pids.filter((pid) => !members.has(pid)));
    return {
      alive: [...members.values()].filter(({ isAlive }) => isAlive),
      isComplete: isComplete && [...children].every((pid) => members.has(pid)),
    };
  }

  /** Undefined if the process has just exited. */
  #isMember({ pid, startTime }: ProcessStatus): boolean | undefined {
    if (this.#members.get(pid)?.startTime === startTime) return true;
    const limit = readLockLimit(pid);
    if (limit === undefined) return undefined;
    return limit === markOf(this.#workload) ||
      hasVariable(pid, `MASTERD_WORKLOAD_ID=${this.#workload.id}`);
  }
}

const KILL_LIMIT_MS = 2000;
const MAX_PAUSE_MS = 20;
/** On a slow host, the time limit alone could pass before the first signals have had an effect. */
const MIN_ROUNDS = 20;

/** Kills all processes of a workload, retrying for about two seconds. Rejects if it cannot search for them. */
export async function killProcesses(
  workload: Workload,
  { signal, search = new ProcessSearch(workload) }: { signal: AbortSignal; search?: ProcessSearch },
): Promise<KillResult> {
  const cgroup = cgroupOf(workload);
  const killed = new Set<number>();
  const deadline = monotonicNow() + KILL_LIMIT_MS;
  if (cgroup !== undefined) killCgroup(cgroup);
  for (let round = 0;; round++) {
    let found = search.find();
    if (found.alive.length === 0 && !found.isComplete) found = search.find();
    for (const { pid } of found.alive) {
      trySignal(pid, "SIGKILL");
      killed.add(pid);
    }
    const hasHidden = !found.isComplete || cgroup !== undefined && isPopulated(cgroup);
    const left = found.alive.length || Number(hasHidden);
    const isLate = round >= MIN_ROUNDS && monotonicNow() > deadline;
    if (left === 0 || isLate) return { killed: killed.size, left };
    await delay(Math.min(Math.floor(round / 8), MAX_PAUSE_MS), { signal });
  }
}

/** Kills the workload of another process, and removes its cgroup. */
export async function killWorkload(
  workload: Workload,
  { signal = new AbortController().signal }: { signal?: AbortSignal } = {},
): Promise<KillResult> {
  if (!isWorkloadId(workload.id)) {
    throw new TypeError(`Not the id of a workload: ${JSON.stringify(workload.id)}`);
  }
  signal.throwIfAborted();
  const result = await killProcesses(workload, { signal });
  const cgroup = cgroupOf(workload);
  if (cgroup !== undefined) removeCgroup(cgroup);
  return result;
}

/** Every process in the cgroup is killed, so a recorded path counts only with the name that the guard gives it. */
function cgroupOf({ id, cgroup }: Workload): string | undefined {
  return cgroup?.startsWith("/") && cgroup.endsWith(`/masterd-${id}`) ? cgroup : undefined;
}
