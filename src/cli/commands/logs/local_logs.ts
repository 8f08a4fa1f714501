import { join } from "node:path";
import { abandonAfter } from "../../../base/async/abortable.ts";
import { readLines } from "../../../base/text/lines.ts";
import { FLINK_LOG_FILES, SUPERVISED_IDENT } from "../../../flink/distribution.ts";
import { type LogLine, timeOf } from "./log_line.ts";
import { ignoreMissing } from "../../../os/files.ts";
import type { Unit } from "../../../hosts/units/unit.ts";
import { runTool } from "../../../os/run_tool.ts";
import { tailCommand } from "../../../os/log/log_access.ts";

const READ_TIMEOUT_MS = 600_000;
const SUPERVISED_LOG = new RegExp(
  `^${SUPERVISED_IDENT}-.*[-_](\\d+)(?:\\.\\w+)?-(standalonesession|standalonejob|taskexecutor)-`,
);
const UNSUPERVISED_FILE = new RegExp(`^flink-(?!${SUPERVISED_IDENT}-)`);

/** Which lines are read. */
export interface Selection {
  /** The number of last lines of each file. */
  readonly lines: number;
  /** Whether to wait for new lines. */
  readonly isFollowing: boolean;
  /** Whether the installation is a real Flink. */
  readonly isFlink?: boolean;
}

type Entry = Omit<LogLine, "host">;

/** Reads the logs in the log directory of this host, and the journal of `units`. */
export async function readLocalLogs(
  { host, logDir, tag = "", units, selection }: {
    host: string;
    logDir: string;
    /** In the names of the files, if several configurations of a Flink share the directory. */
    tag?: string;
    units: readonly Unit[];
    selection: Selection;
  },
  { show, signal }: { show: (line: LogLine) => void; signal: AbortSignal },
): Promise<void> {
  const all = await logFiles(logDir, selection.isFlink ? FLINK_LOG_FILES : /^masterd-(.*)\.log$/);
  const tagOf = (name: string): string =>
    /\d(\.[0-9a-f]{6})-/.exec(name.replaceAll(Deno.hostname(), ""))?.[1] ?? "";
  const own = all.filter(({ name }) => tagOf(name) === tag);
  // Flink's own scripts write no tag, whichever configuration they use.
  const files = own.length > 0 ? own : all.filter(({ name }) => UNSUPERVISED_FILE.test(name));
  if (files.length + units.length === 0) throw new Error(`there are no log files in ${logDir}`);
  const read = (signal: AbortSignal) =>
    Promise.all([
      ...files.map(({ name, daemon }) =>
        readFile(join(logDir, name), { ...selection, daemon, signal })
      ),
      ...units.map((unit) => readJournal(unit, { ...selection, signal })),
    ].map(async (entries) => {
      for await (const { at, daemon, text } of entries) show({ at, host, daemon, text });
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

async function* readFile(
  path: string,
  { daemon, lines, isFollowing, signal }: Selection & { daemon: string; signal: AbortSignal },
): AsyncGenerator<Entry> {
  // -F continues with the new file after a rotation.
  const argv = tailCommand(path, ["-n", `${lines}`, ...(isFollowing ? ["-F"] : [])]);
  let at: number | undefined;
  for await (const text of outputOf(argv, signal)) {
    // A line without a time, such as one of a stack trace, belongs to the one before it.
    at = timeOf(text) ?? at;
    yield { at, daemon, text };
  }
}

async function* readJournal(
  { name, kind, instance, systemd }: Unit,
  { lines, isFollowing, signal }: Selection & { signal: AbortSignal },
): AsyncGenerator<Entry> {
  const daemon = `${kind}-${instance}`;
  const command = ["journalctl", systemd.scope === "system" ? "--unit" : "--user-unit", name];
  const argv = [...command, "--quiet", "--all", "--output=short-unix"];
  // Without the right to read the journal, journalctl may succeed, and follow it in silence.
  const { stdout } = await runTool([...argv, "--lines=1"], { timeoutMs: READ_TIMEOUT_MS, signal });
  if (stdout === "") {
    const text = `\`${
      command.join(" ")
    }\` shows this user no lines; that may need the group systemd-journal`;
    return yield { at: undefined, daemon, text };
  }
  argv.push(`--lines=${lines}`, ...isFollowing ? ["--follow"] : []);
  let at: number | undefined;
  for await (const line of outputOf(argv, signal)) {
    const [prefix = "", seconds] = /^(\d+\.\d+) \S+ \S+: /.exec(line) ?? [];
    if (seconds) at = Math.floor(Number(seconds) * 1000);
    yield { at, daemon, text: line.slice(prefix.length) };
  }
}

async function* outputOf(
  [program, ...args]: readonly string[],
  signal: AbortSignal,
): AsyncGenerator<string> {
  // deno-lint-ignore masterd/run-tool -- following a log has no time limit
  const child = new Deno.Command(program!, { args, stdout: "piped", stderr: "piped", signal })
    .spawn();
  const errors = new Response(child.stderr).text();
  // No signal may reach a program that sudo runs, but tail also ends with its pipe.
  yield* readLines(child.stdout.pipeThrough(new TransformStream(), { signal }));
  const { success } = await child.status;
  signal.throwIfAborted();
  if (!success) throw new Error((await errors).trim());
}
