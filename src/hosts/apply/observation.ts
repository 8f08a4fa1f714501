/** Finds out how the cluster differs from conf: which daemons are missing, surplus, or run with other settings. */
import { NEEDS, needsStop, type Setup } from "../../config/change_needs.ts";
import type { Configuration } from "../../config/configuration.ts";
import { hasConfFile } from "../../config/syntax/conf_file.ts";
import { ClusterCollector } from "../../diagnosis/collect/cluster_collector.ts";
import { parsePlace } from "../../diagnosis/collect/master_snapshot.ts";
import { type ClusterSnapshot, leaderName, masterRole } from "../../diagnosis/snapshot.ts";
import { findMaintenance, type Maintenance } from "../../election/maintenance.ts";
import { normalHost } from "../../net/locality.ts";
import { type Change, compareSetups, compareZooCfgs, isOfZooCfg } from "../../reload/comparison.ts";
import type { ClusterDaemons } from "../cluster_control.ts";
import { clusterHosts } from "../deploy/deploy.ts";
import { compareWith, type Pending, type PendingChange } from "../deployed/pending_changes.ts";
import {
  type SurveyedHost,
  surveyHosts,
  type WiderSurvey,
  withFormerHosts,
} from "../deployed/survey.ts";
import {
  type ConfiguredDaemon,
  configuredMasters,
  configuredServers,
  configuredWorkers,
  distinctHosts,
  type Host,
  localHost,
  type MasterDaemon,
  type ServerDaemon,
} from "../host.ts";
import { HostCalls } from "../host_calls.ts";
import type { Operation } from "../installation.ts";
import { isInMaintenance, loadMaintenance } from "../maintenance.ts";
import type { HostFailure } from "../ssh.ts";
import type { Surplus } from "./step.ts";

/** A daemon of conf. */
export interface ObservedDaemon {
  readonly daemon: ConfiguredDaemon;
  readonly state: "running" | "stopped" | "unreachable";
  readonly isInMaintenance: boolean;
  /** What it runs with, if that is known. Of a server, only `zooCfg` counts. */
  readonly setup?: Setup;
  /** What it lacks. */
  readonly changes: readonly Change[];
  /** A running server that does not tell its zoo.cfg. It may lack further changes. */
  readonly isSilent?: boolean;
}

type Seen = Omit<ObservedDaemon, "daemon" | "isInMaintenance">;

export interface Observation {
  readonly wanted: Setup;
  readonly survey: WiderSurvey;
  /** Without servers that another installation runs. */
  readonly listed: Required<ClusterDaemons>;
  readonly daemons: readonly ObservedDaemon[];
  readonly surplus: readonly Surplus[];
  /** The changes of masters and workers that need a stop or a move; in a stopped cluster, all that need a move. */
  readonly disruptive: readonly PendingChange[];
  /** Like those, but the cluster has them, and only some hosts have missed them. */
  readonly missed: readonly PendingChange[];
  /** The hosts of conf. */
  readonly hosts: readonly Host[];
  readonly unreachable: readonly { host: Host; failure?: HostFailure }[];
  readonly leader?: MasterDaemon;
  /** Undefined if the cluster cannot be asked with the new settings. */
  readonly snapshot?: ClusterSnapshot;
}

const COLLECT_LIMIT_MS = 3000;

