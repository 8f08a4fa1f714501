/**
 * Runs short programs. The calling thread waits until a new process has entered its directory and loaded its program,
 * and both can be on a disk that hangs. So each one starts as /bin/sh in `/`, and that shell does the rest.
 * @module
 */
import { resolve } from "node:path";
import { abandonAfter, abortable } from "../base/async/abortable.ts";
import { quoted } from "../base/text/shell_word.ts";
import { signalChild } from "./processes.ts";

export interface ToolOptions
  extends Pick<Deno.CommandOptions, "env" | "clearEnv" | "uid" | "gid" | "detached"> {
  /** Infinity only if the signal carries the limit. */
  timeoutMs: number;
  signal?: AbortSignal;
  /** Names the call in errors; by default the program. */
  act?: string;
  /** For arguments and programs of the user, which may be relative to it. */
  cwd?: string;
  input?: string;
  /** Rejects only when a killed program has ended, so that a loop collects no processes on a disk that hangs. */
  waitsForEnd?: boolean;
}

export interface ToolResult {
  readonly success: boolean;
  /** 127 if the program is missing. */
  readonly code: number;
  readonly stdout: string;
  readonly stdoutBytes: Uint8Array<ArrayBuffer>;
  readonly stderr: string;
}

/** Runs a program to its end. After the timeout or the signal, it kills the program and rejects. */
export async function runTool(argv: readonly string[], options: ToolOptions): Promise<ToolResult> {
  const { act = argv[0]!, timeoutMs, signal, input } = options;
  signal?.throwIfAborted();
  const child = spawn(argv, options);
  const ending = Promise.all([
    child.output(),
    // The exit code explains a broken pipe.
    input !== undefined && new Blob([input]).stream().pipeTo(child.stdin).catch(() => {}),
  ]);
  try {
    const [{ success, code, stdout, stderr }] = timeoutMs === Infinity
      ? await abortable(ending, signal)
      : await abandonAfter(() => ending, { act, timeoutMs, signal });
    const decode = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);
    return { success, code, stdout: decode(stdout), stdoutBytes: stdout, stderr: decode(stderr) };
  } catch (error) {
    signalChild(child, "SIGKILL");
    if (options.waitsForEnd) await abortable(ending, signal);
    throw error;
  }
}

/** Returns the output of a program that succeeds, or throws the first line of its errors. */
export async function toolOutput(argv: readonly string[], options: ToolOptions): Promise<string> {
  const { success, code, stdout, stderr } = await runTool(argv, options);
  if (success) return stdout;
  const { act = argv.join(" ") } = options;
  throw new Error(stderr.split("\n")[0] || `${act} failed with exit code ${code}`);
}

function spawn(argv: readonly string[], options: ToolOptions): Deno.ChildProcess {
  const { cwd, input, env, clearEnv, uid, gid, detached } = options;
  // A script needs no second shell, which would delay a failover.
  const isScript = argv[0] === "sh" && argv[1] === "-c";
  const [script, ...args] = isScript ? argv.slice(2) : ['exec "$@"', "sh", ...argv];
  const enter = cwd === undefined ? "" : `cd ${quoted(resolve(cwd))} || exit; `;
  return new Deno.Command("/bin/sh", {
    // With the variable, systemd's tools would report their own exit as that of the daemon.
    args: ["-c", `unset NOTIFY_SOCKET; ${enter}${script}`, ...args],
    cwd: "/",
    // A shell looks at these directories when it starts.
    env: { ...env, PWD: "/", OLDPWD: "/" },
    ...{ clearEnv, uid, gid, detached },
    stdin: input === undefined ? "null" : "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
}
