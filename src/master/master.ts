import { LatestValue } from "../base/async/latest_value.ts";
import { runTasks } from "../base/async/run_together.ts";
import { MAX_WORKERS } from "../diagnosis/cluster_document.ts";
import { withoutReloads } from "../reload/live_configuration.ts";
import type { Configuration } from "../config/configuration.ts";
import { serviceAddressOn } from "../config/sections/service.ts";
import { leaderConfinement } from "../config/command_confinement.ts";
import { loadHighAvailability } from "../coordination/open.ts";
import { readTokens, TokenFile } from "../api/access/token_file.ts";
import { WebClient } from "../api/client/web_client.ts";
import type { LeaderAddress } from "../election/leadership.ts";
import { AccessControl } from "./access/access_control.ts";
import { openClusterWatch } from "./cluster_feed/open.ts";
import { openMember } from "./failsafe_calls.ts";
import { effectiveCommand } from "./open_command.ts";
import { observeTogether } from "./master_observer.ts";
import type { MasterMetrics } from "./metrics/master_metrics.ts";
import type { MeasuredFacts } from "./metrics/status_gauges.ts";
import { Notifications } from "./notify/notifications.ts";
import { claimRpcServer, claimWebServer, connectionLimits, openCommandServer } from "./ports.ts";
import { type Answer, rpcAnswer, URGENT_PATHS, webAnswer } from "./routes.ts";
import { openSwitchoverService } from "../switchover/switchover_service.ts";
import { WorkerRegistry, type WorkerRegistryOptions } from "./worker_registry.ts";
import type { MasterOptions } from "./options.ts";
import { type OwnAddressOptions, verifyOwnAddress } from "./own_address.ts";
import { requestStatus } from "../diagnosis/collect/master_status.ts";
import { BoundMaster } from "./bound_master.ts";
import { RunningMaster } from "./running_master.ts";
import { openComponents } from "./components.ts";
import { limitRepetitions } from "../base/log/repetitions.ts";

/** While the masters take turns, each of them logs the same events again and again. */
const LOGGED_OUTAGE_MS = 600_000;

/**
 * The life of a master: binds its ports, opens what it needs, serves until the signal aborts, and then closes
 * everything in reverse order. What it does as a leader is in leader_lifecycle.ts.
 */
