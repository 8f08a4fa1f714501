/** Derives the steps that make the cluster match conf. It has no effects: the same facts give the same plan. */
import { counted, listed } from "../../base/text/phrases.ts";
import { needsStop } from "../../config/change_needs.ts";
import { KEYS } from "../../config/keys.ts";
import { adviceFor, describeChanges } from "../../reload/advice.ts";
import { type Change, isOfZooCfg } from "../../reload/comparison.ts";
import { type ConfiguredDaemon, distinctHosts, type Host } from "../host.ts";
import { daemonName } from "../rolling_restart.ts";
import type { Observation, ObservedDaemon } from "./observation.ts";
import { chooseOrder, type RestartOrder } from "./restart_order.ts";
import { type EnsemblePlan, refusal, type Step, type Surplus } from "./step.ts";

/** What the daemons need. */
export interface Work {
  /** Why all masters and workers must stop, and whether the servers must, too. */
  readonly stop?: { readonly reason: string; readonly withServers: boolean };
  /** These must not run beside the others, so they stop before the deployment. */
  readonly strays: readonly ConfiguredDaemon[];
  readonly starts: readonly ConfiguredDaemon[];
  readonly restarts: readonly ConfiguredDaemon[];
  /** The names of the changes that a reload applies, and of those that a restart or a stop applies. */
  readonly reloaded: readonly string[];
  readonly restarted: readonly string[];
  readonly order: RestartOrder;
}

export interface PlanFacts {
  readonly cluster: Observation;
  readonly work: Work;
  readonly ensemble?: EnsemblePlan;
  /** The hosts that lack files of this one. */
  readonly undeployed: readonly Host[];
  readonly hasUnits: boolean;
  /** Whether a unit of the program lacks its protection on some host. */
  readonly hasNewUnit: boolean;
}

/** Keys on which daemon units and their checks depend. Each start also updates a generated unit by itself. */
const UNIT_KEYS: readonly string[] = [
  ...[KEYS.jobmanagerUnits, KEYS.jobmanagerDrbd, KEYS.jobmanagerUser, KEYS.jobmanagerAfterStop],
  ...[KEYS.watchdog, KEYS.watchdogTimeout, KEYS.watchdogReserve, KEYS.fenceAgent],
  ...[KEYS.virtualIp, KEYS.virtualIpRemoval, KEYS.taskmanagerForward, KEYS.zookeeperSecure],
  ...[KEYS.sessionTimeout, KEYS.tickTime, KEYS.jobmanagerStopGrace],
  ...[KEYS.jobmanagerAfterStopTimeout, KEYS.jobmanagerCleanupReserve],
].map(({ name }) => name);
const MOVE = "the service moves once, as in a switchover";
const FAILBACK = "a failback may follow later";
/** More names would hide the plan. */
const MAX_NAMES = 6;

/** Throws a refusal if a change would abandon data, or cannot skip a host in maintenance. */
export function findWork(cluster: Observation, ensemble?: EnsemblePlan): Work {
  const { daemons, disruptive, missed } = cluster;
  const isOpen = (change: Change) => !ensemble?.covers(change);
  const own = daemons.filter(({ daemon }) => daemon.kind !== "server" || ensemble === undefined);
  const servers = own.filter(({ daemon }) => daemon.kind === "server");
  const outdated = servers.filter(({ changes }) => changes.some(needsStop));
  // Fewer than half of the servers have missed a stop of the others, and the quorum does not need them.
  const isMissed = 2 * (servers.filter(isRunning).length - outdated.length) > servers.length;
  const ofServers = isMissed ? [] : outdated.flatMap(({ changes }) => changes.filter(needsStop));
  const changes = [...disruptive.filter(isOpen), ...ofServers];
  if (changes.some(({ needs }) => needs === "move")) {
    throw refusal(`that would abandon data. ${adviceFor(changes, cluster.wanted)}`);
  }
  const strays = own.filter(isRunning).filter((one) =>
    one.daemon.kind === "server"
      ? isMissed && outdated.includes(one)
      : missed.some((change) => isOpen(change) && change.hosts.some(isHostOf(one.daemon)))
  );
  const inService = own.filter(({ isInMaintenance }) => !isInMaintenance);
  const switchesServers = inService.some((one) => one.changes.some(isServerKey));
  const restarts = inService.filter((one) =>
    isRunning(one) && !strays.includes(one) &&
    (one.changes.some(needsRestart) || switchesServers && servers.includes(one))
  );
  const order = orderOf(cluster, restarts);
  const stop = findStop({ ...cluster, changes, order, restarts: restarts.map(daemonOf) });
  if (stop === undefined) rejectSkipped(own, { order, restarts });
  const stops = ({ daemon }: ObservedDaemon) =>
    stop !== undefined && (stop.withServers || daemon.kind !== "server");
  const reloads = stop ? [] : inService.filter((one) => !strays.includes(one));
  return {
    stop,
    strays: strays.filter((one) => !stops(one)).map(daemonOf),
    starts: inService.filter((one) => !isRunning(one) || stops(one) || strays.includes(one))
      .map(daemonOf),
    restarts: restarts.filter((one) => !stops(one)).map(daemonOf),
    reloaded: namesOf(reloads, (change) => change.needs === "reload"),
    restarted: namesOf([...restarts, ...strays], needsRestart),
    order,
  };
}

