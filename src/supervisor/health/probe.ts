import { abandonAfter, abortable } from "../../base/async/abortable.ts";
import { describeError } from "../../base/log/logger.ts";
import type { Argv } from "../command_options.ts";
import { confined, type Confinement } from "../launch/confinement.ts";
import { CheckOutput } from "../workload/script_output.ts";
import {
  type NetworkProbeOptions,
  type PortTarget,
  probeHttp,
  probeTcp,
  type UrlTarget,
} from "./network_probe.ts";
import { TimeLimit } from "../../base/async/time_limit.ts";

/** The port, URL or command of a health check. */
export type ProbeTarget =
  | PortTarget
  | UrlTarget
  | { readonly kind: "command"; readonly argv: Argv; readonly confinement?: Confinement };

export interface ProbeOptions extends NetworkProbeOptions {
  /** The environment of the checked command; a check command gets it, too. */
  environment: Readonly<Record<string, string>>;
  timeoutMs: number;
  /** Called with the exit of a check command that has survived SIGKILL. */
  onSurvivor?: (exit: Promise<unknown>) => void;
}

/** Checks once: rejects with the problem, after the timeout, or with the signal's reason. */
export async function probe(target: ProbeTarget, options: ProbeOptions): Promise<void> {
  const { timeoutMs, signal } = options;
  const reason = new Error(`No answer within ${timeoutMs} ms`);
  using limit = new TimeLimit({ ms: timeoutMs, reason, signal });
  try {
    await ask(target, { ...options, signal: limit.signal });
  } catch (cause) {
    signal.throwIfAborted();
    throw new Error(`The check of ${describeProbe(target)} failed`, { cause });
  }
}

/** The target as messages name it. */
export function describeProbe(target: ProbeTarget): string {
  switch (target.kind) {
    case "tcp":
      return `${target.host.includes(":") ? `[${target.host}]` : target.host}:${target.port}`;
    case "http":
      return target.url;
    case "command":
      return target.argv.join(" ");
  }
}

function ask(target: ProbeTarget, options: ProbeOptions): Promise<void> {
  switch (target.kind) {
    case "tcp":
      return probeTcp(target, options);
    case "http":
      return probeHttp(target, options);
    case "command":
      return probeCommand(confined(target.argv, target.confinement ?? {}), options);
  }
}

// A probe that survives SIGKILL for a while must not delay the end of the check.
const KILL_LIMIT_MS = 1000;

/** Succeeds if the command exits with code 0. When the signal aborts, its process group is killed. */
async function probeCommand(
  argv: Argv,
  options: ProbeOptions,
): Promise<void> {
  const { environment, signal } = options;
  signal.throwIfAborted();
  // This thread waits until the program is loaded, and the script of a check may be on a dead file server.
  const child = new Deno.Command("sh", {
    args: ["-c", 'exec "$@"', "masterd-check", ...argv],
    env: environment,
    // In its own process group, so that the kill includes the processes that it started.
    detached: true,
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  await using output = new CheckOutput([child.stdout, child.stderr]);
  try {
    requireSuccess(await abortable(child.status, signal));
  } catch (error) {
    if (signal.aborted) await kill(child, options);
    const text = await output.end();
    throw text === "" ? error : new Error(`${describeError(error as Error)}; its output: ${text}`);
  }
}

function requireSuccess({ code, signal }: Deno.CommandStatus): void {
  if (signal !== null) throw new Error(`It was killed by ${signal}`);
  if (code !== 0) throw new Error(`Its exit code is ${code}`);
}

async function kill(child: Deno.ChildProcess, { onSurvivor }: ProbeOptions): Promise<void> {
  try {
    Deno.kill(-child.pid, "SIGKILL");
    await abandonAfter(() => child.status, { act: "Killing it", timeoutMs: KILL_LIMIT_MS });
  } catch {
    // It has exited or cannot be killed. The check has ended in either case.
    onSurvivor?.(child.status);
  }
}
