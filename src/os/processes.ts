import { libc, listKernelDirectory, readKernelFile, readKernelLink } from "./libc.ts";

export interface ProcessStatus {
  readonly pid: number;
  readonly name: string;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
  /** False for a zombie. */
  readonly isAlive: boolean;
  /** The first thread can exit before the others. */
  readonly hasFirstThread: boolean;
  /** False for a thread of the kernel, and for a process that is exiting. */
  readonly hasMemory: boolean;
}

const [PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER] = [1, 36];
const SIGURG = 23n;
const SIGKILL_MASK = 1n << 8n;
const RLIMIT_NOFILE = 7;
const RLIMIT_LOCKS = 10;
const WNOHANG = 1;
const [EPERM, ESRCH] = [1, 3];

/** The processes that this user may see, in ascending order. Throws rather than return an unreliable list. */
export function listProcesses(): number[] {
  if (parseInt(readKernelFile("/proc/self/stat") ?? "") !== Deno.pid) {
    throw new Error("Cannot list processes: /proc is not mounted for this PID namespace");
  }
  return listKernelDirectory("/proc").map(Number).filter(Number.isInteger);
}

/** Whether /proc hides the processes of other users, as with systemd's `ProtectProc=`. */
export function hidesProcesses(): boolean {
  const mounts = (readKernelFile("/proc/self/mounts") ?? "").split("\n");
  return mounts.findLast((line) => line.includes(" /proc proc "))?.includes("hidepid=") ?? false;
}

/** The children of this process, even those that `hidepid` hides. */
export function listChildren(): number[] {
  const lists = listKernelDirectory("/proc/self/task")
    .flatMap((thread) => readKernelFile(`/proc/self/task/${thread}/children`) ?? []);
  if (lists.length > 0) return lists.join("").split(" ").filter(Boolean).map(Number);
  // These files depend on a kernel option.
  return listProcesses().filter((pid) => readProcess(pid)?.parent === Deno.pid);
}

/**
 * Undefined if the process is gone or hidden. Unlike `stat`, `cmdline` and `environ`, the file `status` needs no lock
 * that a process can hold while it waits for a disk.
 */
export function readProcess(pid: number): ProcessStatus | undefined {
  const status = readKernelFile(`/proc/${pid}/status`);
  const [group, session] = [libc().getpgid(pid), libc().getsid(pid)];
  if (!status || session < 0 && libc().errno() === ESRCH) return undefined;
  // Line breaks in the name, which is the first field, are escaped.
  const field = (label: string): string => {
    const start = status.indexOf(label) + label.length;
    return status.slice(start, status.indexOf("\n", start));
  };
  const hasFirstThread = !"ZX".includes(field("\nState:\t")[0]!);
  return {
    pid,
    name: field("Name:\t"),
    parent: Number(field("\nPPid:\t")),
    group,
    session,
    isAlive: hasFirstThread || Number(field("\nThreads:\t")) > 1,
    hasFirstThread,
    hasMemory: status.includes("\nVmSize:"),
  };
}

/** The real, effective, saved and file system user IDs of a process; empty if it is gone or hidden. */
export function readUserIds(pid: number): number[] {
  const ids = /^Uid:\t(.*)/m.exec(readKernelFile(`/proc/${pid}/status`) ?? "")?.[1];
  return ids?.split("\t").map(Number) ?? [];
}

/** Whether a process has got SIGKILL, but waits in the kernel. */
export function isBeingKilled(pid: number): boolean {
  const masks = readKernelFile(`/proc/${pid}/status`)?.matchAll(/^(?:Sig|Shd)Pnd:\t(\w+)/gm) ?? [];
  return [...masks].some(([, mask]) => BigInt(`0x${mask}`) & SIGKILL_MASK);
}

/** In clock ticks since the boot. It tells processes with the same PID apart. */
export function readStartTime(pid: number): number | undefined {
  const stat = readKernelFile(`/proc/${pid}/stat`);
  // The name may contain any character.
  return stat ? Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19]) : undefined;
}

/** Whether a process may have started after a recent one. PIDs grow until they wrap around. */
export function mayBeNewer(pid: number, recent: number): boolean {
  return pid > recent || Number(readKernelFile("/proc/sys/kernel/ns_last_pid") ?? 0) < recent;
}