/** Empty if the cluster matches conf. */
export function planSteps(facts: PlanFacts): Step[] {
  const { work: { stop, starts, restarts, order }, ensemble } = facts;
  const ofServers = restartSteps(restarts.filter(isServer), facts);
  const ofService = restartSteps(restarts.filter((daemon) => !isServer(daemon)), facts);
  const serversFirst = stop !== undefined || order.first !== "masters";
  const { first = [], early = [], late = [] } = timeRemovals(facts);
  const startsAfterServers = stop !== undefined || order.first === "servers" && order.isForTicks;
  const steps = [
    ...ensemble?.beforeDeployment ?? [],
    ...stopSteps(facts),
    ...removalSteps(first, facts),
    ...deploySteps(facts),
    ...ensemble?.afterDeployment ?? [],
    ...startSteps(starts.filter(isServer), facts),
    ...startsAfterServers ? ofServers : [],
    ...startSteps(starts.filter((daemon) => !isServer(daemon)), facts),
    ...removalSteps(early, facts),
    ...reloadSteps(facts),
    ...serversFirst && !startsAfterServers ? ofServers : [],
    ...ofService,
    ...removalSteps(late, facts),
    ...serversFirst ? [] : ofServers,
  ];
  if (starts.length === 0 && ensemble === undefined) return steps;
  return [...steps, { text: "Wait until the cluster is healthy", run: (to) => to.awaitHealth() }];
}

/** The lines that announce a plan. */
export function describePlan(steps: readonly Step[]): string[] {
  const lines = steps.flatMap(({ text, effect }, index) => [
    `  ${index + 1}. ${text}.`,
    ...effect ? [`     Clients notice: ${effect}.`] : [],
  ]);
  const isNoticed = steps.some(({ effect }) => effect);
  return ["Plan:", ...lines, ...isNoticed ? [] : ["Clients notice nothing."]];
}

/** `the masters on host1 and host2, and the worker on host3` */
export function describeDaemons(daemons: readonly ConfiguredDaemon[]): string {
  return [...Map.groupBy(daemons, ({ kind }) => kind)].map(([kind, all]) => {
    if (all.length === 1 && (all[0]!.kind !== "master" || all[0]!.port)) return daemonName(all[0]!);
    const noun = kind === "server" ? "ZooKeeper server" : kind;
    return `the ${noun}${all.length > 1 ? "s" : ""} on ${hostNames(all.map(({ host }) => host))}`;
  }).join(", and ");
}

export function hostNames(hosts: readonly Host[]): string {
  const names = [...new Set(hosts.map(({ name }) => name))];
  return names.length > MAX_NAMES ? counted(names.length, "host") : listed(names);
}

/** A host must be cleared while a repetition would still find it: in the deployed lists, or in the election. */
function timeRemovals(
  { cluster, work: { stop, restarts }, ensemble }: PlanFacts,
): Partial<Record<"first" | "early" | "late", Surplus[]>> {
  const surplus = stop === undefined ? cluster.surplus : cluster.surplus
    .filter(({ keepsOthers }) => !keepsOthers)
    .map((one) => ({ ...one, mayLead: one.mayLead && !one.isReached, leader: undefined }));
  return Object.groupBy(surplus, ({ mayLead, keepsOthers, leader }) => {
    if (!mayLead && !keepsOthers && ensemble === undefined) return "first";
    // A leader hands over last, to a master that needs no restart.
    return leader && restarts.some(isMaster) ? "late" : "early";
  });
}

