/**
 * Repeats for doctor the checks of `init` that only a host itself can make, and that a running daemon does not notice:
 * whether it resolves the names of the others, and can open new connections to them.
 * @module
 */
import { AnySignal } from "../base/async/any_signal.ts";
import { inParallel } from "../base/async/in_parallel.ts";
import type { Configuration } from "../config/configuration.ts";
import { parsePlace } from "../diagnosis/collect/master_snapshot.ts";
import { modeOf } from "../diagnosis/ensemble/server_state.ts";
import { isSilent } from "../diagnosis/rules/silent_hosts.ts";
import {
  actingLeader,
  answering,
  type ClosedPort,
  type ClusterSnapshot,
  nameOf,
} from "../diagnosis/snapshot.ts";
import { isSameName } from "../diagnosis/text.ts";
import { findMaintenance } from "../election/maintenance.ts";
import { isLoopback } from "../net/locality.ts";
import {
  acceptsSsh,
  HOST_LIMIT_MS,
  type OwnServer,
  ownServers,
  routesBetween,
  tryRunningRoutes,
} from "./closed_ports.ts";
import { configuredWorkers, distinctHosts, type Host, listedMasters } from "./host.ts";
import type { Connection, Route } from "./init/connections.ts";
import { addressesOf, checkNames, type NamedHost } from "./init/host_checks.ts";
import { type NameFacts, readNameFacts } from "./init/host_facts.ts";
import { servicePortOf } from "./init/host_needs.ts";
import type { Operation } from "./installation.ts";
import type { ShellOptions } from "./ssh.ts";

export interface RepeatedChecks extends Pick<ClusterSnapshot, "closedPorts" | "nameProblems"> {
  /** Why a ZooKeeper server could not lead. */
  serverProblems: string[];
  /** The hosts that run, but could not be asked, with the reason. */
  unchecked: Map<string, string>;
  /** The connections whose test has had no result, as `host1 to host2:2888`. */
  untestedPorts: string[];
}

/** The daemons that the checks concern. */
interface Layout {
  masters: readonly Host[];
  servers: readonly OwnServer[];
  workers: readonly Host[];
}

type Need = Route & Pick<ClosedPort, "use">;

/** Flink's masters have other ports, so `hasOwnMasters` is false for them. */
export async function repeatHostChecks(
  collecting: Promise<ClusterSnapshot>,
  { configuration, hasOwnMasters, ...operation }: Omit<Operation, "output"> & {
    configuration: Configuration;
    hasOwnMasters: boolean;
  },
): Promise<RepeatedChecks> {
  const { ssh, signal } = operation;
  const result: RepeatedChecks = { serverProblems: [], unchecked: new Map(), untestedPorts: [] };
  if (configuration.highAvailability.mode.kind !== "zookeeper") return result;
  // Other checks report invalid lists.
  const layout: Layout = {
    masters: (await listedMasters(configuration).catch(() => [])).map(({ host }) => host),
    servers: await ownServers(configuration, operation),
    workers: (await configuredWorkers(configuration).catch(() => [])).map(({ host }) => host),
  };
  const hosts = distinctHosts([...layout.masters, ...layout.servers.map(({ host }) => host)]);
  if (hosts.length < 2) return result;
  const found = new Map<Host, NamedHost>();
  await inParallel(hosts, ssh.parallel, async (host) => {
    const request = { host, names: namesFor(host, { layout, configuration }) };
    const facts = await readIfRunning(request, { collecting, ssh, signal });
    if (facts === undefined) return;
    if ("reason" in facts) result.unchecked.set(host.name, facts.reason);
    else found.set(host, { ...request, ...facts });
  });
  const snapshot = await collecting;
  const inspected = hosts.flatMap((host) => found.get(host) ?? []);
  const nameProblems = inspected.flatMap((viewer) =>
    checkNames(viewer, inspected).filter(({ name, severity }) =>
      name === "host-name" && severity === "critical"
    )
      .map(({ sentence, advice }) => ({ host: viewer.host.name, fact: sentence, advice: advice! }))
      .toArray()
  );
  // A wrong name would look like a firewall.
  const needs = inspected.filter(({ host }) => !nameProblems.some((one) => one.host === host.name))
    .flatMap((from) =>
      needsOf(from, { snapshot, layout, configuration, hasOwnMasters, inspected })
    );
  const isTaken = ({ use, to, port, result }: Need & Connection): boolean =>
    use === "servers" && result === "open" &&
    layout.servers.some((one) => one.host === to && one.peerPort === port) &&
    modeAt(to!, snapshot) === "follower";
  const connections = await tryRunningRoutes(needs, { isSuspect: isTaken, ssh, signal });
  // Otherwise ZooKeeper has elected another leader meanwhile.
  const hasLeader = connections.some((one) =>
    one.result === "open" && modeAt(one.to, snapshot) === "leader" &&
    layout.servers.some(({ host, peerPort }) => host === one.to && peerPort === one.port)
  );
  const taken = connections.filter((one) => hasLeader && isTaken(one)).map(({ name, port }) =>
    `another program listens on port ${port}, which its server needs to lead (on ${name})`
  );
  return {
    ...result,
    nameProblems,
    closedPorts: closedPorts(connections, snapshot),
    serverProblems: [...new Set(taken)],
    untestedPorts: connections.filter(({ result }) => result === "unknown")
      .map(({ from, name, port }) => `${from.name} to ${nameOf({ host: name, port })}`),
  };
}

/**
 * A host that is down or in maintenance has its own finding, which must not wait for SSH. A login takes as long as the
 * snapshot that shows this, so it begins meanwhile, and is aborted for such a host.
 */
