/**
 * Which device the source of a listed mount stands for. udev gives a link such as /dev/disk/by-uuid/X to any snapshot
 * that appears, and removes it from a disk that fails. So the device is recorded while the kernel has its file system:
 * in /run, because other processes clean up, too.
 * @module
 */

import * as v from "valibot";
import { parseJson } from "../../base/json_document.ts";
import { tryParse } from "../../base/schema.ts";
import { ifExists, replaceFile } from "../../os/files.ts";
import { readKernelFile } from "../../os/libc.ts";
import {
  type BlockDevice,
  btrfsDevices,
  btrfsOf,
  deviceOfMount,
  findBlockDevice,
  hasActiveFileSystem,
  isDeviceMissing,
  type Mount,
  mountsAt,
  mountsOf,
} from "../../os/mounts.ts";
import { RUN_DIRECTORY } from "./drop_in.ts";
import type { UnitProperties } from "./systemctl.ts";

/** Another file system than the listed one. `isCovering`: the listed one is mounted below it, on the same path. */
export interface WrongMount {
  source: string;
  isCovering: boolean;
}

const DiskRecord = v.object({
  name: v.string(),
  number: v.string(),
  generation: v.optional(v.string()),
  btrfs: v.optional(v.string()),
  /** This is not the disk, but a file system that had taken its link when the disk was released. */
  isCopy: v.optional(v.boolean()),
});

/** These may show the data of any device. */
const STACKED_TYPES = /^(?:fuse|overlay|ecryptfs|autofs)(?:\.|$)/;

export function deviceOfDisk(source: string): BlockDevice | undefined {
  const known = recall(source);
  return known?.isCopy ? undefined : known?.device ?? findBlockDevice(source);
}

/** A mounted snapshot to which the source leads. It is not to be released, and not to be mounted as the disk. */
export function findCopy(source: string): string | undefined {
  const known = recall(source);
  return known?.isCopy ? `/dev/${known.device.name}` : undefined;
}

/** `isNew`: its unit has just made the mount, which is therefore right, wherever the link leads by now. */
export function rememberDisk(
  source: string,
  { path, isNew }: { path: string; isNew?: boolean },
): void {
  if (!isNew && recall(source)) return;
  const [mount] = mountsAt(path);
  const device = mount && (isNew ? deviceOfMount(mount) : findBlockDevice(source));
  if (device && mountsOf(device, [mount]).length > 0) writeRecord(source, device);
}

function writeRecord(source: string, device: BlockDevice & { isCopy?: boolean }): void {
  const record = { ...device, generation: generationOf(device), btrfs: btrfsOf(device) };
  try {
    replaceFile(recordPath(source), JSON.stringify(record));
  } catch {
    // A full /run must not interrupt a cleanup. The next survey tries again.
  }
}

/** Undefined without a proof. */
export function findWrongMount(source: string, path: string): WrongMount | undefined {
  const mounts = mountsAt(path);
  if (mounts.length === 0) return undefined;
  const device = deviceOfDisk(source);
  if (device === undefined && !isDeviceMissing(source)) return undefined;
  const mayBeRight = (mount: Mount): boolean =>
    mount.source === source || STACKED_TYPES.test(mount.type) ||
    mount.type === "btrfs" && deviceOfMount(mount) === undefined ||
    device !== undefined &&
      (mountsOf(device, [mount]).length > 0 || deviceOfMount(mount)?.name === device.name);
  const top = mounts.at(-1)!;
  return mayBeRight(top) ? undefined : { source: top.source, isCovering: mounts.some(mayBeRight) };
}

/** Removes a record whose file system is gone. */
function recall(source: string): { device: BlockDevice; isCopy?: boolean } | undefined {
  const text = readRecord(source);
  const record = text && tryParse(DiskRecord, parseJson(text));
  if (!record) return undefined;
  const { name, number, generation, btrfs, isCopy } = record;
  // btrfs can replace its devices while it is mounted. A device that was removed keeps its name until the unmount.
  const isSame = (generationOf(record) ?? generation) === generation;
  const device = btrfs ? btrfsDevices(btrfs)[0] : isSame && { name, number };
  const isActive = device && hasActiveFileSystem(device);
  if (isActive && !isCopy) return { device };
  const linked = findBlockDevice(source);
  if (isActive && linked?.name === name) return { device: linked, isCopy };
  // A disk that was attached again has another name, but then its former device is gone.
  const remains = generation !== undefined && generationOf(record) === generation;
  if (!isCopy && remains && linked && linked.name !== name && hasActiveFileSystem(linked)) {
    writeRecord(source, { ...linked, isCopy: true });
    return { device: linked, isCopy: true };
  }
  ifExists(() => Deno.removeSync(recordPath(source)));
}

function readRecord(source: string): string | undefined {
  try {
    return readKernelFile(recordPath(source));
  } catch {
    // The source can be too long for the name of a file.
    return undefined;
  }
}

/** The kernel gives a name such as dm-3 to the next volume, whose users a forced release must not kill. */
function generationOf({ name }: BlockDevice): string | undefined {
  const read = (file: string): string | undefined =>
    readKernelFile(`/sys/class/block/${name}/${file}`)?.trim();
  return read("dm/uuid") || (read("diskseq") ?? read("../diskseq"));
}

function recordPath(source: string): string {
  return `${RUN_DIRECTORY}/${encodeURIComponent(source)}.device`;
}

/** The block device or image file of a mount unit. */
export function blockSourceOf(
  { What = "", Options = "", Type = "" }: UnitProperties,
): string | undefined {
  const options = Options.split(",");
  // Several hosts may mount a cluster file system, and the source of a FUSE mount can be a directory.
  if (options.includes("bind") || options.includes("rbind") || /^(?:fuse|gfs2|ocfs2)/.test(Type)) {
    return undefined;
  }
  const source = What.replace(
    /^((?:PART)?(?:UUID|LABEL))="?([^"]*)"?$/,
    (_, tag, value) => `/dev/disk/by-${tag.toLowerCase()}/${value}`,
  );
  return /^\/[^/]/.test(source) ? source : undefined;
}
