import { abandonAfter } from "../base/async/abortable.ts";
import { shortText } from "../base/text/printable.ts";
import { toolOutput } from "../os/run_tool.ts";

/** What the output of a run says about its end. */
export interface CrashCause {
  /** The root cause, on one line. */
  cause: string;
  /** Whether a JobManager failed to take over the jobs. */
  isOfRecovery: boolean;
  /** The job that it could not recover. */
  jobId?: string;
}

const MAX_BYTES = 256 * 1024;
const TIMEOUT_MS = 5000;
const SHUTDOWN_MS = 60_000;

const LOG_LINE = /^\d{4}-\d\d-\d\d[ T][\d:,.]+ +(?<level>[A-Z]+) +\S+ .*?- (?<message>.*)/;
const EXCEPTION =
  /^(?:Caused by: |Exception in thread ".*?" )?(?:[\w$]+\.)+(?<text>[\w$]*(?:Exception|Error|Throwable)\b.*)/;
const JVM_FAILURE =
  /^(?:# +|Terminating due to java\.lang\.)((?:SIG[A-Z]+|There is insufficient memory|Internal Error|OutOfMemoryError)\b.*)/m;
const RECOVERY =
  /Could not (?:recover job|start recovered job|retrieve (?:submitted|(?:Job|Application)Results))|JobMaster for job \w+ failed/;
const UNRECOVERED_JOB =
  /(?:Could not (?:recover job with job id|start recovered job)|JobMaster for job) ([0-9a-f]{32})\b/;
/** What Flink's scripts and the JVM print before, or after, the actual reason. */
const NOISE =
  /^(?:\s|$|Starting \w+ as a console|Setting \w+=|Picked up |WARNING: |Error: (?:A fatal exception|Could not create the Java)|\[ERROR\] (?:The execution result|Could not get JVM|Raw output))/;

/** The files to which a run writes, from their ends at its start. Only other threads and processes access them. */
export class RunOutput {
  readonly #files: readonly { path: string; before?: Deno.FileInfo }[];

  /** Call it before the run starts. */
  static async mark(
    files: { logFile: string; outputFile: string },
    { signal }: { signal: AbortSignal },
  ): Promise<RunOutput> {
    const mark = async (path: string) => ({ path, before: await infoOf(path, signal) });
    return new RunOutput(await Promise.all([files.logFile, files.outputFile].map(mark)));
  }

  private constructor(files: readonly { path: string; before?: Deno.FileInfo }[]) {
    this.#files = files;
  }

  /** Undefined if the files show no cause, or cannot be read. */
  async cause({ signal }: { signal: AbortSignal }): Promise<CrashCause | undefined> {
    const [log, output] = await Promise.all(this.#files.map(async ({ path, before }) => {
      const now = await infoOf(path, signal);
      if (now === undefined) return "";
      const start = now.ino === before?.ino && now.size >= before.size ? before.size : 0;
      return await tail(path, { bytes: Math.min(now.size - start, MAX_BYTES), signal });
    }));
    return crashCause({ log: log!, output: output! });
  }
}

/** How many processes the kernel has killed for lack of memory; NaN if that is unknown. */
export async function countOomKills({ signal }: { signal: AbortSignal }): Promise<number> {
  return Number(
    /^oom_kill (\d+)/m.exec(await tail("/proc/vmstat", { bytes: MAX_BYTES, signal }))?.[1],
  );
}

/** Flink logs a fatal error. Before its logging works, and if the JVM dies, the cause is in the output. */
export function crashCause(
  { log, output }: { log: string; output: string },
): CrashCause | undefined {
  const errors = loggedErrors(log);
  // The shutdown after a fatal error can log further errors.
  const fatal = errors.find((text) => /^.*(?:fatal|could not start cluster)/i.test(text)) ??
    errors.at(-1) ?? "";
  const cause = JVM_FAILURE.exec(output)?.[1] ??
    (fatal ? rootCause(fatal) ?? fatal.split("\n")[0] : causeWithoutError({ log, output }));
  if (cause === undefined) return undefined;
  const jobId = UNRECOVERED_JOB.exec(fatal)?.[1];
  return { cause: shortText(cause.trim()), isOfRecovery: RECOVERY.test(fatal), jobId };
}

function causeWithoutError({ log, output }: { log: string; output: string }): string | undefined {
  if (log === "") {
    return rootCause(output) ?? output.split("\n").findLast((line) => !NOISE.test(line));
  }
  // In a log of the usual layout, the other exceptions were harmless, and the output is that of jobs.
  return log.split("\n").some((line) => LOG_LINE.test(line)) ? undefined : rootCause(log);
}

/** The innermost exception of the last Java stack trace that has a message, without its package. */
export function rootCause(trace: string): string | undefined {
  const exceptions = trace.split("\n").flatMap((line) => EXCEPTION.exec(line)?.groups?.text ?? []);
  const cause = exceptions.findLast((text) => text.includes(": ")) ?? exceptions.at(-1);
  return cause && shortText(cause.trim());
}

/** The message and stack trace of each entry with the level ERROR, in the last minute of the log. */
function loggedErrors(log: string): string[] {
  const entries = log.split(/\n(?=\d{4}-\d\d-\d\d[ T])/);
  const timeOf = (entry: string) => Date.parse(entry.slice(0, "2025-01-02 03:04:05".length));
  return entries.flatMap((entry) => {
    const found = LOG_LINE.exec(entry);
    const { level, message } = found?.groups ?? {};
    if (level !== "ERROR" && level !== "FATAL") return [];
    return timeOf(entries.at(-1)!) - timeOf(entry) > SHUTDOWN_MS
      ? []
      : [message + entry.slice(found![0].length)];
  });
}

function infoOf(path: string, signal: AbortSignal): Promise<Deno.FileInfo | undefined> {
  return abandonAfter(() => Deno.stat(path), { act: "Reading", timeoutMs: TIMEOUT_MS, signal })
    .catch(() => undefined);
}

function tail(
  path: string,
  { bytes, signal }: { bytes: number; signal: AbortSignal },
): Promise<string> {
  const argv = ["tail", "-c", `${bytes}`, "--", path];
  return toolOutput(argv, { timeoutMs: TIMEOUT_MS, signal }).catch(() => "");
}
