/** Unmounts a listed block device without systemd, by force if that is allowed, and waits until the kernel lets go of it. */

import { abortable } from "../../base/async/abortable.ts";
import { poll } from "../../base/async/delay.ts";
import { describeError, type Logger } from "../../base/log/logger.ts";
import { listed } from "../../base/text/phrases.ts";
import { delegatedCgroup } from "../../os/cgroup.ts";
import { findDiskUsers, isClaimed, otherMountNamespaces } from "../../os/disk_users.ts";
import { readKernelFile, readKernelLink } from "../../os/libc.ts";
import {
  type BlockDevice,
  findBlockDevice,
  hasActiveFileSystem,
  isBelow,
  type Mount,
  mountsOf,
  readMounts,
} from "../../os/mounts.ts";
import { type ProcessStatus, readProcess, trySignal } from "../../os/processes.ts";
import { outputOf } from "./systemctl.ts";

export interface DiskReleaseOptions {
  /** The listed mount point. */
  path: string;
  /** Otherwise another listed mount of the device follows, and only this path has to go. */
  isLast: boolean;
  isForced: boolean;
  logger: Logger;
  signal: AbortSignal;
}

const ROUND = { timeoutMs: 50, intervalMs: 5 };

/** Returns what keeps the disk, as soon as waiting cannot help. Rejects when the signal aborts. */
export async function releaseDisk(
  source: string,
  options: DiskReleaseOptions,
): Promise<string | undefined> {
  let seen = "";
  return await release(source, { ...options, onSeen: (holders) => seen = holders }).catch(
    (error) => {
      throw seen ? new Error(`${describeError(error)}; last seen: ${seen}`) : error;
    },
  );
}

async function release(
  source: string,
  options: DiskReleaseOptions & { onSeen: (holders: string) => void },
): Promise<string | undefined> {
  const { path, isLast, signal } = options;
  const device = findBlockDevice(source) ?? deviceAt(path);
  const isMounted = (): boolean => readMounts().some((mount) => mount.path === path);
  if (device === undefined) return isMounted() ? `${path} is still mounted` : undefined;
  const isFree = async (): Promise<boolean> =>
    !isMounted() &&
    !(isLast && (hasActiveFileSystem(device) || await abortable(isClaimed(device), signal)));
  if (await isFree()) return undefined;
  // Whatever the configuration says, the users of the root file system are the whole host.
  const isForced = options.isForced && !mountsOf(device).some((mount) => mount.path === "/");
  const killed = new Set<number>();
  const mountPoints = new Set([path, ...mountsOf(device).map((mount) => mount.path)]);
  for (let before = "";;) {
    const hasUnmounted = isForced
      ? await unmountAll(device, options)
      : isMounted() && await unmount([path], { signal });
    if (await isFree()) return undefined;
    const users = await findDiskUsers(device, signal);
    signal.throwIfAborted();
    const holders = describeHolders(device, { path, users });
    options.onSeen(holders);
    if (isForced && holders === "") {
      await abortable(Promise.all([...mountPoints].map(renewMountPoint)), signal);
      mountPoints.clear();
    }
    const victims = users.filter(({ pid }) => isForced && !isSpared(pid));
    for (const { pid, name } of victims) {
      trySignal(pid, "SIGKILL");
      if (!killed.has(pid)) {
        options.logger.warn("killed a process that uses the disk", { pid, name, source });
      }
      killed.add(pid);
    }
    if (await poll(isFree, Boolean, { ...ROUND, signal })) return undefined;
    // Without a visible cause, the kernel is probably writing the last data.
    const isExiting = [...killed].some((pid) => readProcess(pid)?.isAlive);
    const now = isExiting || victims.length > 0 ? "" : holders;
    if (now !== "" && now === before && !hasUnmounted) return now;
    before = now;
  }
}

/** udev removes the links to a disk that has failed. */
function deviceAt(path: string): BlockDevice | undefined {
  const mount = readMounts().find((mount) => mount.path === path);
  return mount && findBlockDevice(mount.source);
}

/** systemd, and the processes of this master, which have yet to finish the release. */
function isSpared(pid: number): boolean {
  const identityOf = (pid: number): string =>
    `${readKernelLink(`/proc/${pid}/exe`)} ${readKernelFile(`/proc/${pid}/cgroup`)}`;
  return pid === 1 || identityOf(pid) === identityOf(Deno.pid);
}

/** The mounts of the device, the deepest first, and the mounts of other file systems directly on them. */
function treeOf(device: BlockDevice, all = readMounts()): { own: Mount[]; below: Mount[] } {
  const own = mountsOf(device, all).sort((one, other) => other.path.length - one.path.length);
  const below = all.filter((mount) =>
    !own.includes(mount) && own.some(({ id }) => id === mount.parentId)
  );
  return { own, below };
}