/** Changes nothing. */
export async function observeCluster(
  configuration: Configuration,
  operation: Operation,
): Promise<Observation> {
  const hosts = await clusterHosts(configuration, operation.installation);
  const calls = new HostCalls(operation);
  const [ofListed, first] = await Promise.all([
    surveyHosts(hosts, { ...operation, calls }),
    takeSnapshot(configuration, operation.signal),
  ]);
  const survey = await withFormerHosts(ofListed, { ...operation, masters: unlisted(first) });
  // If a master that leaves is not known to lead, the service moves twice. So a slow answer gets a second chance.
  const isInDoubt = survey.former.master.length > 0 && !(first && leaderName(first));
  const snapshot = isInDoubt ? await takeSnapshot(configuration, operation.signal) ?? first : first;
  const pending = await compareWith(survey, operation);
  const listed = {
    masters: await configuredMasters(configuration),
    workers: await configuredWorkers(configuration),
    servers: await ownServers(survey, operation),
  };
  const maintenance = await maintenanceOf(survey, snapshot, operation.signal);
  const daemons = await Promise.all(
    [...listed.servers, ...listed.masters, ...listed.workers].map(async (daemon) => ({
      daemon,
      isInMaintenance: isInMaintenance(daemon, maintenance),
      ...await observeDaemon(daemon, { ...operation, pending }),
    })),
  );
  const ofService = (change: Change) => needsStop(change) && !isOfZooCfg(change);
  const places = snapshot?.masters.filter(({ expected }) => expected) ?? [];
  return {
    wanted: survey.wanted,
    survey,
    listed,
    daemons: withReports(daemons, { masters: listed.masters, places, survey }),
    surplus: findSurplus(survey, { listed, snapshot }),
    disruptive: [...pending.changes.filter(ofService), ...await movesOnDisk(survey, operation)],
    missed: pending.missed.filter(ofService),
    hosts,
    unreachable: hosts.filter((host) => !answerOf(host, survey))
      .map((host) => ({ host, failure: calls.failureOf(host) })),
    leader: listed.masters[places.findIndex(({ answer }) => masterRole(answer) === "leader")],
    snapshot,
  };
}

/** A host with several logins is asked only once. */
export function answerOf(
  { key, name }: Host,
  { hosts, asked }: Pick<Pending, "hosts" | "asked">,
): SurveyedHost | undefined {
  return asked.some((host) => host.key === key)
    ? hosts.find(({ host }) => host.key === key)
    : hosts.find(({ host }) => normalHost(host.name) === normalHost(name));
}

/** The new settings may name files that do not exist yet. */
export async function takeSnapshot(
  configuration: Configuration,
  signal: AbortSignal,
): Promise<ClusterSnapshot | undefined> {
  try {
    await using collector = await ClusterCollector.open(configuration, { signal });
    return await collector.collect({ limitMs: COLLECT_LIMIT_MS, isPatient: true, signal });
  } catch {
    signal.throwIfAborted();
  }
}

/** After a reload, only the election still knows a master that was deleted from conf/masters. */
function unlisted(snapshot: ClusterSnapshot | undefined): string[] {
  return (snapshot?.masters ?? []).filter(({ expected, isRegistered }) => isRegistered && !expected)
    .map(({ host }) => host);
}

async function maintenanceOf(
  { deployed }: WiderSurvey,
  snapshot: ClusterSnapshot | undefined,
  signal: AbortSignal,
): Promise<readonly Maintenance[] | undefined> {
  if (snapshot?.election.kind === "seen") return snapshot.election.maintenance;
  // The new settings may not reach the running servers.
  return deployed[0] && await loadMaintenance(deployed[0].configuration, signal);
}

/** An unmanaged cluster may have a copy of the zoo.cfg of foreign servers. An empty server must not take their place. */
async function ownServers(survey: WiderSurvey, operation: Operation): Promise<ServerDaemon[]> {
  const { isManaged, highAvailability: { mode }, confDir } = survey.wanted.configuration;
  if (mode.kind !== "zookeeper" || !await hasConfFile(confDir, "zoo.cfg")) return [];
  const servers = await configuredServers(operation.installation);
  if (isManaged) return servers;
  if (servers.length === 0) {
    const host = localHost();
    return answerOf(host, survey)?.running.has("server") ? [{ kind: "server", host, id: 0 }] : [];
  }
  const isOwn = survey.hosts.some(({ running, hasRunServer }) =>
    hasRunServer || running.has("server")
  );
  return isOwn ? servers : [];
}

