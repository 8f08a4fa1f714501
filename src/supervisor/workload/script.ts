/**
 * Runs the short programs of the operator: checks, hooks and notify commands.
 * @module
 */
import { resolve } from "node:path";
import { abandonAfter } from "../../base/async/abortable.ts";
import { describeError } from "../../base/log/logger.ts";
import { NICE_VARIABLE, normalPriority } from "../../os/priority.ts";
import { mayBeNewer, setLockLimit, trySignal } from "../../os/processes.ts";
import { SHELL_SETTINGS_VARIABLE, shellSettings } from "../../os/shell_settings.ts";
import type { Argv } from "../command_options.ts";
import { killAtExit } from "./script_killer.ts";
import { ScriptOutput } from "./script_output.ts";
import { killProcesses, markOf } from "./workload.ts";
import { quoteOutput } from "../../base/text/private_text.ts";

export interface Script {
  readonly argv: Argv;
  /** Added to that of this process. With a MASTERD_WORKLOAD_ID, what it leaves behind ends with that workload. */
  readonly environment: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  readonly cwd?: string;
  readonly input?: string;
}

export interface ScriptOptions {
  signal?: AbortSignal;
  /** Marks its processes, so that another process can find them. Random by default. */
  id?: string;
  /** Its ID is that of a command. After a timeout, the caller kills their processes together. */
  isPartOfCommand?: boolean;
  onSpawn?: (pid: number) => void;
  /** Called if it exits by itself, without a timeout or a signal. */
  onExit?: (code: number) => void;
  /** Gets the first lines of its output, also from processes that it leaves behind. Must not block. */
  onLine?: (line: string) => void;
  /** Gets the end of its output, which is then left out of the result. In a message, it needs `privateText()`. */
  onLastLines?: (lines: string[]) => void;
  /** Called with the exit of a script that has survived SIGKILL. */
  onSurvivor?: (exit: Promise<unknown>) => void;
}

/**
 * This thread waits until a new process has loaded its program, so a shell enters the directory and loads the script,
 * which may be on a dead file server. Without the variables, the script cannot be taken for its daemon.
 */
const LAUNCHER = "exec 2>&1; unset NOTIFY_SOCKET WATCHDOG_USEC WATCHDOG_PID MASTERD_UNIT " +
  `MASTERD_LOG_FILE MASTERD_READY_FILE MASTERD_SESSION_FILE ${NICE_VARIABLE} ${SHELL_SETTINGS_VARIABLE}; ` +
  // The caller may have exported a function with this name.
  'command cd -- "$1" || exit; shift; exec "$@"';
/** A process that hangs in a system call survives SIGKILL, and must not hold up the caller. */
const EXIT_LIMIT_MS = 1000;
const OUTPUT_LIMITS_MS = { unused: 5, needed: 200 };

/**
 * Runs a script once, with the privileges of this process. Returns why it has failed, with the end of its output; never
 * rejects. All its processes are killed after the timeout, when the signal aborts, or when the daemon dies. Those that
 * it leaves behind at its exit continue, because mail programs deliver in the background.
 */
export async function runScript(
  script: Script,
  options: ScriptOptions,
): Promise<string | undefined> {
  const { id = crypto.randomUUID(), onLine, onLastLines, signal } = options;
  try {
    signal?.throwIfAborted();
    const child = spawn(script, id);
    options.onSpawn?.(child.pid);
    // Whoever knows the ID kills the script before it runs the next one.
    using _ = options.id === undefined ? killAtExit(id) : undefined;
    const output = new ScriptOutput(child.stdout, onLine);
    const problem = await finish(child, script, { ...options, id });
    await output.untilEnd(OUTPUT_LIMITS_MS[problem || onLastLines ? "needed" : "unused"]);
    if (onLine === undefined || problem) await output.close();
    onLastLines?.(output.lastLines);
    return problem && !onLastLines ? problem + quoteOutput(output.summary) : problem;
  } catch (error) {
    return describeError(error);
  }
}

function spawn({ argv, environment, cwd = "", input }: Script, id: string): Deno.ChildProcess {
  // deno-lint-ignore masterd/run-tool -- the user's script is a workload, with streamed output
  const child = new Deno.Command("sh", {
    args: ["-c", LAUNCHER, "masterd-script", resolve(cwd), ...normalPriority(), ...argv],
    cwd: "/",
    env: { ...shellSettings(), ...environment, MASTERD_WORKLOAD_ID: id },
    detached: true,
    stdin: input === undefined ? "null" : "piped",
    stdout: "piped",
    stderr: "null",
  }).spawn();
  const mark = markOf({ id: environment.MASTERD_WORKLOAD_ID ?? id });
  if (!Number.isNaN(mark)) setLockLimit(child.pid, mark);
  return child;
}

async function finish(
  child: Deno.ChildProcess,
  { input, timeoutMs }: Script,
  options: ScriptOptions & { id: string },
): Promise<string | undefined> {
  // A script may exit without reading.
  const written = input !== undefined &&
    new Blob([input]).stream().pipeTo(child.stdin).catch(() => {});
  try {
    const [{ code, signal }] = await abandonAfter(
      () => Promise.all([child.status, written]),
      { act: "it", timeoutMs, signal: options.signal },
    );
    if (signal !== null) return `it was killed by ${signal}`;
    options.onExit?.(code);
    return code === 0 ? undefined : `its exit code is ${code}`;
  } catch (error) {
    await kill(child, options);
    return describeError(error);
  }
}

async function kill(
  child: Deno.ChildProcess,
  { id, isPartOfCommand, onSurvivor }: ScriptOptions & { id: string },
): Promise<void> {
  if (isPartOfCommand) return trySignal(-child.pid, "SIGKILL");
  const { signal } = new AbortController();
  // The group is killed even if the search fails.
  await killProcesses(
    { id },
    { group: child.pid, isSuspect: ({ pid }) => mayBeNewer(pid, child.pid), signal },
  ).catch(() => {});
  await abandonAfter(() => child.status, { act: "Its exit", timeoutMs: EXIT_LIMIT_MS })
    .catch(() => onSurvivor?.(child.status));
}