function findStop(
  { changes, restarts, order, listed: { servers }, daemons, surplus, wanted }:
    & Observation
    & { changes: readonly Change[]; restarts: readonly ConfiguredDaemon[]; order: RestartOrder },
): Work["stop"] {
  if (changes.some(isOfZooCfg)) return { reason: describeChanges(changes), withServers: true };
  if (order.first === "none") return { reason: order.reason, withServers: true };
  const voters = wanted.zooCfg?.servers.filter(({ isObserver }) => !isObserver) ?? servers;
  if (restarts.some(isServer) && voters.length < 3) {
    return { reason: "ZooKeeper has no quorum while a server restarts", withServers: true };
  }
  if (changes.length > 0) return { reason: describeChanges(changes), withServers: false };
  const masters = daemons.filter((one) => one.daemon.kind === "master" && !one.isInMaintenance);
  const hasStandby = masters.length > 1 || surplus.some(({ leader }) => leader);
  if (hasStandby || !restarts.some(isMaster)) return undefined;
  return { reason: "No standby can take over while the master restarts", withServers: false };
}

function rejectSkipped(
  daemons: readonly ObservedDaemon[],
  { order, restarts }: { order: RestartOrder; restarts: readonly ObservedDaemon[] },
): void {
  const reject = (isNeeded: (one: ObservedDaemon) => boolean, reason: string) => {
    const needed = daemons.filter((one) => one.isInMaintenance && isNeeded(one)).map(daemonOf);
    if (needed.length === 0) return;
    throw refusal(
      `${reason}. Maintenance excludes ${describeDaemons(needed)}. ` +
        `Repeat the command after masterd maintenance off ${needed[0]!.host.name}.`,
    );
  };
  if (restarts.some(({ daemon }) => isServer(daemon))) {
    reject(
      (one) => isServer(one.daemon) && !isRunning(one),
      "a ZooKeeper server may restart only while all others run",
    );
  }
  if (order.first === "none" || !order.isForTicks) return;
  // That daemon would keep its ticks while those of the other kind change, and a lease would be too long.
  const isFirst = order.first === "servers" ? isServer : isMaster;
  reject(
    ({ daemon, state, changes }) =>
      isFirst(daemon) && (state === "unreachable" || changes.some(needsRestart)),
    `all ${order.first} need the new ticks first`,
  );
}

function orderOf({ daemons, wanted }: Observation, due: readonly ObservedDaemon[]): RestartOrder {
  if (wanted.zooCfg === undefined || !due.some(({ daemon }) => isServer(daemon))) {
    return { first: "servers", isForTicks: false };
  }
  const setups = (kind: ConfiguredDaemon["kind"]) =>
    daemons.flatMap(({ daemon, setup }) => daemon.kind === kind && setup || []);
  return chooseOrder({
    masters: setups("master").map(({ configuration }) => configuration.zookeeper),
    servers: setups("server").flatMap(({ zooCfg }) => zooCfg ?? []),
    wanted: { master: wanted.configuration.zookeeper, server: wanted.zooCfg },
  });
}

function stopSteps({ cluster: { daemons }, work: { stop, strays } }: PlanFacts): Step[] {
  const servers = daemons.filter((one) => isRunning(one) && isServer(one.daemon)).map(daemonOf);
  const ofStrays: Step = {
    text: `Stop ${describeDaemons(strays)}, because of a change that the others already have`,
    run: (to) => to.stop(strays),
  };
  const ofCluster: Step = {
    text: `Stop all masters and workers${stop?.withServers ? ", and ZooKeeper" : ""}`,
    effect: "the service is down until the masters have started again",
    stopReason: stop?.reason,
    async run(to) {
      await to.stopService();
      if (stop?.withServers) await to.stop(servers);
    },
  };
  return [...stop ? [ofCluster] : [], ...strays.length > 0 ? [ofStrays] : []];
}

function deploySteps(
  { cluster, work, ensemble, undeployed, hasUnits, hasNewUnit }: PlanFacts,
): Step[] {
  const isRequired = hasNewUnit || work.restarted.some((name) => UNIT_KEYS.includes(name));
  const isReached = (host: Host) => !cluster.unreachable.some((one) => one.host.key === host.key);
  const hosts = distinctHosts([
    ...isRequired || ensemble ? cluster.hosts : work.starts.map(({ host }) => host),
    // A boot must not start a surplus daemon again.
    ...cluster.surplus.filter(({ keepsOthers }) => keepsOthers).map(({ host }) => host),
  ]).filter(isReached)
    // These get their units when their former server has stopped.
    .filter(({ key }) => !ensemble?.formerHosts.some((host) => host.key === key));
  const ofFiles: Step = {
    text: `Deploy the files of this host to ${hostNames(undeployed)}`,
    run: (to) => to.deploy(),
  };
  const ofUnits: Step = {
    text: `Install the daemon units on ${hostNames(hosts)}`,
    run: (to) => to.installUnits(hosts, { isRequired }),
  };
  return [
    ...undeployed.length > 0 ? [ofFiles] : [],
    ...hasUnits && hosts.length > 0 ? [ofUnits] : [],
  ];
}