/** Returns whether it has removed a mount. Of several on one path, each call removes one. */
async function unmountAll(
  device: BlockDevice,
  { path, isLast, logger, signal }: DiskReleaseOptions,
): Promise<boolean> {
  const { own, below } = treeOf(device);
  let hasUnmounted = false;
  for (const mount of [...below, ...own].filter((mount) => isLast || isBelow(mount.path, path))) {
    // An earlier unmount may have taken it along. Its path may then lead to a mount of the host, as if it is hidden.
    const all = readMounts();
    if (!all.some(({ id }) => id === mount.id) || isHidden(mount, all)) continue;
    const isDone = below.includes(mount)
      ? await detach(mount, { device, signal })
      : await unmount([mount.path], { signal });
    if (isDone && mount.path !== path) {
      logger.warn("removed a mount that uses the disk", { path: mount.path });
    }
    hasUnmounted ||= isDone;
  }
  return hasUnmounted;
}

/** Whether a later mount covers a directory above it. */
function isHidden({ id, parentId, path }: Mount, all: readonly Mount[]): boolean {
  const parent = all.find((other) => other.id === parentId && other.id !== id);
  if (parent === undefined) return false;
  return isHidden(parent, all) ||
    all.some((other) =>
      other.parentId === parentId && other.path !== path && isBelow(path, other.path)
    );
}

/**
 * Removes another file system from the disk, with all that is mounted on it. Unless that tree is made private first, the
 * unmount of a chroot's /dev/pts also removes the host's. But then nothing propagates to its copies in the sandboxes of
 * services either, which would keep the disk. So they get the same treatment.
 */
async function detach(
  { id, path, number }: Mount,
  { device, signal }: { device: BlockDevice; signal: AbortSignal },
): Promise<boolean> {
  const detachIn = async (pid: number): Promise<boolean> =>
    await runInNamespace(["mount", "--make-rprivate", path], { pid, signal }) &&
    await unmount(["--lazy", path], { pid, signal });
  const isTree = readMounts().some(({ parentId }) => parentId === id);
  const hasCopy = (pid: number): boolean =>
    treeOf(device, readMounts(pid)).below.some((copy) =>
      copy.path === path && copy.number === number
    );
  if (!await detachIn(1)) return false;
  if (isTree) await Promise.all(otherMountNamespaces().filter(hasCopy).map(detachIn));
  return true;
}

/**
 * A sandbox of systemd 252 keeps its former root below the new one. No process sees or reaches that tree, so `detach()`
 * leaves a copy of the disk in it. But the kernel drops the mounts of all namespaces on a directory that is replaced.
 * That fails without harm unless the directory is empty.
 */
async function renewMountPoint(path: string): Promise<void> {
  // Only the mounts of its own namespace protect a directory, and Deno allows no path through /proc.
  if (!sharesNamespace(1)) return;
  const fresh = `${path}.masterd-${Deno.pid}`;
  try {
    const { uid, gid, mode } = await Deno.lstat(path);
    await Deno.mkdir(fresh);
    await Deno.chown(fresh, uid, gid);
    await Deno.chmod(fresh, mode! & 0o7777);
    await Deno.rename(fresh, path);
  } catch {
    await Deno.remove(fresh).catch(() => {});
  }
}

function sharesNamespace(pid: number): boolean {
  return readKernelLink(`/proc/${pid}/ns/mnt`) === readKernelLink("/proc/self/ns/mnt");
}

function unmount(
  args: readonly string[],
  options: { pid?: number; signal: AbortSignal },
): Promise<boolean> {
  return runInNamespace(["umount", ...args], options);
}

/**
 * Runs mount or umount in the mount namespace of a process. The program leaves the cgroup of this one: it cannot be
 * killed while it writes, and systemd would not restart the master, which must tell the others that it has the disk.
 */
async function runInNamespace(
  [program, ...args]: readonly [string, ...string[]],
  { pid = 1, signal }: { pid?: number; signal: AbortSignal },
): Promise<boolean> {
  const options = [
    "--no-canonicalize",
    "--internal-only",
    "--no-mtab",
    ...sharesNamespace(pid) ? [] : [`--namespace=${pid}`],
  ];
  const shell = [
    "sh",
    "-c",
    '[ -z "$0" ] || echo $$ >"$0/cgroup.procs"; exec "$@"',
    delegatedCgroup(1) ?? "",
  ];
  const isDone = await outputOf([...shell, program, ...options, ...args], signal).then(
    () => true,
    () => false,
  );
  signal.throwIfAborted();
  return isDone;
}

/** Empty if nothing visible keeps the disk. */
function describeHolders(
  device: BlockDevice,
  { path, users }: { path: string; users: readonly ProcessStatus[] },
): string {
  const nameOf = (pid: number): string => `${readProcess(pid)?.name ?? "a process"} (PID ${pid})`;
  const { own, below } = treeOf(device);
  const namespaces = own.length > 0
    ? []
    : otherMountNamespaces().filter((pid) => mountsOf(device, readMounts(pid)).length > 0);
  // A list is cut short, and many processes must not hide a mount.
  const holders = [
    users.map(({ pid }) => pid).sort((one, other) => one - other).map(nameOf),
    [...own, ...below].filter((mount) => mount.path !== path).map((mount) =>
      `the mount ${mount.path}`
    ),
    namespaces.map((pid) => `the mount namespace of ${nameOf(pid)}`),
  ].map((names) => listed(names)).filter(Boolean).join(" and ");
  if (own.some((mount) => mount.path === path)) {
    return `${path} is still mounted${holders && `, and used by ${holders}`}`;
  }
  return holders && `${path} is unmounted, but its disk is still in use by ${holders}`;
}
