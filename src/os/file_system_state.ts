/** What the kernel knows about the condition of a mounted file system and its devices. Nothing here writes to them. */

import { keeping } from "./background_file.ts";
import { systemErrorCode } from "./error_code.ts";
import { cString, libc, readKernelFile } from "./libc.ts";
import { type BlockDevice, btrfsDevices, btrfsOf, type Mount } from "./mounts.ts";

export interface DeviceActivity {
  device: string;
  inFlight: number;
  /** Requests of all kinds, and only the writes. */
  completed: number;
  written: number;
}

const EIO = 5;

/** For each device of the file system. The fields are those of the kernel's Documentation/block/stat.rst. */
export function readActivity(device: BlockDevice): DeviceActivity[] {
  const uuid = btrfsOf(device);
  return (uuid ? btrfsDevices(uuid) : [device]).map(({ name }) => {
    const fields = readKernelFile(`/sys/class/block/${name}/stat`)?.trim().split(/\s+/) ?? [];
    const at = (index: number): number => Number(fields[index] ?? 0);
    const completed = at(0) + at(4) + at(11) + at(15);
    return { device: `/dev/${name}`, inFlight: at(8), completed, written: at(4) };
  });
}

/** Since its last repair. Only ext4 counts them. `wasErrorFatal`: the latest is of a kind that ends all writing. */
export function readErrors({ name }: BlockDevice): { errors: number; wasErrorFatal: boolean } {
  const read = (path: string): string => readKernelFile(path) ?? "";
  const errors = Number(read(`/sys/fs/ext4/${name}/errors_count`));
  // That function reports an aborted journal, which errors=continue does not survive either.
  const wasErrorFatal = errors > 0 &&
    (read(`/proc/fs/ext4/${name}/options`).includes("errors=remount-ro") ||
      read(`/sys/fs/ext4/${name}/last_error_func`).trim() === "ext4_journal_check_start");
  return { errors, wasErrorFatal };
}

/**
 * Asks the root of a file system whose options would not show a shutdown. It opens no file, which would fail an unmount,
 * and takes no lock that a freeze holds. On a disk that hangs, it may never settle.
 */
export async function isShutDown({ path, type }: Mount): Promise<boolean> {
  if (type === "xfs") {
    return await Deno.stat(path).then(() => false, (error) => systemErrorCode(error) === "EIO");
  }
  if (!/^ext[234]$/.test(type) || showsShutdownOfExt4()) return false;
  // Only errno tells a shutdown from a missing attribute, and that of another thread is lost. So the other thread loads
  // all attributes, which also works after a shutdown, and this one then finds them in memory.
  const { listxattrInBackground, getxattr, errno } = libc();
  const name = cString(path);
  if (await keeping([name], listxattrInBackground(name, null, 0n)) < 0) return false;
  return getxattr(name, cString("security.masterd"), null, 0n) < 0 && errno() === EIO;
}

function showsShutdownOfExt4(): boolean {
  const [major = 0, minor = 0] = (readKernelFile("/proc/sys/kernel/osrelease") ?? "").split(".")
    .map((part) => parseInt(part));
  return major > 6 || major === 6 && minor >= 15;
}
