/** Follows the file systems that before-start hooks have mounted. */

import { findBlockDevice, hasActiveFileSystem, type Mount, readMounts } from "../../os/mounts.ts";

/** Logins and services mount these at any time. */
const UNRELATED = /^\/(?:proc|sys|run\/(?:user|credentials))\//;

export class HookMounts {
  /** Set while a hook may run. */
  #before: readonly Mount[] | undefined;
  /** `isFirst`: the host had no other mount of its file system. */
  #added: (Mount & { isFirst: boolean })[] = [];

  begin(): void {
    this.#before = readMounts("self");
  }

  end(): void {
    const before = this.#before;
    if (before === undefined) return;
    this.#before = undefined;
    for (const mount of readMounts("self")) {
      if (UNRELATED.test(mount.path) || before.some((old) => isSame(old, mount))) continue;
      this.#added.push({
        ...mount,
        isFirst: !before.some(({ number }) => number === mount.number),
      });
    }
  }

  /** Whether the kernel still has one of them, also without its path. */
  areLeft(): boolean {
    this.end();
    const now = this.#added.length > 0 ? readMounts("self") : [];
    this.#added = this.#added.filter((mount) => {
      if (!mount.isFirst) return now.some((other) => isSame(other, mount));
      const device = findBlockDevice(mount.source);
      return device
        ? hasActiveFileSystem(device)
        : now.some(({ number, source }) => number === mount.number && source === mount.source);
    });
    return this.#added.length > 0;
  }
}

/** The kernel reuses the IDs of mounts. */
function isSame(one: Mount, other: Mount): boolean {
  return one.id === other.id && one.path === other.path && one.number === other.number;
}