async function readIfRunning(
  request: Pick<NamedHost, "host" | "names">,
  { collecting, ssh, signal }: ShellOptions & { collecting: Promise<ClusterSnapshot> },
): Promise<NameFacts | { reason: string } | undefined> {
  const { host } = request;
  const unneeded = new AbortController();
  using either = new AnySignal([signal, unneeded.signal]);
  const options = { ssh: { ...ssh, timeoutMs: HOST_LIMIT_MS }, signal: either.signal };
  const reading = readNameFacts(request, options).catch(({ message }) => ({
    reason: `${message}`,
  }));
  try {
    const snapshot = await collecting;
    if (findMaintenance(snapshot.election.maintenance, host.name)) return undefined;
    if (!reacts(host, snapshot) && !await acceptsSsh(host, signal)) return undefined;
    const facts = await reading;
    signal.throwIfAborted();
    return facts;
  } finally {
    unneeded.abort();
    await reading;
  }
}

function reacts({ name }: Host, { masters, servers = [] }: ClusterSnapshot): boolean {
  const replies = [
    ...masters.filter(({ host }) => isSameName(host, name)).map(({ answer }) => answer),
    ...servers.filter((server) => isSameName(parsePlace(server.name).host, name)).map(({ state }) =>
      state
    ),
  ];
  return replies.some((reply) => !isSilent(reply));
}

function modeAt(
  host: Host | undefined,
  { servers = [] }: ClusterSnapshot,
): ReturnType<typeof modeOf> {
  const server = servers.find(({ name }) => host && isSameName(parsePlace(name).host, host.name));
  return server && modeOf(server);
}

function namesFor(
  { key }: Host,
  { layout: { masters, servers }, configuration }: { layout: Layout; configuration: Configuration },
): string[] {
  const names = [
    ...masters.some((host) => host.key === key)
      ? [
        ...masters.map(({ name }) => name),
        ...configuration.zookeeper.servers.map(({ host }) => host),
      ]
      : [],
    ...servers.some(({ host }) => host.key === key) ? servers.map(({ host }) => host.name) : [],
  ];
  return [...new Set(names)].filter((name) => !isLoopback(name));
}

/** The connections to daemons that run, which this host must be able to open after a failover. */
function needsOf(
  viewer: NamedHost,
  { snapshot, layout, configuration, hasOwnMasters, inspected }: {
    inspected: readonly NamedHost[];
    snapshot: ClusterSnapshot;
    layout: Layout;
    configuration: Configuration;
    hasOwnMasters: boolean;
  },
): Need[] {
  const { host: from } = viewer;
  const isHere = ({ key }: Host): boolean => key === from.key;
  const hostOf = (name: string): Host | undefined =>
    inspected.find(({ host }) => isSameName(host.name, name))?.host;
  const need = (use: Need["use"], name: string, port: number | undefined): Need[] => {
    const addresses = addressesOf(name, viewer);
    const isOther = !isLoopback(name) &&
      !addresses.some((one) => isLoopback(one) || viewer.addresses.includes(one));
    return port && isOther
      ? [{
        use,
        from,
        to: hostOf(name),
        name,
        port,
        addresses: addresses.length > 0 ? addresses : [name],
      }]
      : [];
  };
  // A daemon that is silent on a host that runs may be behind a firewall.
  const servers = (snapshot.servers ?? []).map((server) => ({
    ...server,
    ...parsePlace(server.name),
  }))
    .filter((one) =>
      !findMaintenance(snapshot.election.maintenance, one.host) &&
      (modeOf(one) || isSilent(one.state) && hostOf(one.host))
    );
  const serving = layout.servers.filter(({ host }) =>
    servers.some((one) => isSameName(one.host, host.name))
  );
  const silent = snapshot.masters.filter(({ host, answer }) => isSilent(answer) && hostOf(host));
  const masters = hasOwnMasters
    ? answering(snapshot).filter(({ name, isListed }) =>
      isListed && !findMaintenance(snapshot.election.maintenance, name)
    )
    : [];
  const isMaster = layout.masters.some(isHere);
  // Behind a proxy, the masters call each other at another address.
  const callsMasters = hasOwnMasters && isMaster && !configuration.http.publicUrl;
  return [
    // With the same object as `from`, all routes of a host share one call.
    ...routesBetween(layout.servers.filter(({ host }) => isHere(host)), serving)
      .map((route): Need => ({ ...route, from, use: "servers" })),
    ...(isMaster ? servers : []).flatMap(({ host, port }) => need("zookeeper", host, port)),
    ...(callsMasters ? silent : []).flatMap(({ host, port }) => need("masters", host, port)),
    ...masters.flatMap(({ host, port, status }) => [
      ...callsMasters ? need("masters", host, port) : [],
      ...layout.workers.some(isHere) ? need("workers", host, status.node.rpcPort ?? undefined) : [],
      ...need("clients", host, servicePortOf(configuration)),
    ]),
  ];
}

/** A firewall may admit only the real clients, so their port counts only where it differs from the leader's. */
function closedPorts(all: readonly (Need & Connection)[], snapshot: ClusterSnapshot): ClosedPort[] {
  const leader = actingLeader(snapshot)?.host;
  const isOpenAt = (host: string | undefined): boolean =>
    all.some(({ use, name, result }) =>
      use === "clients" && name === host && ["open", "refused"].includes(result)
    );
  return all.filter(({ use, name, result }) =>
    result === "blocked" && (use !== "clients" || isOpenAt(leader) && !isOpenAt(name))
  ).map(({ use, from, name, port }) => ({ use, from: from.name, to: name, port }));
}
