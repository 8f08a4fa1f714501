import { join } from "node:path";
import { abandonAfter } from "../../../base/async/abortable.ts";
import { readLines } from "../../../base/text/lines.ts";
import { FLINK_LOG_FILES, SUPERVISED_IDENT } from "../../../flink/distribution.ts";
import { type LogLine, timeOf } from "./log_line.ts";
import { ignoreMissing } from "../../../os/files.ts";

const READ_TIMEOUT_MS = 600_000;
const SUPERVISED_LOG = new RegExp(
  `^${SUPERVISED_IDENT}-.*[-_](\\d+)-(standalonesession|standalonejob|taskexecutor)-`,
);

/** Which lines are read. */
export interface Selection {
  /** The number of last lines of each file. */
  readonly lines: number;
  /** Whether to wait for new lines. */
  readonly isFollowing: boolean;
  /** Whether the installation is a real Flink. */
  readonly isFlink?: boolean;
}

/** Reads the logs in the log directory of this host. */
export async function readLocalLogs(
  { host, logDir, selection }: { host: string; logDir: string; selection: Selection },
  { show, signal }: { show: (line: LogLine) => void; signal: AbortSignal },
): Promise<void> {
  const files = await logFiles(logDir, selection.isFlink ? FLINK_LOG_FILES : /^masterd-(.*)\.log$/);
  if (files.length === 0) throw new Error(`there are no log files in ${logDir}`);
  const read = (signal: AbortSignal) =>
    Promise.all(files.map(async ({ name, daemon }) => {
      let at: number | undefined;
      for await (const text of tail(join(logDir, name), selection, signal)) {
        // A line without a time, such as one of a stack trace, belongs to the one before it.
        at = timeOf(text) ?? at;
        show({ at, host, daemon, text });
      }
    }));
  if (selection.isFollowing) await read(signal);
  else await abandonAfter(read, { act: "reading", timeoutMs: READ_TIMEOUT_MS, signal });
}

/** The current log files of this host. The directory can be shared with other hosts. */
async function logFiles(
  logDir: string,
  pattern: RegExp,
): Promise<{ name: string; daemon: string }[]> {
  const hostname = Deno.hostname();
  const entries = await Array.fromAsync(Deno.readDir(logDir)).catch(ignoreMissing) ?? [];
  return entries.flatMap(({ name }) => {
    const [, title] = pattern.exec(name) ?? [];
    return title?.includes(`-${hostname}`) ? [{ name, daemon: daemonOf(title, hostname) }] : [];
  });
}

/** `standalonesession-0` for `root-standalonesession-0-HOSTNAME`. A supervised daemon is named by its port or number. */
function daemonOf(title: string, hostname: string): string {
  const [, instance, service] = SUPERVISED_LOG.exec(title) ?? [];
  if (service) return `${service}-${instance}`;
  return title.replace(`-${hostname}`, "")
    .replace(/^.*-(?=(?:standalonesession|standalonejob|taskexecutor|zookeeper)-)/, "");
}

async function* tail(
  path: string,
  { lines, isFollowing }: Selection,
  signal: AbortSignal,
): AsyncGenerator<string> {
  // -F continues with the new file after a rotation.
  const args = ["-n", `${lines}`, ...(isFollowing ? ["-F"] : []), "--", path];
  // deno-lint-ignore masterd/run-tool -- following a log has no time limit
  const child = new Deno.Command("tail", { args, stdout: "piped", stderr: "piped", signal })
    .spawn();
  const errors = new Response(child.stderr).text();
  yield* readLines(child.stdout);
  const { success } = await child.status;
  signal.throwIfAborted();
  if (!success) throw new Error((await errors).trim());
}
