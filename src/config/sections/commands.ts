import { detachingWarnings } from "../../supervisor/workload/detaching.ts";
import { invalidValue } from "../../base/config_error.ts";
import { defineKey, type Key } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";
import { parsePositiveDuration } from "../values/duration.ts";
import { sizeFrom } from "../values/memory_size.ts";
import { splitList } from "../values/plain_values.ts";
import { longestStopMs, warnOfArguments } from "./command_configuration.ts";
import {
  type JobmanagerCommand,
  KEYS as LEADER_KEYS,
  resolveJobmanager,
  runsOnLeader,
} from "./leader_command.ts";
import {
  KEYS as WORKER_KEYS,
  resolveTaskmanager,
  type TaskmanagerCommand,
} from "./worker_command.ts";

/** The settings that apply to the commands of both leaders and workers. */
export const KEYS = {
  commandSecrets: defineKey("masterd.command.secrets", parseVariableNames, {
    description:
      "Environment variables with secrets that commands inherit, separated by commas, or none. Default: all, but none for masterd.jobmanager.user.",
  }),
  commandLogSize: defineKey("masterd.command.log-size", sizeFrom(1024), {
    default: "64 mb",
    description: "Size at which the log file with a command's output is rotated.",
  }),
  shutdownTimeout: defineKey("cluster.services.shutdown-timeout", parsePositiveDuration, {
    default: "30 s",
    description:
      "Graceful shutdown timeout. Unless it is set, the stop timeout of the command is added, and the time that program units take to stop.",
  }),
};

const HEALTH_CHECK_KEYS = [
  LEADER_KEYS.jobmanagerReadyTimeout,
  LEADER_KEYS.jobmanagerHealthInterval,
  LEADER_KEYS.jobmanagerHealthTimeout,
  LEADER_KEYS.jobmanagerHealthFailures,
];

/** Resolves the settings of both commands. A command is undefined if its key is not set. */
export function resolveCommands(
  resolver: SettingResolver,
  { sessionTimeoutMs }: { sessionTimeoutMs: number },
): {
  jobmanager?: JobmanagerCommand;
  taskmanager?: TaskmanagerCommand;
  shutdownTimeoutMs: number;
  shutdownWaitsForUnits?: true;
} {
  const shutdownMs = resolver.get(KEYS.shutdownTimeout);
  const shutdownLimitMs = resolver.isSet(KEYS.shutdownTimeout) ? shutdownMs : Infinity;
  const logMaxBytes = resolver.get(KEYS.commandLogSize);
  const jobmanager = resolveJobmanager(resolver, { sessionTimeoutMs, logMaxBytes });
  const taskmanager = resolveTaskmanager(resolver, { logMaxBytes });
  warnOfUnusedKeys(resolver);
  const leaderStop = [LEADER_KEYS.jobmanagerStopTimeout, LEADER_KEYS.jobmanagerStopGrace];
  const workerStop = [WORKER_KEYS.taskmanagerStopTimeout, WORKER_KEYS.taskmanagerStopGrace];
  warnOfStopTimeout(resolver, leaderStop, { shutdownLimitMs, ...jobmanager });
  warnOfStopTimeout(resolver, workerStop, { shutdownLimitMs, ...taskmanager });
  warnOfDetaching(resolver, jobmanager, taskmanager);
  warnOfArguments(resolver, LEADER_KEYS.jobmanagerCommand, jobmanager?.argv);
  warnOfArguments(resolver, WORKER_KEYS.taskmanagerCommand, taskmanager?.argv);
  const ready = jobmanager?.ready;
  if (ready?.kind === "command") warnOfArguments(resolver, LEADER_KEYS.jobmanagerReady, ready.argv);
  if (jobmanager?.standby === "hot" && ready === undefined) {
    resolver.warn(
      LEADER_KEYS.jobmanagerStandby,
      `a leader is published even if its command is still initializing; set ${LEADER_KEYS.jobmanagerReady.name}`,
    );
  }
  const [user, secrets] = [
    resolver.get(LEADER_KEYS.jobmanagerUser),
    resolver.get(KEYS.commandSecrets),
  ];
  const stopMs = Math.max(longestStopMs(jobmanager), longestStopMs(taskmanager));
  return {
    shutdownTimeoutMs: Math.min(shutdownMs + stopMs, shutdownLimitMs),
    ...jobmanager?.units && shutdownLimitMs === Infinity && { shutdownWaitsForUnits: true },
    jobmanager: jobmanager &&
      { ...jobmanager, ...(user && { user, secrets: [] }), ...(secrets && { secrets }) },
    taskmanager: taskmanager && { ...taskmanager, ...(secrets && { secrets }) },
  };
}

