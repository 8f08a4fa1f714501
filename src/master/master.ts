import { aborted } from "../base/async/abortable.ts";
import { LatestValue } from "../base/async/latest_value.ts";
import { runTogether } from "../base/async/run_together.ts";
import { MAX_WORKERS } from "../diagnosis/cluster_document.ts";
import { type Reloads, withoutReloads } from "../reload/live_configuration.ts";
import type { Configuration } from "../config/configuration.ts";
import { serviceAddressOn } from "../config/sections/service.ts";
import { leaderConfinement } from "../config/command_confinement.ts";
import { loadHighAvailability, type OpenServices } from "../coordination/open.ts";
import type { HighAvailabilityServices, SessionSource } from "../coordination/services.ts";
import { followLeader } from "../coordination/leader_follower.ts";
import { announce } from "../os/lifetime.ts";
import { reportToServiceManager, type ServiceManager } from "../os/systemd/service_manager.ts";
import { Standing, type StandingOptions } from "./standing.ts";
import { statusLine } from "./status_line.ts";
import { statusToken, TokenFile } from "../api/access/token_file.ts";
import { WebClient } from "../api/client/web_client.ts";
import type { FailsafeMember } from "../election/failsafe/member.ts";
import {
  isHeld,
  type LeaderAddress,
  leaderAddress,
  type LeaderInformation,
} from "../election/leadership.ts";
import type { NodeStatus } from "../api/status.ts";
import type { DaemonLog } from "../os/log/daemon_log.ts";
import type { Logger } from "../base/log/logger.ts";
import { watchDeadline } from "../os/alarm.ts";
import type { Confinement } from "../supervisor/launch/confinement.ts";
import { AccessControl } from "./access/access_control.ts";
import { type ClusterWatch, openClusterWatch } from "./cluster_feed/open.ts";
import { openMember } from "./failsafe_calls.ts";
import { HostWatch } from "./host_watch.ts";
import type { LeaderHeartbeat } from "./history/leader_heartbeat.ts";
import { effectiveCommand, type LeaderCommand, openLeaderCommand } from "./leader_command.ts";
import { type Candidate, takePartInElections } from "./leader_lifecycle.ts";
import { type MasterObserver, observeTogether } from "./master_observer.ts";
import type { CommandMemory } from "./metrics/command_memory.ts";
import type { MasterMetrics } from "./metrics/master_metrics.ts";
import type { MeasuredFacts } from "./metrics/status_gauges.ts";
import type { NodeAddress } from "./possible_addresses.ts";
import { describeNode, StartTime } from "./node_status.ts";
import { Notifications } from "./notify/notifications.ts";
import type { ProgramService } from "./program/service.ts";
import { type Obstacle, watchProgram } from "./program_watch.ts";
import { MasterRole } from "./role.ts";
import { claimRpcServer, claimWebServer, connectionLimits, openCommandServer } from "./ports.ts";
import { rpcAnswer, webAnswer } from "./routes.ts";
import { openSessionRecorder } from "../supervisor/release/session_recorder.ts";
import { openStateService } from "./state/open_state.ts";
import type { StateService } from "./state/state_service.ts";
import { openSwitchoverService } from "../switchover/switchover_service.ts";
import { addressRemovalOf } from "../diagnosis/preflight/lease_check.ts";
import { ownProgram } from "../os/own_program.ts";
import { VirtualIps } from "../supervisor/virtual_ip/virtual_ips.ts";
import { WorkerRegistry } from "./worker_registry.ts";

export interface MasterOptions {
  /** As it was at the start. */
  configuration: Configuration;
  reloads?: Reloads;
  /** The possible addresses of the web UI, in order of preference; at least one. */
  addresses: readonly NodeAddress[];
  logger: Logger;
  /** Where the logger writes. */
  log?: DaemonLog;
  homeDir?: string;
  /** Called with the status URL once this master serves and takes part in elections. */
  ready?: (statusUrl: string) => Promise<void>;
  serviceManager?: ServiceManager;
  loadServices?: typeof loadHighAvailability;
  /** The session file, with which others release the session if this master dies. */
  sessionFile?: string;
  /** Timeouts and pauses of the election. */
  election?: Pick<Candidate, "stepTimeoutMs" | "pauses">;
}

