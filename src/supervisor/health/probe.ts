import { formatHost } from "../../net/ip_address.ts";
import type { Argv } from "../command_options.ts";
import { confined, type Confinement } from "../launch/confinement.ts";
import { runScript } from "../workload/script.ts";
import { detectStall, isStalled, SUBSTITUTE_DIRECTORY } from "../workload/working_directory.ts";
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

/** The check commands whose last exit in the working directory was a failure. */
const failingCommands = new Set<string>();

/** Checks once: rejects with the problem, after the timeout, or with the signal's reason. */
export async function probe(target: ProbeTarget, options: ProbeOptions): Promise<void> {
  try {
    switch (target.kind) {
      case "tcp":
        return await limited(options, (options) => probeTcp(target, options));
      case "http":
        return await limited(options, (options) => probeHttp(target, options));
      case "command":
        return await probeCommand(confined(target.argv, target.confinement ?? {}), options);
    }
  } catch (cause) {
    options.signal.throwIfAborted();
    throw new Error(`The check of ${describeProbe(target)} failed`, { cause });
  }
}

/** The target as messages name it. */
export function describeProbe(target: ProbeTarget): string {
  switch (target.kind) {
    case "tcp":
      return `${formatHost(target.host)}:${target.port}`;
    case "http":
      return target.url;
    case "command":
      return target.argv.join(" ");
  }
}

async function limited<T>(
  options: ProbeOptions,
  ask: (options: ProbeOptions) => Promise<T>,
): Promise<T> {
  const { timeoutMs, signal } = options;
  const reason = new Error(`No answer within ${timeoutMs} ms`);
  using limit = new TimeLimit({ ms: timeoutMs, reason, signal });
  return await ask({ ...options, signal: limit.signal });
}

/** Succeeds if the command exits with code 0. */
async function probeCommand(argv: Argv, options: ProbeOptions): Promise<void> {
  const problem = await (isStalled() ? runDuringStall : runInWorkingDirectory)(argv, options);
  if (problem !== undefined) throw new Error(problem[0]!.toUpperCase() + problem.slice(1));
}

async function runInWorkingDirectory(
  argv: Argv,
  options: ProbeOptions,
): Promise<string | undefined> {
  let hasExited = false;
  let survivor: Promise<unknown> | undefined;
  const problem = await limited(
    options,
    ({ environment, timeoutMs, signal }) =>
      runScript(
        { argv, environment, timeoutMs },
        { onExit: () => hasExited = true, onSurvivor: (exit) => survivor = exit, signal },
      ),
  );
  // A stall leaves at most one survivor, which must not prevent the next checks.
  if (!hasExited && await detectStall(options.signal)) return await runDuringStall(argv, options);
  if (survivor !== undefined) options.onSurvivor?.(survivor);
  if (problem === undefined) failingCommands.delete(argv.join(" "));
  else if (hasExited) failingCommands.add(argv.join(" "));
  return problem;
}

/** Only a check that needs the working directory starts to fail because that hangs. */
async function runDuringStall(argv: Argv, options: ProbeOptions): Promise<string | undefined> {
  // Otherwise `test ! -e drained` would pass because it cannot see the file.
  const problem = failingCommands.has(argv.join(" "))
    ? "the check has failed before"
    : await limited(
      options,
      ({ environment, timeoutMs, onSurvivor, signal }) =>
        runScript(
          { argv, environment, timeoutMs, cwd: SUBSTITUTE_DIRECTORY },
          { onSurvivor, signal },
        ),
    );
  return problem && `the working directory does not respond: ${problem}`;
}
