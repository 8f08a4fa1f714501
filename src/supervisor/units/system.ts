/** The host on which units run. Tests replace it with a stand-in. */

import { delegatedCgroup, isPopulated, killCgroup, listCgroupProcesses } from "../../os/cgroup.ts";
import {
  type DeviceActivity,
  isShutDown,
  readActivity,
  readErrors,
} from "../../os/file_system_state.ts";
import { fileVersion, ifExists, ignoreMissing, listDirectory } from "../../os/files.ts";
import { listKernelDirectory, readKernelFile } from "../../os/libc.ts";
import {
  hasActiveFileSystem,
  isDeviceMissing,
  isMounted,
  type Mount,
  mountsAt,
  mountsOf,
  readMounts,
} from "../../os/mounts.ts";
import { isForbidden, type ProcessStatus, readProcess, trySignal } from "../../os/processes.ts";
import { deviceOfDisk, findCopy, findWrongMount, rememberDisk } from "./disk_identity.ts";
import { releaseDisk } from "./disk_release.ts";
import { dropInPath, RUN_DIRECTORY, UNIT_DIRECTORY } from "./drop_in.ts";
import { outputOf, type Run } from "./systemctl.ts";

/** A file system that the kernel has. */
export interface DiskState {
  mounts: readonly Mount[];
  /** One of them that no other mount covers. */
  visible?: Mount;
  errors?: number;
  wasErrorFatal?: boolean;
  devices: readonly DeviceActivity[];
}

export type UnitProcess = Pick<ProcessStatus, "pid" | "parent" | "session">;

/** The synchronous functions ask only the kernel. They need no process and no disk, and work while systemd hangs. */
export interface UnitSystem {
  /** For the files of gate.ts. */
  runDirectory: string;
  run: Run;
  /** False without root or cgroup v2. */
  canKill(): boolean;
  /** The unit of the daemon, if it has one. */
  ownUnit(): string | undefined;
  /** A text that changes when systemd loads its files again. */
  loadMark(): string;
  /** The name of a template stands for all its instances. */
  hasProcesses(unit: string): boolean;
  /** Sends SIGKILL to all processes of a unit. */
  kill(unit: string): void;
  processesOf(unit: string): UnitProcess[];
  /** False if that is forbidden, as without CAP_KILL, which `kill()` does not need. */
  signal(pid: number, signal: Deno.Signal): boolean;
  isAlive(pid: number): boolean;
  /** The cgroup of a process; undefined if it has ended. */
  cgroupOf(pid: number): string | undefined;
  isMounted(path: string): boolean;
  mountAt(path: string): Pick<Mount, "type" | "source"> | undefined;
  /** The device that the source of a mount stands for, and its mount points, while the kernel has its file system. */
  findDisk(source: string): { device: string; paths: string[] } | undefined;
  rememberDisk: typeof rememberDisk;
  findCopy: typeof findCopy;
  findWrongMount: typeof findWrongMount;
  isDeviceMissing: typeof isDeviceMissing;
  inspectDisk(source: string): DiskState | undefined;
  isShutDown: typeof isShutDown;
  releaseDisk: typeof releaseDisk;
  /** The units that have a drop-in file of any cluster. */
  protectedUnits(): Promise<string[]>;
}

export const LINUX: UnitSystem = {
  runDirectory: RUN_DIRECTORY,
  run: outputOf,
  canKill: () => cgroupRoot() !== undefined,
  ownUnit: () => Deno.env.get("MASTERD_UNIT"),
  // Each reload replaces the directories of the generators, if there are any. Since systemd 247, it also touches that file.
  loadMark: () =>
    ["/run/systemd", "/run/systemd/systemd-units-load"]
      .map((path) => fileVersion(ifExists(() => Deno.statSync(path)))).join(),
  hasProcesses: (unit) => cgroupsOf(unit).some(isPopulated),
  kill: (unit) => cgroupsOf(unit).filter(isPopulated).forEach(killCgroup),
  processesOf: (unit) =>
    cgroupsOf(unit).flatMap(listCgroupProcesses).flatMap((pid) => readProcess(pid) ?? []),
  signal(pid, signal) {
    trySignal(pid, signal);
    return !isForbidden(pid);
  },
  isAlive: (pid) => readProcess(pid)?.isAlive ?? false,
  cgroupOf(pid) {
    const text = readKernelFile(`/proc/${pid}/cgroup`) ?? "";
    return readProcess(pid)?.hasMemory ? /^0::(.*)/m.exec(text)?.[1] : undefined;
  },
  isMounted: (path) => isMounted(path),
  mountAt: (path) => mountsAt(path).at(-1),
  findDisk(source) {
    const device = deviceOfDisk(source);
    if (device === undefined || !hasActiveFileSystem(device)) return undefined;
    return { device: `/dev/${device.name}`, paths: mountsOf(device).map(({ path }) => path) };
  },
  rememberDisk,
  findCopy,
  findWrongMount,
  isDeviceMissing,
  inspectDisk(source) {
    const device = deviceOfDisk(source);
    if (device === undefined || !hasActiveFileSystem(device)) return undefined;
    const all = readMounts();
    const mounts = mountsOf(device, all);
    const visible = mounts.find((mount) => mountsAt(mount.path, all).at(-1) === mount);
    return { mounts, visible, ...readErrors(device), devices: readActivity(device) };
  },
  isShutDown,
  releaseDisk,
  async protectedUnits() {
    const units: string[] = [];
    for (
      const name of (await listDirectory(UNIT_DIRECTORY)).filter((name) => name.endsWith(".d"))
    ) {
      const unit = name.slice(0, -2);
      if (await Deno.stat(dropInPath(unit)).catch(ignoreMissing)) units.push(unit);
    }
    return units;
  },
};

let knownRoot: string | undefined;

/** The directory of systemd's slices. */
function cgroupRoot(): string | undefined {
  return knownRoot ??= delegatedCgroup(1)?.replace(/\/init\.scope$/, "");
}

/** The operator chooses the slice. systemd prefixes names that could be those of kernel files. */
function cgroupsOf(unit: string, directory = cgroupRoot()): string[] {
  if (directory === undefined) return [];
  return listKernelDirectory(directory).flatMap((name) => {
    if (name.endsWith(".slice")) return cgroupsOf(unit, `${directory}/${name}`);
    const compared = unit.includes("@.") ? name.replace(/@.*\./, "@.") : name;
    return compared === unit || compared === `_${unit}` ? [`${directory}/${name}`] : [];
  });
}