function startSteps(daemons: readonly ConfiguredDaemon[], { cluster }: PlanFacts): Step[] {
  if (daemons.length === 0) return [];
  const isDown = !cluster.survey.hosts.some(({ running }) => running.has("master"));
  return [{
    text: `Start ${describeDaemons(daemons)}`,
    effect: isDown && daemons.some(isMaster) ? "the service starts" : undefined,
    run: (to) => to.start(daemons),
  }];
}

function removalSteps(all: readonly Surplus[], { cluster, work }: PlanFacts): Step[] {
  return all.map((surplus) => {
    const what = describeDaemons(surplus.daemons);
    const effects = [
      ...surplus.leader ? [MOVE] : [],
      ...work.stop ? [] : workerEffects(surplus.daemons, { ...cluster, verb: "stops" }),
    ];
    return {
      text: surplus.isReached
        ? `Stop and remove ${what}`
        : `Keep ${what} from leading if that host returns`,
      effect: effects.join("; ") || undefined,
      run: (to) => to.remove(surplus),
    };
  });
}

function reloadSteps({ work: { reloaded }, cluster: { wanted } }: PlanFacts): Step[] {
  if (reloaded.length === 0) return [];
  const mayFailBack = wanted.configuration.highAvailability.failbackDelayMs !== undefined &&
    reloaded.some((name) => name === "conf/masters" || name === KEYS.failbackDelay.name);
  return [{
    text: `Reload the daemons, for ${shortList(reloaded)}`,
    effect: mayFailBack ? FAILBACK : undefined,
    run: (to) => to.reload(),
  }];
}

function workerEffects(
  daemons: readonly ConfiguredDaemon[],
  { wanted, verb }: Pick<Observation, "wanted"> & { verb: "stops" | "restarts" },
): string[] {
  if (!daemons.some(({ kind }) => kind === "worker")) return [];
  const { taskmanager: { command }, service: { forward } } = wanted.configuration;
  return [
    ...command ? [`the command of each of these workers ${verb}`] : [],
    ...forward ? ["connections through their forwarded ports end"] : [],
  ];
}

function restartSteps(daemons: readonly ConfiguredDaemon[], { cluster }: PlanFacts): Step[] {
  if (daemons.length === 0) return [];
  const leaving = cluster.surplus.find(({ leader }) => leader)?.leader;
  const moves = cluster.leader
    ? daemons.includes(cluster.leader)
    : leaving === undefined && daemons.some(isMaster);
  const { highAvailability: { failbackDelayMs } } = cluster.wanted.configuration;
  const effects = [
    ...moves ? [MOVE] : [],
    ...moves && failbackDelayMs !== undefined ? [FAILBACK] : [],
    ...workerEffects(daemons, { ...cluster, verb: "restarts" }),
  ];
  const observed = cluster.daemons.filter(({ daemon }) => daemons.includes(daemon));
  const names = namesOf(observed, needsRestart);
  return [{
    text: `Restart ${describeDaemons(daemons)}${daemons.length > 1 ? ", one at a time" : ""}, ` +
      `for ${shortList(names.length > 0 ? names : [KEYS.zookeeperServer.name])}`,
    effect: effects.join("; ") || undefined,
    run: (to) => to.restart(daemons, { leaving }),
  }];
}

function namesOf(daemons: readonly ObservedDaemon[], test: (change: Change) => boolean): string[] {
  return [
    ...new Set(daemons.flatMap(({ changes }) => changes.filter(test).map(({ name }) => name))),
  ];
}

function shortList(names: readonly string[]): string {
  if (names.length <= MAX_NAMES) return listed(names);
  const shown = names.slice(0, MAX_NAMES - 1);
  return listed([...shown, `${names.length - shown.length} other settings`]);
}

function needsRestart({ needs }: Change): boolean {
  return needs !== "reload";
}

function isServerKey({ name }: Change): boolean {
  return name === KEYS.zookeeperServer.name;
}

function isRunning({ state }: ObservedDaemon): boolean {
  return state === "running";
}

function isServer({ kind }: ConfiguredDaemon): boolean {
  return kind === "server";
}

function isMaster({ kind }: ConfiguredDaemon): boolean {
  return kind === "master";
}

function isHostOf(daemon: ConfiguredDaemon): (host: Host) => boolean {
  return ({ key }) => key === daemon.host.key;
}

function daemonOf({ daemon }: ObservedDaemon): ConfiguredDaemon {
  return daemon;
}
