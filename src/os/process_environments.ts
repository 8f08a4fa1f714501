/**
 * Reads the environments of other processes. That needs a lock which a process holds while it waits for a dead disk,
 * so the read can block forever, and runs on other threads.
 * @module
 */
import { cString, libc } from "./libc.ts";

const [R_OK, O_CLOEXEC] = [4, 0o2000000];
/** Blocked reads count, so that they leave most of Deno's 32 threads to others. */
const MAX_THREADS = 4;
const READ_LIMIT_MS = 250;
const CHUNK_BYTES = 16 * 1024;

/** The processes that are still being read after the limit. */
const blocked = new Set<number>();

/** Those of the processes whose initial environment contains this `NAME=VALUE`, and can be read. */
export async function withVariable(pids: readonly number[], entry: string): Promise<number[]> {
  const waiting = pids.filter((pid) => !blocked.has(pid));
  const found: number[] = [];
  const work = async (): Promise<void> => {
    for (let pid; (pid = waiting.shift()) !== undefined;) {
      const path = cString(`/proc/${pid}/environ`);
      if (libc().access(path, R_OK) !== 0) continue;
      const text = await unlessBlocked(pid, () => readInBackground(path));
      if (text === undefined) return;
      if (`\0${text}`.includes(`\0${entry}\0`)) found.push(pid);
    }
  };
  await Promise.all(Array.from({ length: MAX_THREADS - blocked.size }, work));
  return found;
}

/**
 * Undefined if this or an earlier read of the process blocks. It uses plain timers, because a signal for each process
 * would cost more than the read.
 */
export function unlessBlocked<T>(pid: number, read: () => Promise<T>): Promise<T | undefined> {
  if (blocked.has(pid) || blocked.size >= 2 * MAX_THREADS) return Promise.resolve(undefined);
  return new Promise((resolve, reject) => {
    const giveUp = (): void => {
      blocked.add(pid);
      resolve(undefined);
    };
    // Twice, because after a stall of this process, the timeout is noticed before the result.
    let timer = setTimeout(() => {
      timer = setTimeout(giveUp, READ_LIMIT_MS);
    }, READ_LIMIT_MS);
    read().finally(() => {
      clearTimeout(timer);
      blocked.delete(pid);
    }).then(resolve, reject);
  });
}

/** Empty if the file cannot be read. */
export async function readInBackground(path: Uint8Array<ArrayBuffer>): Promise<string> {
  const fd = await libc().openInBackground(path, O_CLOEXEC, 0);
  if (fd < 0) return "";
  const buffer = new Uint8Array(CHUNK_BYTES);
  let text = "";
  for (let length = CHUNK_BYTES; length > 0;) {
    length = await libc().readInBackground(fd, buffer, BigInt(CHUNK_BYTES));
    text += new TextDecoder().decode(buffer.subarray(0, Math.max(length, 0)));
  }
  libc().close(fd);
  return text;
}
