import { defineKey } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";
import { ARGV } from "../values/argv.ts";
import { parseDelay, parsePositiveDuration } from "../values/duration.ts";
import { oneOf } from "../values/plain_values.ts";
import {
  type CommandConfiguration,
  parseStopSignal,
  resolveDelays,
  STOP_TIMEOUT_MS,
} from "./command_configuration.ts";

/** The command of the workers. */
export const KEYS = {
  taskmanagerCommand: defineKey("masterd.taskmanager.command", ARGV, {
    description: "Command that runs on each worker: program and arguments, without a shell.",
  }),
  taskmanagerOnLeaderChange: defineKey(
    "masterd.taskmanager.on-leader-change",
    oneOf("restart", "signal", "none"),
    {
      default: "restart",
      description:
        "What happens to a worker's command when the leader changes: restart, signal (SIGHUP) or none.",
    },
  ),
  taskmanagerStopGrace: defineKey("masterd.taskmanager.stop-grace", parseDelay, {
    description: "Default of masterd.taskmanager.stop-timeout.",
  }),
  taskmanagerStopTimeout: defineKey("masterd.taskmanager.stop-timeout", parseDelay, {
    description:
      "Time between the stop signal and SIGKILL in a planned stop of a worker's command. Default: stop-grace if that is set, otherwise 90 s.",
  }),
  taskmanagerStopSignal: defineKey("masterd.taskmanager.stop-signal", parseStopSignal, {
    default: "SIGTERM",
    description: "Signal that asks a worker's command to stop.",
  }),
  taskmanagerRestartDelay: defineKey("masterd.taskmanager.restart-delay", parsePositiveDuration, {
    default: "1 s",
    description: "Delay before a worker's command is restarted. Doubles with each restart.",
  }),
  taskmanagerRestartDelayMax: defineKey(
    "masterd.taskmanager.restart-delay-max",
    parsePositiveDuration,
    {
      default: "30 s",
      description: "Maximum restart delay of a worker's command.",
    },
  ),
  taskmanagerStableAfter: defineKey("masterd.taskmanager.stable-after", parsePositiveDuration, {
    default: "60 s",
    description:
      "Running time after which a worker's command is considered stable and its restart delay is reset.",
  }),
};

/** The command that runs on a worker. */
export interface TaskmanagerCommand extends CommandConfiguration {
  readonly onLeaderChange: "restart" | "signal" | "none";
}

export function resolveTaskmanager(
  resolver: SettingResolver,
  { logMaxBytes }: { logMaxBytes: number },
): TaskmanagerCommand | undefined {
  const argv = resolver.get(KEYS.taskmanagerCommand);
  const stopGraceMs = resolver.getOr(KEYS.taskmanagerStopGrace, STOP_TIMEOUT_MS);
  const command = {
    onLeaderChange: resolver.get(KEYS.taskmanagerOnLeaderChange),
    stopGraceMs,
    stopTimeoutMs: resolver.getOr(KEYS.taskmanagerStopTimeout, stopGraceMs),
    stopSignal: resolver.get(KEYS.taskmanagerStopSignal),
    logMaxBytes,
    restart: {
      ...resolveDelays(resolver, KEYS.taskmanagerRestartDelay, KEYS.taskmanagerRestartDelayMax),
      // No other node can take over from a worker, so it restarts its command without a limit.
      attempts: Infinity,
      stableAfterMs: resolver.get(KEYS.taskmanagerStableAfter),
    },
  };
  return argv && { argv, ...command };
}
