import type { Argv, Hook } from "../../supervisor/command_options.ts";
import { detachingWarnings } from "../../supervisor/workload/detaching.ts";
import type { ProbeTarget } from "../../supervisor/health/probe.ts";
import type { RestartOptions } from "../../supervisor/restart_policy.ts";
import type { JobmanagerCommand, TaskmanagerCommand } from "./command_configuration.ts";
import { COMMAND_KEYS as KEYS } from "./leader_command.ts";
import { argvWarnings } from "../values/argv_warnings.ts";
import type { DefaultedKey, Key } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";

/** As in systemd. */
const STOP_TIMEOUT_MS = 90_000;

const ALL_KEYS: readonly Key<unknown>[] = Object.values(KEYS);
const JOBMANAGER_KEYS = ALL_KEYS.filter(({ name }) => name.startsWith("masterd.jobmanager."));
const TASKMANAGER_KEYS = ALL_KEYS.filter(({ name }) => name.startsWith("masterd.taskmanager."));
const HEALTH_CHECK_KEYS = [
  KEYS.jobmanagerReadyTimeout,
  KEYS.jobmanagerHealthInterval,
  KEYS.jobmanagerHealthTimeout,
  KEYS.jobmanagerHealthFailures,
];

/** Resolves the settings of both commands. A command is undefined if its key is not set. */
export function resolveCommands(
  resolver: SettingResolver,
  timeouts: { sessionTimeoutMs: number; shutdownLimitMs: number },
): { jobmanager?: JobmanagerCommand; taskmanager?: TaskmanagerCommand } {
  const logMaxBytes = resolver.get(KEYS.commandLogSize);
  const jobmanager = resolveJobmanager(resolver, { ...timeouts, logMaxBytes });
  const taskmanager = resolveTaskmanager(resolver, { logMaxBytes });
  warnOfUnusedKeys(resolver);
  warnOfStopTimeout(resolver, [KEYS.jobmanagerStopTimeout, KEYS.jobmanagerStopGrace], {
    ...timeouts,
    ...jobmanager,
  });
  warnOfStopTimeout(resolver, [KEYS.taskmanagerStopTimeout, KEYS.taskmanagerStopGrace], {
    ...timeouts,
    ...taskmanager,
  });
  warnOfDetaching(resolver, jobmanager, taskmanager);
  warnOfArguments(resolver, KEYS.jobmanagerCommand, jobmanager?.argv);
  warnOfArguments(resolver, KEYS.taskmanagerCommand, taskmanager?.argv);
  const ready = jobmanager?.ready;
  if (ready?.kind === "command") warnOfArguments(resolver, KEYS.jobmanagerReady, ready.argv);
  if (jobmanager?.standby === "hot" && ready === undefined) {
    resolver.warn(
      KEYS.jobmanagerStandby,
      `a leader is published even if its command is still initializing; set ${KEYS.jobmanagerReady.name}`,
    );
  }
  const [user, secrets] = [resolver.get(KEYS.jobmanagerUser), resolver.get(KEYS.commandSecrets)];
  return {
    jobmanager: jobmanager &&
      { ...jobmanager, ...(user && { user, secrets: [] }), ...(secrets && { secrets }) },
    taskmanager: taskmanager && { ...taskmanager, ...(secrets && { secrets }) },
  };
}

function resolveJobmanager(
  resolver: SettingResolver,
  context: { sessionTimeoutMs: number; logMaxBytes: number },
): JobmanagerCommand | undefined {
  const argv = resolver.get(KEYS.jobmanagerCommand);
  const stopGraceMs = resolver.getOr(KEYS.jobmanagerStopGrace, context.sessionTimeoutMs / 4);
  const command = {
    standby: resolver.get(KEYS.jobmanagerStandby),
    ready: resolveHealthCheck(resolver),
    readyTimeoutMs: resolver.get(KEYS.jobmanagerReadyTimeout),
    health: {
      intervalMs: resolver.get(KEYS.jobmanagerHealthInterval),
      timeoutMs: resolver.get(KEYS.jobmanagerHealthTimeout),
      failures: resolver.get(KEYS.jobmanagerHealthFailures),
    },
    stopGraceMs,
    stopTimeoutMs: resolver.getOr(
      KEYS.jobmanagerStopTimeout,
      resolver.isSet(KEYS.jobmanagerStopGrace) ? stopGraceMs : STOP_TIMEOUT_MS,
    ),
    stopSignal: resolver.get(KEYS.jobmanagerStopSignal),
    beforeStart: resolveHook(
      resolver,
      KEYS.jobmanagerBeforeStart,
      KEYS.jobmanagerBeforeStartTimeout,
    ),
    afterStop: resolveHook(resolver, KEYS.jobmanagerAfterStop, KEYS.jobmanagerAfterStopTimeout),
    logMaxBytes: context.logMaxBytes,
    restart: {
      ...resolveDelays(resolver, KEYS.jobmanagerRestartDelay, KEYS.jobmanagerRestartDelayMax),
      attempts: resolver.get(KEYS.jobmanagerRestartAttempts),
      stableAfterMs: resolver.get(KEYS.jobmanagerStableAfter),
    },
    coolDownMs: resolver.get(KEYS.jobmanagerCoolDown),
    zookeeperPort: resolver.get(KEYS.jobmanagerZookeeperPort),
  };
  return argv && { argv, ...command };
}