/**
 * The life of a master: binds its ports, opens what it needs, serves until the signal aborts, and then closes
 * everything in reverse order. What it does as a leader is in leader_lifecycle.ts.
 */
export async function runMaster(options: MasterOptions, signal: AbortSignal): Promise<void> {
  const { configuration, logger } = options;
  const openServices = await (options.loadServices ?? loadHighAvailability)(configuration);
  const { isReadProtected } = configuration;
  const tokenFile = await TokenFile.open(
    configuration.tokenFile,
    isReadProtected ? "read" : undefined,
  );
  const confinement = await leaderConfinement(configuration);
  const { applied, checks } = options.reloads ?? withoutReloads(configuration);
  const masterCount = new LatestValue(applied.value.masters.length);
  const switchovers = openSwitchoverService(options);
  const webClient = new WebClient(
    configuration,
    () => statusToken(tokenFile?.tokens, configuration),
  );
  const limits = connectionLimits(configuration.http);

  // These report what the master does, and ask it for its status. They only do so once it exists.
  const metrics = await openMetrics(() => master.measure({ maxWorkers: 0 }));
  const watch = await openClusterWatch({
    ...options,
    applied,
    web: webClient,
    acceptsSwitchovers: switchovers !== undefined,
    own: () => master.measure({ maxWorkers: MAX_WORKERS }),
    role: () => master.role.name,
  });
  const notifications = new Notifications({
    applied,
    status: () => master.status({ maxWorkers: 0 }),
    snapshot: watch.snapshot,
    logger: logger.named("notify"),
  });
  const observer = observeTogether([metrics, watch.observer, notifications], logger);
  const workers = openWorkerRegistry(options, observer);
  const state = () => master.components?.state;
  const access = new AccessControl({
    tokenFile,
    isReadProtected,
    isCommandToken: (token): boolean => state()?.isCommandToken(token) ?? false,
    audit: watch.audit,
  });

  await using stack = new AsyncDisposableStack();
  // Requests are answered only after the master was created: nothing is awaited until then.
  const { server: web, host } = claimWebServer({
    ...options,
    limits,
    answer: webAnswer({
      link: (master) => webClient.link(master),
      status: (options) => master.status(options),
      role: () => master.role.name,
      cluster: watch.calls,
      metrics: async () => metrics.read(await watch.findings()),
      switchovers,
      program: switchovers && { configuration: () => applied.value.configuration, logger, signal },
      member: () => member,
      access,
    }),
  });
  stack.use(web);
  stack.use(watch);
  stack.use(switchovers);
  const answer = rpcAnswer({ configuration, workers, state, access });
  const rpc = stack.use(claimRpcServer({ ...options, limits, answer }));
  const commandPort = stack.use(openCommandServer({ ...options, limits, answer }))?.port;
  const address: LeaderAddress = {
    host,
    webuiPort: web.port,
    rpcPort: rpc.port,
    ...(configuration.http.restTls && { scheme: "https" }),
    ...serviceAddressOn(host, configuration.service.address),
  };
  // Promises need no ZooKeeper. During an outage, the steps below can take longer than the leader can wait.
  const member: FailsafeMember | undefined = openMember({
    ...options,
    address: { host, port: web.port },
    masters: () => applied.value.masters,
    web: webClient,
    tokenFile,
  });
  const master: Master = new Master({
    ...options,
    member,
    address,
    observer,
    workers,
    confinement,
    settings: () => applied.value,
    commandMemory: metrics.commandMemory,
    notifications,
  });
  logger.info("master bound", { ...address });
  using _ = master.role.stopWith(signal);

  const components = await openComponents(options, {
    openServices,
    member,
    masterCount,
    confinement,
    commandPort,
    master,
    metrics,
    watch,
    stack,
    signal,
  });
  const onChange = isReadProtected ? watch.endStreams : undefined;
  const { command } = components;
  const commandOf = (configuration: Configuration) => effectiveCommand(configuration, confinement)!;
  if (command) checks.push((next, signal) => command.tryHealthCheck(commandOf(next), signal));
  checks.push(() => Promise.resolve(notifications.reloaded()));
  const reconfigure = ({ configuration, masters }: typeof applied.value) => {
    masterCount.set(masters.length);
    command?.reconfigure(commandOf(configuration));
    switchovers?.reconfigure(configuration);
  };
  await runTogether([
    (signal) => applied.follow(reconfigure, signal),
    (signal) => master.serve(components, signal),
    (signal) => tokenFile?.watch({ logger, onChange }, signal) ?? aborted(signal),
    (signal) => watch.audit.run(signal),
  ], signal);
}

