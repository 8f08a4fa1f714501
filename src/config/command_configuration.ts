import type { CommandOptions } from "../process/command_options.ts";
import type { HealthOptions } from "../process/health_checks.ts";
import type { ProbeTarget } from "../process/probe.ts";
import type { RestartOptions } from "../process/restart_policy.ts";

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
