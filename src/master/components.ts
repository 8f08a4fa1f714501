import { bootId } from "../os/boot_id.ts";
import type { WebClient } from "../api/client/web_client.ts";
import { readHostPort } from "../config/values/host_port.ts";
import { requestStatus } from "../diagnosis/collect/master_status.ts";
import type { LatestValue } from "../base/async/latest_value.ts";
import type { OpenServices } from "../coordination/open.ts";
import type { HighAvailabilityServices, SessionSource } from "../coordination/services.ts";
import type { OwnFitness } from "./policy/own_fitness.ts";
import type { FailsafeMember } from "../election/failsafe/member.ts";
import type { LeaderAddress, LeaderInformation } from "../election/leadership.ts";
import type { Confinement } from "../supervisor/launch/confinement.ts";
import type { ClusterWatch } from "./cluster_feed/open.ts";
import type { LeaderHeartbeat } from "./history/leader_heartbeat.ts";
import type { LeaderCommand } from "./leader_command.ts";
import { openLeaderCommand } from "./open_command.ts";
import type { MasterMetrics } from "./metrics/master_metrics.ts";
import type { ProgramService } from "./program/service.ts";
import { openSessionRecorder } from "../supervisor/release/session_recorder.ts";
import { openStateService } from "./state/open_state.ts";
import type { StateService } from "./state/state_service.ts";
import { addressRemovalOf, stopNeedsOf } from "../config/stop_needs.ts";
import { ownProgram } from "../os/own_program.ts";
import { VirtualIps } from "../supervisor/virtual_ip/virtual_ips.ts";
import { longestStopGrace, reserveMs } from "../supervisor/lease_reserve.ts";
import type { Watchdog } from "../supervisor/watchdog/watchdog.ts";
import type { FenceEvent } from "../supervisor/fencing/status.ts";
import type { Claims } from "./claims/claims.ts";
import { diskPeers } from "./disk_peers.ts";
import { openWatchdog } from "./open_watchdog.ts";
import { electionLayout } from "../election/layout.ts";
import { hasSuccessor } from "./unreachable_stop.ts";
import type { MasterOptions } from "./options.ts";
import { masterEnvironment } from "./command_environment.ts";
import { Validation } from "./program/validation.ts";
import { drbdOf } from "../config/sections/leader_command.ts";
import type { Member } from "../supervisor/units/members.ts";
import type { Replica } from "../supervisor/drbd/replica.ts";

/** The components that a master opens after binding its ports. */
export interface Components {
  services: HighAvailabilityServices;
  /** Runs while this master leads; undefined if none is configured. */
  command: LeaderCommand | undefined;
  /** Settled before this master takes anything; undefined if ZooKeeper is not used. */
  claims: Claims | undefined;
  /** Promoted before that command; undefined without DRBD. */
  replica: Replica | undefined;
  /** Tests the files of that command; undefined without one. */
  validation: Validation | undefined;
  /** Held while this master leads; undefined if none are configured. */
  virtualIps: VirtualIps | undefined;
  /** Armed while this master leads; undefined if none is configured. */
  watchdog: Watchdog | undefined;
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
  master: {
    address: LeaderAddress;
    startedAt: Date;
    fitness: OwnFitness;
    leader: LatestValue<LeaderInformation | undefined>;
  };
  web: WebClient;
  metrics: MasterMetrics;
  watch: ClusterWatch;
  onFenceEvent: (event: FenceEvent) => void;
  stack: AsyncDisposableStack;
  signal: AbortSignal;
}