/** The components that a master opens after binding its ports. */
interface Components {
  services: HighAvailabilityServices;
  /** Runs while this master leads; undefined if none is configured. */
  command: LeaderCommand | undefined;
  /** Held while this master leads; undefined if none are configured. */
  virtualIps: VirtualIps | undefined;
  /** Writable while this master leads; undefined if no state is stored. */
  state: StateService | undefined;
  /** Follows `masterd program`; undefined if ZooKeeper is not used. */
  program: ProgramService | undefined;
  /** Undefined if ZooKeeper is not used. */
  heartbeat: LeaderHeartbeat | undefined;
}

/** What the components are opened with. */
interface ComponentParts {
  openServices: OpenServices;
  member: FailsafeMember | undefined;
  masterCount: LatestValue<number>;
  commandPort: number | undefined;
  confinement: Confinement;
  master: Master;
  metrics: MasterMetrics;
  watch: ClusterWatch;
  stack: AsyncDisposableStack;
  signal: AbortSignal;
}

async function openComponents(options: MasterOptions, parts: ComponentParts): Promise<Components> {
  const { configuration, logger } = options;
  const { openServices, member, masterCount, commandPort, confinement } = parts;
  const { master, metrics, watch, stack, signal } = parts;
  const { address: { webuiPort }, startedAt } = master;
  // Only ZooKeeper has sessions that outlive the process that opened them.
  const recorder = configuration.highAvailability.mode.kind === "zookeeper"
    ? stack.use(await openSessionRecorder(options, { webuiPort, signal }))
    : undefined;
  const services = stack.use(
    await openServices({
      logger,
      signal,
      onSession: recorder?.sessionOpened,
      observer: metrics,
      master: member && { member, masterCount },
      eligibility: master.standing,
      controlsProgram: true,
      startedAt,
    }),
  );
  const command = await openLeaderCommand(options, {
    webuiPort,
    confinement,
    sessionFile: recorder?.path,
    unfinished: recorder?.unfinished,
    onWorkload: recorder?.workloadChanged,
    onSessions: recorder?.commandSessionsChanged,
    onRestart: () => metrics.commandRestarts(),
  });
  stack.use(command);
  const { virtualIps: ips } = configuration.service;
  const virtualIps = ips && stack.use(
    new VirtualIps({
      ips,
      removal: addressRemovalOf(configuration)!,
      guard: [...ownProgram(), "guard", "--addresses"],
      onHeld: recorder?.virtualIpsChanged,
      logger,
    }),
  );
  const { zookeeper } = services;
  const state = zookeeper && await openStateService({
    configuration,
    zookeeper,
    commandPort,
    commandUser: confinement.user,
    leader: () => master.leader.value,
    logger: logger.named("state"),
    onStorageFailure: () => metrics.storageFailed(),
    onChange: (status) => watch.stateChanged(status),
  }, { webuiPort, stack });
  const heartbeat = zookeeper && await openHeartbeat(zookeeper, options);
  const program = zookeeper && new (await import("./program/service.ts")).ProgramService({
    ...options,
    source: zookeeper,
    address: master.address,
    command,
  });
  return { services, command, virtualIps, state, program, heartbeat };
}

interface MasterParts extends MasterOptions, Pick<StandingOptions, "settings"> {
  address: LeaderAddress;
  member: FailsafeMember | undefined;
  observer: MasterObserver;
  workers: WorkerRegistry;
  confinement: Confinement;
  /** Measures the memory of the leader's command. */
  commandMemory: Pick<CommandMemory, "of">;
  notifications: Pick<Notifications, "problem">;
}