/** The same text for processes that see the same addresses, processes and cgroups. */
export function ownNamespaces(): string {
  return ["net", "pid", "cgroup"].map((kind) => readKernelLink(`/proc/self/ns/${kind}`)).join(" ")
    .trim();
}

/** The soft RLIMIT_LOCKS of a process of any user; undefined if the process is gone. */
export function readLockLimit(pid: number): number | undefined {
  const limits = new BigUint64Array(2);
  if (libc().prlimit(pid, RLIMIT_LOCKS, null, limits) === 0) return fromLimit(limits[0]!);
  const text = /^Max file locks +(\w+)/m.exec(readKernelFile(`/proc/${pid}/limits`) ?? "")?.[1];
  if (text === undefined) return undefined;
  return text === "unlimited" ? Infinity : Number(text);
}

/** Sets the soft RLIMIT_LOCKS; false if the process belongs to another user or its hard limit is lower. */
export function setLockLimit(pid: number, limit: number): boolean {
  const limits = new BigUint64Array(2);
  if (libc().prlimit(pid, RLIMIT_LOCKS, null, limits) !== 0) return false;
  limits[0] = limit === Infinity ? -1n : BigInt(limit);
  return libc().prlimit(pid, RLIMIT_LOCKS, limits, null) === 0;
}

/** The maximum number of file descriptors of this process. */
export function openFilesLimit(): number {
  const limits = new BigUint64Array(2);
  return libc().prlimit(0, RLIMIT_NOFILE, null, limits) === 0 ? fromLimit(limits[0]!) : Infinity;
}

/** The file descriptors of this process, including connections; undefined if none is free for counting. */
export function countOpenFiles(): number | undefined {
  try {
    const { length } = listKernelDirectory("/proc/self/fd", "links");
    // One is that of the directory.
    return length > 0 ? length - 1 : undefined;
  } catch {
    return undefined;
  }
}

function fromLimit(limit: bigint): number {
  return BigInt.asIntN(64, limit) === -1n ? Infinity : Number(limit);
}

/** From now on, descendants whose parent exits become children of this process instead of init. */
export function becomeSubreaper(): void {
  if (libc().prctl(PR_SET_CHILD_SUBREAPER, 1n) === 0) return;
  throw new Error(`Cannot become a child subreaper (os error ${libc().errno()})`);
}

/**
 * Calls the listener when the first thread of the parent has exited. The pipes of a killed process close only after
 * the kernel has freed its memory, which takes about 8 ms for a daemon. The call can be missing, so it only saves time.
 */
export function onParentExiting(listener: () => void): Disposable {
  const parent = Deno.ppid;
  const check = (): void => {
    try {
      if (readProcess(parent)?.hasFirstThread !== false && Deno.ppid === parent) return;
    } catch {
      // The caller also learns of the exit in another way.
      return;
    }
    listener();
  };
  // This signal does nothing once the listener is removed.
  Deno.addSignalListener("SIGURG", check);
  libc().prctl(PR_SET_PDEATHSIG, SIGURG);
  return { [Symbol.dispose]: () => Deno.removeSignalListener("SIGURG", check) };
}

/** Removes a child if it has exited. Never use it for a child that Deno has started, which would lose its exit code. */
export function reap(pid: number): boolean {
  return libc().waitpid(pid, null, WNOHANG) === pid;
}

/** Whether the process exists, but this user may not signal it. */
export function isForbidden(pid: number): boolean {
  return libc().kill(pid, 0) !== 0 && libc().errno() === EPERM;
}

/** Signals a process, or a process group by its negative ID, unless it is gone or forbidden. */
export function trySignal(pid: number, signal: Deno.Signal): void {
  try {
    Deno.kill(pid, signal);
  } catch (error) {
    const { NotFound, PermissionDenied } = Deno.errors;
    if (!(error instanceof NotFound || error instanceof PermissionDenied)) throw error;
  }
}

/** Signals a child. Returns false if it has exited. */
export function signalChild(child: Pick<Deno.ChildProcess, "kill">, signal: Deno.Signal): boolean {
  try {
    child.kill(signal);
    return true;
  } catch {
    return false;
  }
}
