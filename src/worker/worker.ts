import { join } from "node:path";
import { aborted } from "../base/async/abortable.ts";
import { AnySignal } from "../base/async/any_signal.ts";
import { LatestValue } from "../base/async/latest_value.ts";
import { runTogether, type Service } from "../base/async/run_together.ts";
import type { Configuration } from "../config/configuration.ts";
import { withheldVariables } from "../config/command_confinement.ts";
import { createDirectory } from "../base/file_error.ts";
import { forwardToLeader, listenWhenFree } from "../forwarder/forwarder.ts";
import { openHighAvailabilityServices } from "../coordination/open.ts";
import { followLeader } from "../coordination/leader_follower.ts";
import { announce } from "../os/lifetime.ts";
import { ownProgram } from "../os/own_program.ts";
import { reportToServiceManager, type ServiceManager } from "../os/systemd/service_manager.ts";
import { workerStatusLine } from "../master/status_line.ts";
import { TokenFile } from "../api/access/token_file.ts";
import type { LeaderInformation } from "../election/leadership.ts";
import type { Logger } from "../base/log/logger.ts";
import { guardOptions } from "../supervisor/launch/confinement.ts";
import { limitUnregistered, registerWithLeaders, type RegistrationState } from "./registration.ts";
import { type FollowedLeader, runWorkerCommand } from "./worker_command.ts";
import type { Reloads } from "../reload/live_configuration.ts";

export interface WorkerOptions {
  /** As it was at the start. */
  configuration: Configuration;
  reloads?: Reloads;
  /** The name of this host, unless the configuration sets one. */
  hostname: string;
  logger: Logger;
  /** Called with the worker ID when this worker has started to follow the leader. */
  ready?: (workerId: string) => Promise<void>;
  openServices?: typeof openHighAvailabilityServices;
  serviceManager?: ServiceManager;
}

/** The life of a worker: follows the leader, stays registered with it and runs the command, until the signal aborts. */
export async function runWorker(
  options: WorkerOptions,
  signal: AbortSignal,
): Promise<void> {
  const { configuration, hostname, logger, ready } = options;
  const open = options.openServices ?? openHighAvailabilityServices;
  const tokenFile = await TokenFile.open(configuration.tokenFile, "worker");
  await using services = await open(configuration, { logger, signal });
  const leader = new LatestValue<LeaderInformation | undefined>(undefined);
  const registration = new LatestValue<RegistrationState>({ kind: "unregistered" });
  const host = configuration.taskmanager.host ?? hostname;
  const worker = { workerId: crypto.randomUUID(), host, pid: Deno.pid };
  const registrationOptions = {
    worker,
    configuration,
    tls: configuration.http.internalTls?.client,
    token: () => tokenFile?.tokens.for("worker"),
    state: registration,
    drift: options.reloads?.drift,
    stopping: signal,
    logger,
  };
  logger.info("worker started", worker);
  const work: Service[] = [
    (signal) => registerWithLeaders(leader, registrationOptions, signal),
    (signal) =>
      limitUnregistered(registration, configuration.taskmanager.registrationTimeoutMs, signal),
    (signal) => runCommand({ ...options, host }, { leader, registration }, signal),
    (signal) => tokenFile?.watch({ logger }, signal) ?? aborted(signal),
    (signal) => announce(ready, worker.workerId, signal),
    (signal) =>
      reportToServiceManager(options.serviceManager, {
        services,
        describe: () =>
          workerStatusLine({
            registration: registration.value,
            leader: leader.value,
            connection: services.connection.value,
          }),
      }, signal),
  ];
  // The forwarded port outlasts the command, which may need the leader while it stops.
  await runTogether([
    (signal) => followLeader({ services, leader, logger }, signal),
    (signal) => forward(options, leader, signal),
    async (failed) => {
      using either = new AnySignal([signal, failed]);
      await runTogether(work, either.signal);
    },
  ], new AbortController().signal);
}

async function forward(
  { configuration: { service }, logger }: WorkerOptions,
  leader: FollowedLeader["leader"],
  signal: AbortSignal,
): Promise<void> {
  if (service.forward === undefined) return await aborted(signal);
  using listener = await listenWhenFree(service.forward, { logger, signal });
  await forwardToLeader(listener, { leader, holdTimeoutMs: service.holdTimeoutMs, logger }, signal);
}

async function runCommand(
  { configuration, reloads, hostname, host, logger }: WorkerOptions & { host: string },
  followed: FollowedLeader,
  signal: AbortSignal,
): Promise<void> {
  const { confDir, taskmanager: { command }, env: { logDir, logMax, pidDir } } = configuration;
  if (command === undefined) return await aborted(signal);
  await createDirectory(logDir);
  const withheld = await withheldVariables(command.secrets);
  await runWorkerCommand(
    {
      command,
      applied: reloads?.applied,
      host,
      confDir,
      addressPath: join(pidDir, `masterd-${hostname}-${Deno.pid}.address`),
      guard: [...ownProgram(), "guard", ...guardOptions({ withheld })],
      logFile: join(logDir, `masterd-taskmanager-${hostname}-command.log`),
      logKept: logMax,
      logger: logger.named("command"),
    },
    followed,
    signal,
  );
}
