import { readKernelFile } from "./libc.ts";
import { readStartTime } from "./processes.ts";

let known: string | undefined;

/** The random ID that the kernel has chosen at its boot; undefined if a sandbox hides it. */
export function bootId(): string | undefined {
  return known ??= readKernelFile("/proc/sys/kernel/random/boot_id")?.trim() || undefined;
}

/**
 * Tells the starts of a container apart, which can keep the boot ID of its kernel: the start time of its first process.
 * Undefined if a sandbox hides that.
 */
export function startId(): string | undefined {
  return readStartTime(1)?.toString();
}
