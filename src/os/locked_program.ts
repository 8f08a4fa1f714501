/**
 * Keeps the program of a daemon or guard in memory. Otherwise the kernel may evict its pages, and the thread that sends
 * heartbeats or enforces a deadline would wait for the disk to get them back.
 * @module
 */
import { libc, readKernelFile } from "./libc.ts";

/** A failover starts new guards, which must not take processor time from it. */
const LOCK_AFTER_MS = 500;
/** A line of /proc/self/maps. The launcher's loader maps its modules, too. */
const READABLE_FILE = /^([0-9a-f]+)-([0-9a-f]+) r.{3} \S+ \S+ [1-9]\d* +(\/.*)/gm;
const MLOCK_ONFAULT = 1;

let hasFailed = false;

/** Whether this process has tried to lock its program and failed, usually because of `ulimit -l`. */
export function isProgramUnlocked(): boolean {
  return hasFailed;
}

/**
 * Locks all mapped files soon, or none of them. The processes of a host share those pages. The last one that has
 * them locked exits several milliseconds later, so one that outlasts a crashed daemon must lock them, too.
 *
 * A daemon that always has a guard leaves the unused half of its executable to the guard's lock, and locks each page at
 * its first use. After a crash, the failover waits until the kernel has unmapped the daemon's pages.
 */
export function lockProgramAfterStart({ hasGuard = false } = {}): void {
  Deno.unrefTimer(setTimeout(async () => {
    hasFailed = !await lockMappedFiles(hasGuard).catch(() => false);
    if (hasFailed) libc().munlockall();
  }, LOCK_AFTER_MS));
}

/** `mlockall` would include the address space that V8 only reserves, and crash it. */
async function lockMappedFiles(hasGuard: boolean): Promise<boolean> {
  const mappings = [...readKernelFile("/proc/self/maps")?.matchAll(READABLE_FILE) ?? []];
  for (const [, from, to, path] of mappings) {
    const [start, end] = [BigInt(`0x${from}`), BigInt(`0x${to}`)];
    const flags = hasGuard && path === Deno.execPath() ? MLOCK_ONFAULT : 0;
    if (await libc().mlockInBackground(start, end - start, flags) !== 0) return false;
  }
  return mappings.length > 0;
}
