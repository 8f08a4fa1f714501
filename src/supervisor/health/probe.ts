import type { Argv } from "../command_options.ts";
import { confined, type Confinement } from "../launch/confinement.ts";
import { runScript } from "../workload/script.ts";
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

/** Succeeds if the command exits with code 0. */
async function probeCommand(
  argv: Argv,
  { environment, timeoutMs, onSurvivor, signal }: ProbeOptions,
): Promise<void> {
  const problem = await runScript({ argv, environment, timeoutMs }, { onSurvivor, signal });
  if (problem !== undefined) throw new Error(problem[0]!.toUpperCase() + problem.slice(1));
}
