import { LatestValue } from "../base/async/latest_value.ts";
import { runTogether } from "../base/async/run_together.ts";
import type { TaskmanagerCommand } from "../config/sections/worker_command.ts";
import type { LeaderInformation } from "../election/leadership.ts";
import type { Logger } from "../base/log/logger.ts";
import type { GuardSystem } from "../supervisor/guard/guard_system.ts";
import { runWithRestarts } from "../supervisor/restart_loop.ts";
import { Supervisor } from "../supervisor/supervisor.ts";
import type { RegistrationState } from "./registration.ts";
import { ServiceAddressFile } from "./service_address_file.ts";
import { aborted } from "../base/async/abortable.ts";
import type { AppliedConfiguration } from "../reload/live_configuration.ts";

export interface WorkerCommandOptions {
  command: TaskmanagerCommand;
  /** Replaces the timeouts of `command` after a reload. */
  applied?: LatestValue<AppliedConfiguration>;
  host: string;
  confDir: string;
  /** The path in MASTERD_SERVICE_ADDRESS_FILE. */
  addressPath: string;
  guard: readonly string[];
  logFile: string;
  logKept: number;
  logger: Logger;
  /** The processes of this host by default. */
  system?: GuardSystem;
}

/** What the worker knows about the leader. */
export interface FollowedLeader {
  leader: LatestValue<LeaderInformation | undefined>;
  registration: LatestValue<RegistrationState>;
}

/** Requests that a command looks up the leader again; by convention, SIGHUP means "reload". */
const LEADER_CHANGED_SIGNAL = "SIGHUP";

/**
 * Runs the command of a worker from its first registration until the signal aborts, also while there is no leader.
 * When the leader changes, the command is restarted or signaled, as configured.
 */
export async function runWorkerCommand(
  options: WorkerCommandOptions,
  followed: FollowedLeader,
  signal: AbortSignal,
): Promise<void> {
  const { command: { argv, stopGraceMs, stopTimeoutMs, stopSignal, logMaxBytes }, ...others } =
    options;
  const { guard, logFile, logKept, logger, system } = others;
  await using addressFile = new ServiceAddressFile(options.addressPath, logger);
  await using supervisor = new Supervisor({
    guard,
    command: { argv, stopGraceMs, stopTimeoutMs, stopSignal, logMaxBytes },
    logFile,
    logKept,
    logger,
    system,
  });
  const reconfigure = ({ configuration }: AppliedConfiguration) =>
    supervisor.reconfigure(configuration.taskmanager.command!);
  while (!signal.aborted) {
    const known = new LatestValue(await nextLeader(followed, undefined, signal));
    await addressFile.write(known.value.details?.serviceAddress);
    await runTogether([
      (signal) => options.applied?.follow(reconfigure, signal) ?? aborted(signal),
      (signal) => run(supervisor, known, options, signal),
      (signal) =>
        handleLeaderChanges(supervisor, { ...options, followed, known, addressFile }, signal),
    ], signal);
  }
}

async function run(
  supervisor: Supervisor,
  known: LatestValue<LeaderInformation>,
  options: WorkerCommandOptions,
  signal: AbortSignal,
): Promise<void> {
  const { command, logger } = options;
  const context = {
    // Evaluated at each start, so that a restarted command gets the current leader.
    get environment() {
      return workerEnvironment(known.value, options);
    },
    // The command of a worker does not depend on a lease.
    deadline: () => Infinity,
    onRenewal: () => () => {},
  };
  await runWithRestarts(supervisor, context, {
    restart: () => (options.applied?.value.configuration.taskmanager.command ?? command).restart,
    onState: () => {},
    logger,
    signal,
  });
}

/** Signals leader changes to the command if configured; returns when the command must be restarted. */
async function handleLeaderChanges(
  supervisor: Supervisor,
  { command, logger, followed, known, addressFile }: WorkerCommandOptions & {
    addressFile: ServiceAddressFile;
    followed: FollowedLeader;
    known: LatestValue<LeaderInformation>;
  },
  signal: AbortSignal,
): Promise<void> {
  while (true) {
    known.set(await nextLeader(followed, known.value, signal));
    const { address, details } = known.value;
    logger.info("the leader changed", { address, onLeaderChange: command.onLeaderChange });
    if (command.onLeaderChange === "restart") return;
    await addressFile.write(details?.serviceAddress);
    if (command.onLeaderChange === "signal") supervisor.signal(LEADER_CHANGED_SIGNAL);
  }
}

/** The next leader with which this worker is registered. */
async function nextLeader(
  { leader, registration }: FollowedLeader,
  known: LeaderInformation | undefined,
  signal: AbortSignal,
): Promise<LeaderInformation> {
  while (true) {
    const registered = await registration.until(
      (state): state is RegistrationState & { kind: "registered" } =>
        state.kind === "registered" && state.leaderSessionId !== known?.leaderSessionId,
      { signal },
    );
    const { value } = leader;
    if (value?.leaderSessionId === registered.leaderSessionId) return value;
    // One of the two values is outdated for a moment: wait until either changes.
    await runTogether([
      (signal) => leader.until((now) => now !== value, { signal }),
      (signal) => registration.until((now) => now !== registered, { signal }),
    ], signal);
    signal.throwIfAborted();
  }
}

function workerEnvironment(
  { leaderSessionId, address, details }: LeaderInformation,
  { host, confDir, addressPath }: WorkerCommandOptions,
): Record<string, string> {
  return {
    MASTERD_ROLE: "worker",
    MASTERD_LEADER_SESSION_ID: leaderSessionId,
    MASTERD_LEADER_ADDRESS: address,
    MASTERD_HOST: host,
    MASTERD_CONF_DIR: confDir,
    ...(details && {
      MASTERD_EPOCH: String(details.epoch),
      MASTERD_RPC_PORT: String(details.rpcPort),
      MASTERD_WEBUI_PORT: String(details.webuiPort),
    }),
    ...(details?.serviceAddress && {
      MASTERD_SERVICE_ADDRESS: details.serviceAddress,
      MASTERD_SERVICE_ADDRESS_FILE: addressPath,
    }),
  };
}
