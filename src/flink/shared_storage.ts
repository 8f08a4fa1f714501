/**
 * Finds out whether the JobManagers share their local directories. Each supervisor writes a mark, and then lists the
 * marks. In a shared directory, the later of two writers sees the mark of the earlier one, so the result does not
 * depend on when they have looked.
 * @module
 */
import { join } from "node:path";
import { abandonAfter, abortable } from "../base/async/abortable.ts";
import { delay } from "../base/async/delay.ts";
import { runTool } from "../os/run_tool.ts";
import { failureText } from "../diagnosis/text.ts";
import { shortHash } from "../state/files/archive.ts";
import { withoutComments } from "../supervisor/launch/shell.ts";
import type { FlinkInstallation } from "./installation.ts";
import { localStorage } from "./settings.ts";
import script from "./shared_storage.sh" with { type: "text" };
import type { StorageCheck } from "./supervisor_report.ts";

const CHECK_INTERVAL_MS = 10_000;
const CHECK_TIMEOUT_MS = 30_000;
const REMOVE_TIMEOUT_MS = 2000;

/** Checks the local directories from which a standby recovers, until the signal aborts. Returns if there are none. */
export async function checkStorage(
  flink: FlinkInstallation,
  { name, onChecks }: { name: string; onChecks: (checks: StorageCheck[]) => void },
  signal: AbortSignal,
): Promise<void> {
  const [owner, run] = [shortHash(name), crypto.randomUUID().slice(0, 8)];
  const marksIn = (path: string) =>
    join(path, `.masterd-${shortHash(flink.configuration.zookeeper.namespace)}`);
  const directories = flink.jobManagers.length > 1 ? localStorage(flink) : [];
  const checks = new Map<string, StorageCheck>();
  const follow = async ({ key, path }: { key: string; path: string }) => {
    for (;; await delay(CHECK_INTERVAL_MS, { signal })) {
      const listing = runScript([marksIn(path), owner, run]);
      const limit = { act: "The check", timeoutMs: CHECK_TIMEOUT_MS, signal };
      const result = await abandonAfter(() => listing, limit).then(
        (seen) => ({ seen }),
        (error) => ({ seen: [], problem: failureText(error) }),
      );
      signal.throwIfAborted();
      const check = { key, path, mark: `${owner}.${run}`, ...result };
      if (JSON.stringify(check) !== JSON.stringify(checks.get(key))) {
        onChecks([...checks.set(key, check).values()]);
      }
      // A file server that hangs must not collect processes.
      await abortable(listing.catch(() => {}), signal);
    }
  };
  await Promise.allSettled(directories.map(follow));
  const remove = () =>
    Promise.all(directories.map(({ path }) => runScript([marksIn(path), owner])));
  // A mark that remains is replaced by the next run of this JobManager.
  await abandonAfter(remove, { act: "Removing", timeoutMs: REMOVE_TIMEOUT_MS }).catch(() => {});
}

async function runScript(args: readonly string[]): Promise<string[]> {
  const { success, stdout, stderr } = await runTool(
    ["sh", "-c", withoutComments(script), "masterd-storage", ...args],
    // Later than the check, which names the cause.
    { timeoutMs: 2 * CHECK_TIMEOUT_MS, waitsForEnd: true },
  );
  const lines = (text: string): string[] => text.split("\n").filter(Boolean);
  if (!success) throw new Error(lines(stderr).at(-1)?.replace(/^.*: /, ""));
  return lines(stdout);
}