/** Opens the components in the order in which they depend on each other. The stack closes them. */
export async function openComponents(
  options: MasterOptions,
  parts: ComponentParts,
): Promise<Components> {
  const { configuration, logger } = options;
  const { openServices, member, masterCount, commandPort, confinement } = parts;
  const { master, metrics, watch, stack, signal } = parts;
  const { address: { webuiPort }, startedAt } = master;
  // Only ZooKeeper has sessions that outlive the process that opened them.
  const recorder = configuration.highAvailability.mode.kind === "zookeeper"
    ? stack.use(await openSessionRecorder(options, { webuiPort, signal }))
    : undefined;
  const configuredReserveMs = reserveMs(stopNeedsOf(configuration));
  const services = stack.use(
    await openServices({
      logger,
      signal,
      onSession: recorder?.sessionOpened,
      observer: metrics,
      master: member && { member, masterCount },
      fitness: master.fitness,
      findFormerLeader: async (signal) => await state?.formerLeader?.obstacle(signal),
      controlsProgram: true,
      bootId: bootId(),
      // The grace period is reduced if the servers grant a session that is too short for it.
      stopMs: (terms): number =>
        Math.min(watchdog?.reserveMs ?? configuredReserveMs, longestStopGrace(terms)),
      startedAt,
    }),
  );
  const others = member &&
    (() => member.peers.configured().filter((name) => name !== member.participant));
  const peers = { web: parts.web, startedAt, clusterId: configuration.highAvailability.clusterId };
  const resource = drbdOf(configuration.jobmanager.command);
  // The replica already runs while the command is opened.
  let command: LeaderCommand | undefined = undefined;
  // Its key needs a watchdog, and so ZooKeeper.
  const replica = resource === undefined ? undefined : stack.use(
    (await import("./open_replica.ts")).openReplica(options, {
      ...peers,
      resource,
      host: master.address.host,
      source: services.zookeeper!,
      others: others!,
      holdsNothing: (): boolean => command?.holdsNothing ?? false,
      members: (): readonly Member[] => command?.units?.members ?? [],
    }),
  ).replica;
  command = await openLeaderCommand(options, {
    replica,
    webuiPort,
    confinement,
    sessionFile: recorder?.path,
    peers: others && diskPeers(others, peers),
    unfinished: recorder?.unfinished,
    onWorkload: recorder?.workloadChanged,
    onSessions: recorder?.commandSessionsChanged,
    onRestart: () => metrics.commandRestarts(),
    onUntracked: (reason): void => claims?.own.noteDoubt(reason),
    reachability: configuration.service.virtualIps && {
      isUnreachable: (): boolean => virtualIps!.missing.length === ips!.length,
      // A module shows no standbys, and a leader without an address always gives up there.
      hasSuccessor: async (leadership, signal) =>
        configuration.highAvailability.mode.kind === "module" ||
        await hasSuccessor(leadership, {
          layout: electionLayout(configuration.zookeeper.namespace),
          signal,
        }),
    },
  });
  // The operator has removed the hook together with the command.
  if (command === undefined && recorder?.unfinished) await recorder.workloadChanged(undefined);
  stack.use(command);
  const claims: Claims | undefined = member && recorder && stack.use(
    (await import("./claims/open.ts")).openClaims(options, {
      member,
      services,
      recorder,
      command,
      replica,
      web: parts.web,
      defects: () => master.fitness.defects,
      onEvent: parts.onFenceEvent,
    }),
  );
  const validation = command && new Validation({
    script: () => command.settings.validate,
    confinement,
    environment: {
      ...masterEnvironment(master.address, configuration.confDir),
      MASTERD_VIRTUAL_IPS: configuration.service.virtualIps?.map(({ address }) =>
        address
      ).join(" ") ?? "",
    },
    command: command.state,
    filesChecksum: async () => await options.reloads?.drift?.filesChecksum() ?? "",
    logger,
  });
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
  const watchdog = stack.use(
    await openWatchdog(options, { address: master.address, services, recorder, command }),
  );
  const { zookeeper } = services;
  const state: StateService | undefined = zookeeper && await openStateService({
    configuration,
    zookeeper,
    commandPort,
    commandUser: confinement.user,
    leader: () => master.leader.value,
    peers: others && {
      others,
      ask: async (name, signal) =>
        (await requestStatus(readHostPort(name), { web: parts.web, maxWorkers: 0, signal })).status,
    },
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
    claims,
    validation,
    state,
  });
  return {
    services,
    command,
    claims,
    replica,
    validation,
    virtualIps,
    watchdog,
    state,
    program,
    heartbeat,
  };
}

/** Loads the code for ZooKeeper only if it is used. */
async function openHeartbeat(
  source: SessionSource,
  { configuration: { zookeeper: { namespace, tickTimeMs } }, logger }: MasterOptions,
): Promise<LeaderHeartbeat> {
  const { LeaderHeartbeat } = await import("./history/leader_heartbeat.ts");
  return new LeaderHeartbeat({ source, namespace, tickTimeMs, logger });
}