function resolveHealthCheck(resolver: SettingResolver): ProbeTarget | undefined {
  const target = resolver.get(KEYS.jobmanagerReady);
  const caFile = resolver.get(KEYS.jobmanagerReadyCaFile);
  if (target?.kind === "http" && target.url.startsWith("https:")) return { ...target, caFile };
  resolver.warnOfUnused(
    [KEYS.jobmanagerReadyCaFile],
    `an https URL in ${KEYS.jobmanagerReady.name}`,
  );
  return target;
}

function resolveTaskmanager(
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

function resolveHook(
  resolver: SettingResolver,
  key: Key<Argv>,
  timeout: DefaultedKey<number>,
): Hook | undefined {
  const [argv, timeoutMs] = [resolver.get(key), resolver.get(timeout)];
  warnOfArguments(resolver, key, argv);
  if (!resolver.isSet(key) && resolver.isSet(KEYS.jobmanagerCommand)) {
    resolver.warnOfUnused([timeout], key.name);
  }
  return argv && { argv, timeoutMs };
}

function resolveDelays(
  resolver: SettingResolver,
  initial: DefaultedKey<number>,
  max: DefaultedKey<number>,
): Pick<RestartOptions, "initialDelayMs" | "maxDelayMs"> {
  const initialDelayMs = resolver.get(initial);
  const maxDelayMs = resolver.get(max);
  if (initialDelayMs > maxDelayMs) {
    const message = `the maximum delay, ${maxDelayMs} ms, is shorter than the initial one, ` +
      `${initialDelayMs} ms; write at least that`;
    resolver.addConflict([max, initial], message);
  }
  return { initialDelayMs, maxDelayMs };
}

function warnOfUnusedKeys(resolver: SettingResolver): void {
  const hasJobmanager = resolver.isSet(KEYS.jobmanagerCommand);
  const hasTaskmanager = resolver.isSet(KEYS.taskmanagerCommand);
  if (!hasJobmanager) {
    resolver.warnOfUnused(JOBMANAGER_KEYS, KEYS.jobmanagerCommand.name);
  } else if (!resolver.isSet(KEYS.jobmanagerReady)) {
    resolver.warnOfUnused(HEALTH_CHECK_KEYS, KEYS.jobmanagerReady.name);
  }
  if (!hasTaskmanager) resolver.warnOfUnused(TASKMANAGER_KEYS, KEYS.taskmanagerCommand.name);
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
    key: KEYS.jobmanagerAfterStop.name,
    isSet: jobmanager?.afterStop !== undefined,
  };
  const options = { afterStop, userKey: KEYS.jobmanagerUser.name };
  for (const message of detachingWarnings(jobmanager?.argv ?? [], options)) {
    resolver.warn(KEYS.jobmanagerCommand, message);
  }
  for (
    const message of detachingWarnings(jobmanager?.beforeStart?.argv ?? [], {
      afterStop,
      isHook: true,
    })
  ) resolver.warn(KEYS.jobmanagerBeforeStart, message);
  for (const message of detachingWarnings(taskmanager?.argv ?? [])) {
    resolver.warn(KEYS.taskmanagerCommand, message);
  }
}

function warnOfArguments(
  resolver: SettingResolver,
  key: Key<unknown>,
  argv: Argv | undefined,
): void {
  for (const message of argv ? argvWarnings(argv) : []) resolver.warn(key, message);
}