async function observeDaemon(
  daemon: ConfiguredDaemon,
  { pending, installation: { homeDir } }: Operation & { pending: Pending },
): Promise<Seen> {
  const answer = answerOf(daemon.host, pending);
  if (answer === undefined) return { state: "unreachable", changes: [] };
  if (!answer.running.has(daemon.kind)) return { state: "stopped", changes: [] };
  if (daemon.kind === "server") return await observeServer(daemon, answer, pending);
  const all = answer.inUse.filter(({ role }) => role === daemon.kind);
  const own = daemon.kind === "master"
    ? all.filter(({ port }) => port === undefined || port === (daemon.port ?? port))
    : all;
  const isMissing = daemon.kind === "master" ? own.length === 0 : own.length <= daemon.instance;
  if (isMissing && all.length > 0) return { state: "stopped", changes: [] };
  // Workers do not tell their number, so those of one host share their changes.
  const options = { role: daemon.kind, homeDir, masterHosts: [] };
  const changes = await Promise.all(
    own.map(({ setup }) => compareSetups(setup, pending.wanted, options)),
  );
  return { state: "running", setup: own[0]?.setup, changes: changes.flat() };
}

/**
 * Only Apache ZooKeeper records its zoo.cfg, and reading that can need sudo. For other servers, the copy of a master
 * stands in, which survives a deployment, or else the files of the hosts.
 */
async function observeServer(
  { id, host }: ServerDaemon,
  { servers, current, zooCfgAfterServer }: SurveyedHost,
  { wanted, changes, missed }: Pending,
): Promise<Seen> {
  const zooCfg = servers.find((server) => (server.id ?? id) === id)?.zooCfg;
  if (zooCfg !== undefined) {
    const setup = { ...wanted, zooCfg };
    return { state: "running", setup, changes: await compareZooCfgs(setup, wanted) };
  }
  if (servers.length > 0) return { state: "stopped", changes: [] };
  const silent = { state: "running", isSilent: true } as const;
  const ofMaster = { ...wanted, zooCfg: zooCfgAfterServer };
  const lacked = zooCfgAfterServer ? await compareZooCfgs(ofMaster, wanted) : [];
  if (lacked.length > 0) return { ...silent, setup: ofMaster, changes: lacked };
  const isOfHost = ({ hosts }: PendingChange) => hosts.some(({ key }) => key === host.key);
  // The file of this host is edited, so its server lacks what the others lack.
  const pending = changes.filter((change) => host.isLocal || isOfHost(change));
  return {
    ...silent,
    setup: host.isLocal ? undefined : current,
    changes: [...pending, ...missed.filter(isOfHost)].filter(isOfZooCfg),
  };
}

/**
 * Adds the changes that only a master itself sees: those of a master that does not tell its settings, and those of
 * keys in masterd.secrets-dir. It compares itself with its own disk, which may be wrong, so the others do not count.
 */
function withReports(
  daemons: readonly ObservedDaemon[],
  { masters, places, survey }: {
    masters: readonly MasterDaemon[];
    places: ClusterSnapshot["masters"];
    survey: WiderSurvey;
  },
): ObservedDaemon[] {
  return daemons.map((observed) => {
    const { daemon, changes, setup } = observed;
    const place = places[masters.findIndex((master) => master === daemon)];
    const hasTold = setup !== undefined && setup !== answerOf(daemon.host, survey)?.current;
    const reported = (place?.configuration?.unapplied ?? []).flatMap(({ name, needs }) => {
      const need = NEEDS.find((need) => need === needs);
      const isNew = !name.startsWith("conf/") && !changes.some((change) => change.name === name);
      return need && !needsStop({ needs }) && isNew && (!hasTold || isSecret(name, survey.wanted))
        ? { name, needs: need }
        : [];
    });
    // Only a reload ends that defect if the unknown key was deleted.
    const { fitness } = place?.answer.kind === "master" ? place.answer.status : {};
    if (fitness?.code === "spelling" && survey.wanted.given.misspelled.size === 0) {
      reported.push({ name: "a misspelled key", needs: "reload" });
    }
    return { ...observed, changes: [...changes, ...reported] };
  });
}