/** A master whose ports are bound. */
class Master {
  readonly address: LeaderAddress;
  readonly role: MasterRole;
  readonly standing: Standing;
  /** The leader that is published in ZooKeeper. */
  readonly leader = new LatestValue<LeaderInformation | undefined>(undefined);
  readonly #options: MasterParts;
  readonly #host: HostWatch;
  readonly #start = new StartTime();
  #components: Components | undefined;
  #electionProblem: string | undefined;
  #programProblem: Obstacle | undefined;

  constructor(options: MasterParts) {
    this.#options = options;
    this.address = options.address;
    this.#host = new HostWatch(options);
    this.role = new MasterRole(() => options.observer.roleChanged?.());
    const isFit = () =>
      this.#hostProblem() === undefined &&
      this.#components?.command?.state.value.kind !== "waiting";
    const isCommandDown = () => {
      const state = this.#components?.command?.state.value;
      if (state === undefined || state.kind === "running" && state.isReady) return false;
      // A command that keeps exiting, perhaps because of the host, could otherwise keep the leader here forever.
      return !("lastEnd" in state && state.lastEnd?.cause === "exit");
    };
    this.standing = new Standing({ ...options, role: this.role, isFit, isCommandDown });
  }

  get startedAt(): Date {
    return this.#start.at;
  }

  /** Undefined while this master is starting. */
  get components(): Components | undefined {
    return this.#components;
  }

  /** The status of this master, with all its workers or the first `maxWorkers`. */
  status({ maxWorkers }: { maxWorkers?: number } = {}): NodeStatus {
    const { configuration, workers, commandMemory } = this.#options;
    const { services, command, state } = this.#components ?? {};
    const cannotLead = this.#cannotLead();
    return describeNode({
      ...this.address,
      start: this.#start,
      clusterId: configuration.highAvailability.clusterId,
      role: this.role.state,
      leader: this.leader.value,
      connection: services?.connection.value ?? { kind: "connecting" },
      workers: workers.list({ limit: maxWorkers }),
      command: command?.status,
      program: configuration.jobmanager.command?.argv[0],
      virtualIps: configuration.service.virtualIps?.map(({ address }) => address),
      commandMemory: commandMemory.of(command?.state.value),
      state: state?.status ?? null,
      stateAccess: state?.access,
      virtualIpProblem: this.#components?.virtualIps?.problem,
      virtualIpConflicts: this.#components?.virtualIps?.conflicts,
      cannotLead,
      cannotLeadAdvice: [this.#obstacle, this.standing.checkFailure].find((one) =>
        one?.reason === cannotLead
      )?.advice,
      hostProblems: this.#host.problems,
      droppedLogLines: this.#options.log?.dropped,
      notifyProblem: this.#options.notifications.problem,
      unconfirmedLeader: this.#options.member?.unconfirmedLeader,
      standing: this.standing.status,
      hasHotStandby: configuration.jobmanager.command?.standby === "hot",
      startsAtBoot: this.#options.serviceManager?.startsAtBoot,
      rejectedWorkers: workers.rejectedCount,
    });
  }

  /** The status, and the number of all workers. */
  measure(options: { maxWorkers: number }): { status: NodeStatus; workersCount: number } {
    return { status: this.status(options), workersCount: this.#options.workers.size };
  }

  /** Runs all services of a master, until the signal aborts. */
  async serve(components: Components, signal: AbortSignal): Promise<void> {
    const { logger, ready, election, serviceManager, observer, workers } = this.#options;
    const { services, command, state, heartbeat } = components;
    const { address, role, leader } = this;
    const { connection, zookeeper } = services;
    const followed = { leader, connection, zookeeper, heartbeat, command: command?.state };
    const onProblem = (problem: string | undefined) => this.#electionProblem = problem;
    const candidate = {
      ...components,
      address,
      role,
      workers,
      observer,
      onProblem,
      logger,
      ...election,
    };
    this.#components = components;
    role.change({ kind: "started" });
    await runTogether([
      (signal) => takePartInElections(candidate, signal),
      (signal) => followLeader({ services, leader, logger }, signal),
      (signal) => observer.follow(followed, signal),
      (signal) => heartbeat?.follow(signal) ?? aborted(signal),
      (signal) => this.#watchDeadline(signal),
      (signal) => this.standing.run(signal),
      (signal) => workers.watch(signal),
      (signal) => state?.watch(signal) ?? aborted(signal),
      (signal) => components.virtualIps?.watch(signal) ?? aborted(signal),
      (signal) => components.program?.run(signal) ?? aborted(signal),
      (signal) => this.#watchProgram(signal),
      (signal) => this.#host.run(signal),
      (signal) => announce(ready, leaderAddress(address), signal),
      (signal) =>
        reportToServiceManager(serviceManager, {
          services,
          describe: () => statusLine(this.status()),
          isHealthy: () => this.#isHealthy(),
        }, signal),
    ], signal);
  }

  /** Reading the deadline ends an expired leadership. After a suspend of the host, its own timer is late. */
  async #watchDeadline(signal: AbortSignal): Promise<void> {
    await watchDeadline(() => {
      const { state } = this.role;
      return state.kind === "leading" ? state.leadership.deadline() : Infinity;
    }, signal);
  }