function warnOfUnusedKeys(resolver: SettingResolver): void {
  const hasJobmanager = runsOnLeader(resolver);
  const hasTaskmanager = resolver.isSet(WORKER_KEYS.taskmanagerCommand);
  if (!hasJobmanager) {
    // init writes these as a part of the timing, for a command that may be added later.
    const timing: Key<unknown>[] = [
      LEADER_KEYS.jobmanagerStopGrace,
      LEADER_KEYS.jobmanagerStopTimeout,
    ];
    const keys = Object.values(LEADER_KEYS).filter((key) => !timing.includes(key));
    resolver.warnOfUnused(keys, LEADER_KEYS.jobmanagerCommand.name);
  } else if (!resolver.isSet(LEADER_KEYS.jobmanagerReady)) {
    // ready-timeout also limits the start of units.
    const keys = HEALTH_CHECK_KEYS.filter((key) =>
      key !== LEADER_KEYS.jobmanagerReadyTimeout || !resolver.isSet(LEADER_KEYS.jobmanagerUnits)
    );
    resolver.warnOfUnused(keys, LEADER_KEYS.jobmanagerReady.name);
  }
  if (!hasTaskmanager) {
    resolver.warnOfUnused(Object.values(WORKER_KEYS), WORKER_KEYS.taskmanagerCommand.name);
  }
  if (!hasJobmanager && !hasTaskmanager) {
    resolver.warnOfUnused([KEYS.commandLogSize, KEYS.commandSecrets], "a command");
  }
}

// When a daemon is stopped, a configured shutdown timeout also limits the stop of its command.
function warnOfStopTimeout(
  resolver: SettingResolver,
  keys: readonly Key<number>[],
  { stopTimeoutMs = 0, shutdownLimitMs }: { stopTimeoutMs?: number; shutdownLimitMs: number },
): void {
  const key = keys.find((key) => resolver.isSet(key));
  if (key === undefined || stopTimeoutMs < shutdownLimitMs) return;
  resolver.warn(
    key,
    `${stopTimeoutMs} ms are not shorter than cluster.services.shutdown-timeout, ` +
      `${shutdownLimitMs} ms, after which the command is killed; write less, or a longer timeout`,
  );
}

function warnOfDetaching(
  resolver: SettingResolver,
  jobmanager: JobmanagerCommand | undefined,
  taskmanager: TaskmanagerCommand | undefined,
): void {
  const afterStop = {
    key: LEADER_KEYS.jobmanagerAfterStop.name,
    isSet: jobmanager?.cleanup !== undefined,
  };
  const warn = (key: Key<unknown>, ...command: Parameters<typeof detachingWarnings>) => {
    for (const message of detachingWarnings(...command)) resolver.warn(key, message);
  };
  const { jobmanagerCommand, jobmanagerBeforeStart, jobmanagerUser } = LEADER_KEYS;
  warn(jobmanagerCommand, jobmanager?.argv ?? [], { afterStop, userKey: jobmanagerUser.name });
  warn(jobmanagerBeforeStart, jobmanager?.beforeStart?.argv ?? [], { afterStop, isHook: true });
  warn(WORKER_KEYS.taskmanagerCommand, taskmanager?.argv ?? []);
}

function parseVariableNames(text: string): string[] {
  const names = splitList(text).filter((name) => name !== "none");
  if (names.every((name) => /^[\w.-]+$/.test(name))) return names;
  throw invalidValue("******", "is not a list of names; write for example DB_PASSWORD, API_TOKEN");
}