export async function runMaster(given: MasterOptions, signal: AbortSignal): Promise<void> {
  let outageMs = (): number => 0;
  const logger = limitRepetitions(given.logger, () => outageMs() > LOGGED_OUTAGE_MS);
  const options = { ...given, logger };
  const { configuration } = options;
  const openServices = await (options.loadServices ?? loadHighAvailability)(configuration);
  const tokenFile = await TokenFile.open(
    configuration.tokenFile,
    configuration.isReadProtected ? "read" : undefined,
  );
  const confinement = await leaderConfinement(configuration);
  const { applied, checks, drift } = options.reloads ?? withoutReloads(configuration);
  const masterCount = new LatestValue(applied.value.masters.length);
  const switchovers = openSwitchoverService(options);
  const isReadProtected = (): boolean => applied.value.configuration.isReadProtected;
  // The disk counts, too: during a rolling restart, other masters apply a deployed setting before this one.
  const webClient = new WebClient(
    configuration,
    () =>
      isReadProtected() || drift?.onDisk?.isReadProtected
        ? tokenFile?.tokens.for("read")
        : undefined,
  );
  const limits = connectionLimits(configuration.http);

  await using stack = new AsyncDisposableStack();
  // The ports give the master its address, so they come first. Early requests wait for the routes.
  const routes = new LatestValue<Record<"web" | "rpc", Answer> | undefined>(undefined);
  const answerOf = (port: "web" | "rpc"): Answer => async (request) =>
    await (routes.value ?? await routes.until(Boolean, { signal }))![port](request);
  const { server: web, host } = claimWebServer({
    ...options,
    limits,
    answer: answerOf("web"),
    urgentPaths: URGENT_PATHS,
  });
  stack.use(web);
  // Closed after the RPC port, and before the web port, which they would keep open.
  const webParts = stack.use(new AsyncDisposableStack());
  const answer = answerOf("rpc");
  const rpc = stack.use(claimRpcServer({ ...options, limits, answer }));
  const commandPort = stack.use(openCommandServer({ ...options, limits, answer }))?.port;
  const address: LeaderAddress = {
    host,
    webuiPort: web.port,
    rpcPort: rpc.port,
    ...(configuration.http.restTls && { scheme: "https" }),
    ...serviceAddressOn(host, configuration.service.address),
  };
  // A leader in failsafe mode needs an answer from this master soon, but while ZooKeeper is down, opening the
  // components takes long. So the member, which gives that answer without ZooKeeper, is opened first.
  const member = openMember({
    ...options,
    address: { host, port: web.port },
    masters: () => applied.value.masters,
    isServing: (): boolean => watch.isServing(),
    web: webClient,
    tokenFile,
  });
  // The ports answer while the components are still being opened.
  let running: RunningMaster | undefined = undefined;
  const workers = openWorkerRegistry(options, {
    busyMs: () => rpc.busyMs,
    onChange: (change) => observer.workerChanged?.(change),
  });
  const master: BoundMaster = new BoundMaster({
    ...options,
    member,
    address,
    workers,
    confinement,
    settings: () => applied.value,
    onRoleChange: () => observer.roleChanged?.(),
    running: () => running,
  });
  outageMs = () => master.fitness.outageMs;

  // These report what the master does, and ask it for its status.
  const metrics = await openMetrics(() => master.measure({ maxWorkers: 0 }));
  const watch = await openClusterWatch({
    ...options,
    applied,
    web: webClient,
    acceptsSwitchovers: switchovers !== undefined,
    own: () => master.measure({ maxWorkers: MAX_WORKERS }),
    role: () => master.role.name,
  });
  webParts.use(watch);
  webParts.use(switchovers);
  const notifications = new Notifications({
    applied,
    status: () => master.status({ maxWorkers: 0 }),
    snapshot: watch.snapshot,
    logger: logger.named("notify"),
  });
  const observers = [master.witness, metrics, watch.observer, notifications];
  const observer = observeTogether(observers, logger);
  const state = () => running?.components.state;
  const access = new AccessControl({
    tokenFile,
    isReadProtected,
    isCommandToken: (token): boolean => state()?.isCommandToken(token) ?? false,
    audit: watch.audit,
  });
  routes.set({
    web: webAnswer({
      link: (master) => webClient.link(master),
      status: (options) => master.status(options),
      role: () => master.role.name,
      configuration: drift &&
        (() => drift.report().then((report) => running?.withMissingFile(report) ?? report)),
      cluster: watch.calls,
      metrics: async () => metrics.read(await watch.findings(), watch.servers()),
      switchovers,
      program: switchovers && { configuration: () => applied.value.configuration, logger, signal },
      member: () => member,
      holding: () => running?.components.claims?.own.holding,
      takeover: { configuration, master, audit: watch.audit, signal },
      access,
    }),
    rpc: rpcAnswer({ configuration, workers, state, access }),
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
    web: webClient,
    metrics,
    watch,
    onFenceEvent: (event) => observer.fenced?.(event),
    stack,
    signal,
  });
  const recheckReaders = (): void => {
    if (isReadProtected()) watch.endStreams();
  };
  checks.push(async (next) => {
    if (next.isReadProtected && !isReadProtected()) await readTokens(next.tokenFile!, "read");
  });
  const { command, services: { zookeeper: source } } = components;
  const commandOf = (configuration: Configuration) => effectiveCommand(configuration, confinement)!;
  if (command) checks.push((next, signal) => command.tryHealthCheck(commandOf(next), signal));
  checks.push(() => Promise.resolve(notifications.reloaded()));
  const reconfigure = ({ configuration, masters }: typeof applied.value) => {
    masterCount.set(masters.length);
    command?.reconfigure(commandOf(configuration));
    components.program?.announce();
    switchovers?.reconfigure(configuration);
    recheckReaders();
  };
  const ownAddress: OwnAddressOptions = {
    own: { ...address, startedAt: master.startedAt.toISOString() },
    ask: async (signal) =>
      (await requestStatus({ host, port: web.port }, { web: webClient, signal })).status?.node,
  };
  const { commandMemory } = metrics;
  running = new RunningMaster(master, components, { observer, commandMemory, notifications });
  await runTasks({
    reloads: (signal) => applied.follow(reconfigure, signal),
    master: (signal) => running.run(signal),
    tokenChanges: tokenFile &&
      ((signal) => tokenFile.watch({ logger, onChange: recheckReaders }, signal)),
    auditLog: (signal) => watch.audit.run(signal),
    ownAddressCheck: source && ((signal) => verifyOwnAddress(ownAddress, signal)),
    commandDrift: command && drift && ((signal) => drift.follow(command.state, signal)),
    digestKey: source && drift && ((signal) => drift.followKey({ source, logger }, signal)),
  }, signal);
}

/** Only masters load the library for metrics. */
async function openMetrics(facts: () => MeasuredFacts): Promise<MasterMetrics> {
  const { MasterMetrics } = await import("./metrics/master_metrics.ts");
  return new MasterMetrics(facts);
}

function openWorkerRegistry(
  { configuration: { heartbeat, tokenFile }, logger }: MasterOptions,
  { busyMs, onChange }: Pick<WorkerRegistryOptions, "busyMs" | "onChange">,
): WorkerRegistry {
  return new WorkerRegistry({
    heartbeatIntervalMs: heartbeat.intervalMs,
    heartbeatTimeoutMs: heartbeat.timeoutMs,
    isAnonymous: tokenFile === undefined,
    logger,
    busyMs,
    onChange,
  });
}
