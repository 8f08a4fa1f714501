import { CONFIRMATION_LIMIT_MS } from "../../election/switchover/documents.ts";
import type { CommandOptions } from "../../supervisor/command_options.ts";
import type { HealthOptions } from "../../supervisor/health/health_checks.ts";
import type { ProbeTarget } from "../../supervisor/health/probe.ts";
import type { RestartOptions } from "../../supervisor/restart_policy.ts";

/** A command that a node keeps running. */
export interface CommandConfiguration extends Readonly<Omit<CommandOptions, "cwd" | "relay">> {
  readonly restart: Readonly<RestartOptions>;
  /** The variables with secrets that it inherits; all by default. */
  readonly secrets?: readonly string[];
}

/** The command that a master runs only while it is the leader. */
export interface JobmanagerCommand extends CommandConfiguration {
  /** That of the daemon by default. */
  readonly user?: string;
  /** With `hot`, it is started in advance and activated by the leader. */
  readonly standby: "cold" | "hot";
  /** The health check. Without it the command is ready as soon as it is started. */
  readonly ready?: ProbeTarget;
  readonly readyTimeoutMs: number;
  readonly health: Readonly<Pick<HealthOptions, "intervalMs" | "timeoutMs" | "failures">>;
  /** How long this master stays out of the election after it gave up leadership. */
  readonly coolDownMs: number;
  /** The port of its ZooKeeper relay; 0 for a free one, undefined for no relay. */
  readonly zookeeperPort?: number;
}

/** The command that runs on a worker. */
export interface TaskmanagerCommand extends CommandConfiguration {
  readonly onLeaderChange: "restart" | "signal" | "none";
}

/** The programs that must exist before a master is elected. A before-start hook may mount that of the command. */
export function requiredPrograms(
  { argv, beforeStart, afterStop }: JobmanagerCommand,
): { program: string; isHook: boolean }[] {
  const hooks = [beforeStart, afterStop].flatMap((hook) =>
    hook ? [{ program: hook.argv[0], isHook: true }] : []
  );
  return beforeStart ? hooks : [{ program: argv[0], isHook: false }, ...hooks];
}

/** The longest time that a planned stop can take. */
export function longestStopMs(command: CommandConfiguration | undefined): number {
  return (command?.stopTimeoutMs ?? 0) + (command?.afterStop?.timeoutMs ?? 0);
}

/** The longest time from an election until the command is ready. */
export function longestStartMs(command: JobmanagerCommand | undefined): number {
  return (command?.beforeStart?.timeoutMs ?? 0) + (command?.ready ? command.readyTimeoutMs : 0);
}

/** The default timeout of a switchover. */
export function switchoverTimeoutMs(command: JobmanagerCommand | undefined): number {
  return CONFIRMATION_LIMIT_MS + longestStopMs(command) + longestStartMs(command);
}
