/** Finds what keeps the file system of a block device busy. Calls that can wait for a disk run on other threads. */

import { inParallel } from "../base/async/in_parallel.ts";
import { keeping, SYS_STATX } from "./background_file.ts";
import { cString, libc, listKernelDirectory, readKernelLink } from "./libc.ts";
import { type BlockDevice, btrfsOf, readMounts } from "./mounts.ts";
import { readInBackground, unlessBlocked } from "./process_environments.ts";
import { listProcesses, type ProcessStatus, readProcess } from "./processes.ts";

const [AT_FDCWD, AT_STATX_DONT_SYNC, STATX_MNT_ID] = [-100, 0x4000, 0x1000];
const [O_EXCL, O_NONBLOCK, O_CLOEXEC] = [0o200, 0o4000, 0o2000000];
const THREADS = 4;

/** The processes that have a file, a mapping or their directory on the device, by whatever path or namespace. */
export async function findDiskUsers(
  device: BlockDevice,
  signal: AbortSignal,
): Promise<ProcessStatus[]> {
  const files = new DeviceFiles(device);
  const users: ProcessStatus[] = [];
  await inParallel(listProcesses().toReversed(), THREADS, async (pid) => {
    const process = signal.aborted ? undefined : readProcess(pid);
    if (process?.hasMemory && await files.areUsedBy(pid)) users.push(process);
  });
  return users;
}

/** One process of each mount namespace other than the host's. */
export function otherMountNamespaces(): number[] {
  const namespaceOf = (pid: number): string | undefined => readKernelLink(`/proc/${pid}/ns/mnt`);
  const pids = new Map(listProcesses().toReversed().map((pid) => [namespaceOf(pid), pid]));
  for (const namespace of [undefined, namespaceOf(1)]) pids.delete(namespace);
  return [...pids.values()];
}

/** Whether a file system or its check has the device. ext4 leaves /sys before it writes its last blocks. */
export async function isClaimed({ name }: BlockDevice): Promise<boolean> {
  const path = cString(`/dev/${name.replaceAll("!", "/")}`);
  const canOpen = async (flags: number): Promise<boolean> => {
    const fd = await keeping(
      [path],
      libc().openInBackground(path, flags | O_NONBLOCK | O_CLOEXEC, 0),
    );
    if (fd >= 0) await libc().closeInBackground(fd);
    return fd >= 0;
  };
  // The error number stays on the other thread.
  return !await canOpen(O_EXCL) && await canOpen(0);
}

class DeviceFiles {
  readonly #device: BlockDevice;
  readonly #btrfs: string | undefined;
  /** By the number of a file system or subvolume: whether it is on the device. */
  readonly #known = new Map<string, boolean>();

  constructor(device: BlockDevice) {
    this.#device = device;
    this.#btrfs = btrfsOf(device);
  }

  async areUsedBy(pid: number): Promise<boolean> {
    for (
      const link of [
        "cwd",
        "root",
        ...listKernelDirectory(`/proc/${pid}/fd`, "links").map((fd) => `fd/${fd}`),
      ]
    ) {
      const path = `/proc/${pid}/${link}`;
      // Most are sockets and pipes.
      if (
        readKernelLink(path)?.startsWith("/") &&
        await unlessBlocked(pid, () => this.#has(path, pid))
      ) return true;
    }
    return await unlessBlocked(pid, () => this.#areMappedBy(pid)) ?? false;
  }

  async #areMappedBy(pid: number): Promise<boolean> {
    const maps = await readInBackground(cString(`/proc/${pid}/maps`));
    for (
      const [, start, end, major, minor] of maps.matchAll(
        /^0*(\w+)-0*(\w+) \S+ \S+ (\w+):(\w+) [1-9]/gm,
      )
    ) {
      const number = `${parseInt(major!, 16)}:${parseInt(minor!, 16)}`;
      if (this.#btrfs && !this.#known.has(number)) {
        const isOwn = await this.#has(`/proc/${pid}/map_files/${start}-${end}`, pid);
        if (isOwn !== undefined) this.#known.set(number, isOwn);
      }
      if (number === this.#device.number || this.#known.get(number)) return true;
    }
    return false;
  }

  /** Undefined if the file is gone. */
  async #has(file: string, pid: number): Promise<boolean | undefined> {
    // struct statx: stx_dev_major, stx_dev_minor and stx_mnt_id are the fields 34 to 36.
    const [path, fields] = [cString(file), new Uint32Array(new ArrayBuffer(256))];
    const call = libc().statxInBackground(
      SYS_STATX,
      AT_FDCWD,
      path,
      AT_STATX_DONT_SYNC,
      STATX_MNT_ID,
      fields,
    );
    if (await keeping([path, fields], call) !== 0) return undefined;
    const number = `${fields[34]}:${fields[35]}`;
    if (this.#btrfs === undefined || fields[34] !== 0) return number === this.#device.number;
    if (!this.#known.has(number)) {
      // The next call would ask the server of a network file system. A lazy unmount has no type.
      const { type = "btrfs" } = readMounts(pid).find(({ id }) => id === fields[36]) ?? {};
      const isOwn = type === "btrfs" && await isOnBtrfs(path, this.#btrfs);
      if (isOwn !== undefined) this.#known.set(number, isOwn);
    }
    return this.#known.get(number);
  }
}

/** Each subvolume has its own number, but btrfs derives the first half of f_fsid from the UUID alone. */
async function isOnBtrfs(
  path: Uint8Array<ArrayBuffer>,
  uuid: string,
): Promise<boolean | undefined> {
  const fields = new Int32Array(new ArrayBuffer(256));
  if (await keeping([path, fields], libc().statvfsInBackground(path, fields)) !== 0) {
    return undefined;
  }
  const [first, , third] = uuid.replaceAll("-", "").match(/.{8}/g)!.map((word) =>
    parseInt(word, 16)
  );
  // struct statvfs: f_fsid begins at the field 16.
  return fields[16] === (first! ^ third!);
}
