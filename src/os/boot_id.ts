import { readKernelFile } from "./libc.ts";

let known: string | undefined;

/** The random ID that the kernel has chosen at its boot; undefined if a sandbox hides it. */
export function bootId(): string | undefined {
  return known ??= readKernelFile("/proc/sys/kernel/random/boot_id")?.trim() || undefined;
}