/** The masters of `hosts` see a secret that has changed in conf only after the deployment. */
export function withDeployedSecrets(cluster: Observation, hosts: readonly Host[]): Observation {
  const { wanted, daemons } = cluster;
  const inConf = `${wanted.configuration.confDir}/`;
  const secrets = daemons.filter(({ daemon }) => daemon.host.isLocal).flatMap(({ changes }) =>
    changes
  )
    .filter(({ name }) =>
      isSecret(name, wanted) && wanted.given.known.get(name)!.place.file!.startsWith(inConf)
    );
  const isAffected = ({ daemon }: ObservedDaemon) =>
    daemon.kind === "master" && hosts.some(({ key }) => key === daemon.host.key);
  return {
    ...cluster,
    daemons: daemons.map((one) =>
      isAffected(one) ? { ...one, changes: [...one.changes, ...secrets] } : one
    ),
  };
}

/** Whether the value of a key is in a file of its own. */
export function isSecret(name: string, { given }: Setup): boolean {
  return given.known.get(name)?.place.file?.endsWith(`/${name}`) ?? false;
}

/** A stopped cluster tells where its data is only by the files of the other hosts. */
async function movesOnDisk(
  { wanted, hosts }: WiderSurvey,
  { installation: { homeDir } }: Operation,
): Promise<PendingChange[]> {
  if (hosts.some(({ running }) => running.has("master"))) return [];
  const options = { role: "master", homeDir, masterHosts: [] } as const;
  const others = hosts.filter(({ host, current }) => current && !host.isLocal);
  const found = await Promise.all(
    others.map(async ({ host, current }) =>
      [...await compareSetups(current!, wanted, options), ...await compareZooCfgs(current!, wanted)]
        .filter(({ needs }) => needs === "move").map((change) => ({ ...change, hosts: [host] }))
    ),
  );
  // One host with these files shows that the operator has followed the steps.
  return found.every(({ length }) => length > 0) ? found[0] ?? [] : [];
}

function findSurplus(
  survey: WiderSurvey,
  { listed, snapshot }: { listed: ClusterDaemons; snapshot: ClusterSnapshot | undefined },
): Surplus[] {
  const { former, missing, hosts } = survey;
  const leader = snapshot?.masters.find(({ name, expected, answer }) =>
    !expected && (masterRole(answer) === "leader" || name === leaderName(snapshot))
  );
  const seen = new Set<string>();
  return distinctHosts([...hosts.map(({ host }) => host), ...missing]).flatMap((host) => {
    const answer = answerOf(host, survey);
    // Two names of a machine are one host.
    const identity = answer?.identity ?? host.key;
    if (seen.has(identity)) return [];
    seen.add(identity);
    const isHere = (other: Host) => (answerOf(other, survey)?.identity ?? other.key) === identity;
    const masters = listed.masters.filter(({ host }) => isHere(host));
    const workers = listed.workers.filter(({ host }) => isHere(host));
    const had = (kind: "master" | "worker") =>
      answer?.running.has(kind) || former[kind].some(isHere);
    const inUse = (kind: string) => answer?.inUse.filter(({ role }) => role === kind) ?? [];
    const ports = masters.length === 0 && had("master") ? [undefined] : inUse("master")
      .flatMap(({ port }) => port ?? [])
      .filter((port) => !masters.some((master) => (master.port ?? port) === port));
    const count = Math.max(inUse("worker").length, workers.length === 0 && had("worker") ? 1 : 0);
    const daemons: ConfiguredDaemon[] = [
      ...Array.from({ length: answer ? count : 0 }, (_, instance) => instance).slice(workers.length)
        .map((instance) => ({ kind: "worker", host, instance } as const)),
      ...ports.map((port) => ({ kind: "master", host, port } as const)),
    ];
    const isBarred = !answer && findMaintenance(snapshot?.election.removals, host.name);
    if (daemons.length === 0 || isBarred) return [];
    const place = leader && parsePlace(leader.name);
    const leads = place !== undefined &&
      ports.some((port) => (port ?? place.port) === place.port) &&
      former.master.concat(host).some((other) =>
        isHere(other) && normalHost(other.name) === normalHost(place.host)
      );
    return {
      host,
      isReached: answer !== undefined,
      daemons,
      keepsOthers: masters.length + workers.length > 0,
      mayLead: ports.length > 0 && (answer?.running.has("master") ?? true),
      leader: leads ? { kind: "master", host, port: place.port } as const : undefined,
    };
  });
}
