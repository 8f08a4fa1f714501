/** What the kernel shows of mounts and their block devices. Nothing here needs a process or waits for a disk. */

import { basename, dirname, resolve } from "node:path";
import { listKernelDirectory, readKernelFile, readKernelLink } from "./libc.ts";

export interface Mount {
  id: number;
  parentId: number;
  /** `MAJOR:MINOR` of its file system. With btrfs, that is not the number of a device. */
  number: string;
  path: string;
  type: string;
  source: string;
}

export interface BlockDevice {
  /** The kernel's name, such as `dm-3`. */
  name: string;
  number: string;
}

const MAX_LINKS = 8;

/** By default those of the host, because this process may have a mount namespace of its own. */
export function readMounts(pid: number | "self" = 1): Mount[] {
  const unescaped = (text = ""): string =>
    text.replace(/\\(\d{3})/g, (_, code) => String.fromCharCode(parseInt(code, 8)));
  return (readKernelFile(`/proc/${pid}/mountinfo`) ?? "").split("\n").filter(Boolean).map(
    (line) => {
      const [id, parentId, number = "", , path, ...rest] = line.split(" ");
      const [type = "", source] = rest.slice(rest.indexOf("-") + 1);
      return {
        id: Number(id),
        parentId: Number(parentId),
        number,
        path: unescaped(path),
        type,
        source: unescaped(source),
      };
    },
  );
}

export function isBelow(path: string, directory: string): boolean {
  return `${path}/`.startsWith(`${directory}/`);
}

/** The device that a path in /dev leads to now, or the loop device of an image file. */
export function findBlockDevice(source: string): BlockDevice | undefined {
  const named = (name: string | undefined): BlockDevice | undefined => {
    const number = name && readKernelFile(`/sys/class/block/${name}/dev`)?.trim();
    return number ? { name: name!, number } : undefined;
  };
  const having = (attribute: string, value: string): BlockDevice | undefined =>
    named(
      listKernelDirectory("/sys/block", "links").find((name) =>
        readKernelFile(`/sys/block/${name}/${attribute}`) === `${value}\n`
      ),
    );
  if (!source.startsWith("/dev/")) return having("loop/backing_file", source);
  let path = source;
  for (let target, links = 0; links < MAX_LINKS && (target = readKernelLink(path)); links++) {
    path = resolve(dirname(path), target);
  }
  // Without udev, these are device nodes instead of links.
  if (dirname(path) === "/dev/mapper") return having("dm/name", basename(path));
  return named(path.slice("/dev/".length).replaceAll("/", "!"));
}

/** The UUID of the active btrfs file system on this device. */
export function btrfsOf({ name }: BlockDevice): string | undefined {
  return listKernelDirectory("/sys/fs/btrfs").find((uuid) =>
    readKernelLink(`/sys/fs/btrfs/${uuid}/devices/${name}`) !== undefined
  );
}

/** Those that show the file system of this device, or a directory of it. */
export function mountsOf(device: BlockDevice, mounts: readonly Mount[] = readMounts()): Mount[] {
  const uuid = btrfsOf(device);
  return mounts.filter(({ number, type, source }) => {
    if (uuid === undefined || type !== "btrfs") return number === device.number;
    const other = findBlockDevice(source);
    return other !== undefined && btrfsOf(other) === uuid;
  });
}

/** For ext4, xfs and btrfs, this includes other mount namespaces, lazy unmounts, and an unmount that still writes. */
export function hasActiveFileSystem(device: BlockDevice): boolean {
  return ["ext4", "xfs"].some((type) =>
    listKernelDirectory(`/sys/fs/${type}`).includes(device.name)
  ) ||
    btrfsOf(device) !== undefined || mountsOf(device).length > 0;
}
