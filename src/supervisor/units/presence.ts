/** What the kernel shows of a systemd unit. This needs no process and no disk, and works while systemd hangs. */

import { basename } from "node:path";
import { unescape } from "node:querystring";
import { delegatedCgroup, isPopulated, killCgroup } from "../../os/cgroup.ts";
import { listKernelDirectory, readKernelFile } from "../../os/libc.ts";

/** It is safe as the name of a file, and is no pattern for systemctl. */
export const UNIT_NAME = /^[\w\\][\w:.@\\-]*\.(?:service|mount)$/;

export function isMount(unit: string): boolean {
  return unit.endsWith(".mount");
}

/** The name of a mount unit is its escaped path. */
export function mountPointOf(unit: string): string {
  return unescape(`/${unit.replace(/\.mount$/, "").replaceAll("-", "/").replaceAll("\\x", "%")}`);
}

/** Whether a service has processes, or a mount is mounted. */
export function isPresent(unit: string): boolean {
  if (!isMount(unit)) return cgroupsOf(unit).some(isPopulated);
  return hostMounts().some(({ path }) => path === mountPointOf(unit));
}

/** Sends SIGKILL to all processes of a service. */
export function killService(unit: string): void {
  cgroupsOf(unit).filter(isPopulated).forEach(killCgroup);
}

/** The directory of systemd's slices; undefined without root or cgroup v2. */
export function cgroupRoot(): string | undefined {
  return delegatedCgroup(1)?.replace(/\/init\.scope$/, "");
}

/** Whether the kernel still uses a file system that the host has unmounted: after `umount --lazy`, or in a container. */
export async function isDetached(source: string): Promise<boolean> {
  if (!source.startsWith("/dev/")) return false;
  const name = basename(await Deno.realPath(source).catch(() => source));
  const number = readKernelFile(`/sys/class/block/${name}/dev`)?.trim();
  return ["ext4", "xfs"].some((type) => listKernelDirectory(`/sys/fs/${type}`).includes(name)) &&
    !hostMounts().some(({ device }) => device === number);
}

/** The operator chooses the slice. systemd prefixes names that could be those of kernel files. */
function cgroupsOf(unit: string, directory = cgroupRoot()): string[] {
  if (directory === undefined) return [];
  return listKernelDirectory(directory).flatMap((name) => {
    if (name.endsWith(".slice")) return cgroupsOf(unit, `${directory}/${name}`);
    return name === unit || name === `_${unit}` ? [`${directory}/${name}`] : [];
  });
}

/** Those of systemd, because this process may have a mount namespace of its own. */
function hostMounts(): { device: string; path: string }[] {
  return (readKernelFile("/proc/1/mountinfo") ?? "").split("\n").map((line) => {
    const [, , device = "", , path = ""] = line.split(" ");
    return {
      device,
      path: path.replace(/\\(\d{3})/g, (_, code) => String.fromCharCode(parseInt(code, 8))),
    };
  });
}
