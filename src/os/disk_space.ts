import { dirname, resolve } from "node:path";
import { abandonAfter } from "../base/async/abortable.ts";
import { runTool } from "./run_tool.ts";

/** What `df` reports about a mounted file system. */
export interface Disk {
  readonly path: string;
  /** `ext4`, `nfs4`, `fuse.sshfs`, …. */
  readonly type: string;
  readonly freeMiB: number;
}

/** `df` hangs while a network file system does not respond. */
const LIMIT_MS = 3000;

/**
 * Returns the file systems of these paths, without duplicates. For a path that does not exist yet, uses the
 * nearest existing directory above it. Returns an empty list if `df` does not respond in time.
 */
export async function findDisks(
  paths: readonly string[],
  { signal }: { signal?: AbortSignal } = {},
): Promise<readonly Disk[]> {
  try {
    return await abandonAfter((limited) => askDf(paths, limited), {
      act: "Reading the file systems",
      timeoutMs: LIMIT_MS,
      signal,
    });
  } catch {
    signal?.throwIfAborted();
    return [];
  }
}

async function askDf(paths: readonly string[], signal: AbortSignal): Promise<readonly Disk[]> {
  const directories = await Promise.all(paths.map((path) => nearestExisting(resolve(path))));
  const options = { env: { LC_ALL: "C" }, timeoutMs: LIMIT_MS, signal };
  return parseDisks((await runTool(["df", "-PTk", "--", ...directories], options)).stdout);
}

/** Reads what `df -PTk` prints. */
export function parseDisks(text: string): readonly Disk[] {
  const disks = new Map<string, Disk>();
  for (const line of text.split("\n").slice(1)) {
    const [, type, free, path] = /^.+ +(\S+) +\d+ +\d+ +(\d+) +\S+ +(\/.*)$/.exec(line) ?? [];
    if (type === undefined || free === undefined || path === undefined) continue;
    disks.set(path, { path, type, freeMiB: Math.floor(Number(free) / 1024) });
  }
  return [...disks.values()];
}

async function nearestExisting(path: string): Promise<string> {
  const exists = await Deno.stat(path).then(() => true, () => false);
  return exists || path === "/" ? path : await nearestExisting(dirname(path));
}