  #watchProgram(signal: AbortSignal): Promise<void> {
    const { settings, confinement: { user } } = this.#options;
    const onResult = (problem: Obstacle | undefined) => this.#programProblem = problem;
    return watchProgram(() => settings().configuration, { user, onResult }, signal);
  }

  /** Without a command or an address, a takeover needs no disk. */
  get #obstacle(): Obstacle | undefined {
    const { command, virtualIps } = this.#components ?? {};
    return ((command ?? virtualIps) && this.#host.obstacle) ?? this.#programProblem;
  }

  /** Why this standby could not take over, even with a connection to ZooKeeper. */
  #cannotLead(): string | undefined {
    if (this.role.name !== "standby") return undefined;
    const { services, command } = this.#components ?? {};
    return this.standing.problem ?? this.#obstacle?.reason ?? this.#electionProblem ??
      command?.problem ?? services?.leaseProblem ?? this.#options.member?.problem ??
      this.#hostProblem() ?? this.standing.checkFailure?.reason;
  }

  /** Why the command could not run here after an election. */
  #hostProblem(): string | undefined {
    const { state, virtualIps } = this.#components ?? {};
    // Without required entries or files, a leader runs its command although the state is degraded.
    const { required, files } = this.#options.configuration.state;
    const needsState = (required.length > 0 || files !== undefined) && state?.access?.isNeeded;
    const { kind, problem } = state?.access?.files ?? {};
    const filesProblem = kind === "unrestorable" ? problem : undefined;
    return this.#obstacle?.reason ??
      virtualIps?.fatalProblem ?? filesProblem ?? (needsState ? state?.access?.problem : undefined);
  }

  /** After the deadline, leadership must be reported lost; otherwise, this process is not working correctly. */
  #isHealthy(): boolean {
    const { state } = this.role;
    if (state.kind !== "leading") return true;
    return state.leadership.lost.aborted || isHeld(state.leadership);
  }
}

/** Only masters load the library for metrics. */
async function openMetrics(facts: () => MeasuredFacts): Promise<MasterMetrics> {
  const { MasterMetrics } = await import("./metrics/master_metrics.ts");
  return new MasterMetrics(facts);
}

/** Loads the code for ZooKeeper only if it is used. */
async function openHeartbeat(
  source: SessionSource,
  { configuration: { zookeeper: { namespace, tickTimeMs } }, logger }: MasterOptions,
): Promise<LeaderHeartbeat> {
  const { LeaderHeartbeat } = await import("./history/leader_heartbeat.ts");
  return new LeaderHeartbeat({ source, namespace, tickTimeMs, logger });
}

function openWorkerRegistry(
  { configuration: { heartbeat, tokenFile }, logger }: MasterOptions,
  observer: MasterObserver,
): WorkerRegistry {
  return new WorkerRegistry({
    heartbeatIntervalMs: heartbeat.intervalMs,
    heartbeatTimeoutMs: heartbeat.timeoutMs,
    isAnonymous: tokenFile === undefined,
    logger,
    onChange: (change) => observer.workerChanged?.(change),
  });
}
