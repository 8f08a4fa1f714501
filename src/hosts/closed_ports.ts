/** Finds the ports between the hosts of a running cluster that a firewall has closed. Open connections do not show that. */
import { listed } from "../base/text/phrases.ts";
import type { Configuration } from "../config/configuration.ts";
import { loadServerZooCfg } from "../config/loopback_default.ts";
import { loadZooCfg } from "../config/syntax/conf_file.ts";
import type { ZooServer } from "../config/zoo_cfg/server_address.ts";
import { localHostTest } from "../config/local_host.ts";
import { abandonAfter } from "../base/async/abortable.ts";
import { isSilent } from "../diagnosis/rules/silent_hosts.ts";
import { connect } from "../net/connect.ts";
import { surveyQuorum } from "../diagnosis/ensemble/survey.ts";
import { usedServerIds } from "../zookeeper_daemon/next_start.ts";
import { configuredServers, type Host } from "./host.ts";
import { type Connection, type Route, tryRoutes } from "./init/connections.ts";
import type { Operation } from "./installation.ts";
import type { ShellOptions } from "./ssh.ts";

export type OwnServer = Pick<ZooServer, "id" | "peerPort" | "electionPort" | "isObserver"> & {
  host: Host;
};

/** The servers that serve, the number of all that have a vote, and what the former cannot connect to. */
export interface PeerPorts {
  servers: readonly OwnServer[];
  voterCount: number;
  connections: readonly Pick<Connection, "from" | "to" | "port" | "result">[];
}

/** Linux repeats a lost SYN after one second. */
const CONNECT_LIMIT_S = 3;
const SSH_PROBE_MS = 500;
export const HOST_LIMIT_MS = 20_000;

/**
 * Tries the routes without listening, which could take a port from a daemon. So only `blocked` shows a firewall. A result
 * that `isSuspect` must occur twice, and between hosts that run: one of them may just be shutting down.
 */
export async function tryRunningRoutes<T extends Route>(
  routes: readonly T[],
  { isSuspect = () => false, ssh, signal }: ShellOptions & {
    isSuspect?: (one: T & Connection) => boolean;
  },
): Promise<(T & Connection)[]> {
  const tryAll = async <R extends Route>(all: readonly R[]): Promise<(R & Connection)[]> =>
    (await tryRoutes(all.map((route) => ({ ...route, isPassive: true })), {
      ssh: { ...ssh, timeoutMs: HOST_LIMIT_MS, onFailure: undefined },
      limitSeconds: CONNECT_LIMIT_S,
      signal,
    })).map(({ result }, index) => ({ ...all[index]!, result }));
  const needsProof = (one: T & Connection): boolean => one.result === "blocked" || isSuspect(one);
  const first = await tryAll(routes);
  if (!first.some(needsProof)) return first;
  // A daemon that hangs accepts nothing once its queue is full, also from its own host.
  const inward = Map.groupBy(
    first.filter(({ to, result }) => to && result === "blocked"),
    ({ name, port }) => `${name} ${port}`,
  ).values().map(([one]) => ({ ...one!, from: one!.to!, addresses: ["localhost"] })).toArray();
  const both = await tryAll([...routes, ...inward]);
  const [second, own] = [both.slice(0, routes.length), both.slice(routes.length)];
  const hangs = ({ name, port }: Route): boolean =>
    own.some((one) => one.name === name && one.port === port && one.result === "blocked");
  const runs = (name: string): boolean =>
    second.some(({ from, name: to, result }) =>
      from.name === name && result !== "unknown" ||
      to === name && ["open", "refused"].includes(result)
    );
  return second.map((one, index) =>
    !needsProof(one) || needsProof(first[index]!) && runs(one.name) && !hangs(one)
      ? one
      : { ...one, result: "unknown" }
  );
}

/** Whether a host whose daemons are silent runs nevertheless, as behind a firewall that admits only SSH. */
export async function acceptsSsh(
  { name: hostname, sshPort: port = 22 }: Host,
  signal: AbortSignal,
): Promise<boolean> {
  const limit = { act: "Connecting", timeoutMs: SSH_PROBE_MS, signal };
  return await abandonAfter(async (signal) => {
    (await connect({ hostname, port }, { signal })).close();
  }, limit).then(() => true, () => false);
}

/** The servers of conf/zoo.cfg, if there are several, and the cluster uses them. Other checks report an invalid file. */
export async function ownServers(
  { zookeeper }: Configuration,
  { installation }: Pick<Operation, "installation">,
): Promise<OwnServer[]> {
  try {
    const zooCfg = await loadZooCfg(installation.confDir, installation);
    const { servers } = zooCfg;
    const isUsed = servers.length > 1 && usedServerIds(zooCfg, {
      zookeeper,
      isLocal: () => true,
    }).length > 0 &&
      zookeeper.servers.length <= servers.length;
    if (!isUsed) return [];
    return (await configuredServers(installation)).map(({ host }, index) => ({
      ...servers[index]!,
      host,
    }));
  } catch {
    return [];
  }
}

export function routesBetween(from: readonly OwnServer[], to = from): Route[] {
  return from.flatMap(({ host: source }) =>
    to.filter(({ host }) => host.key !== source.key).flatMap(({ host, peerPort, electionPort }) =>
      [peerPort, electionPort].map((port) => ({
        from: source,
        to: host,
        name: host.name,
        addresses: [host.name],
        port,
      }))
    )
  );
}

/** With `isLocal`, it logs in nowhere, and takes what this host sees for what all see. */
export async function readPeerPorts(
  configuration: Configuration,
  { isLocal = false, ...operation }: Omit<Operation, "output"> & { isLocal?: boolean },
): Promise<PeerPorts> {
  const { installation, signal } = operation;
  const all = await ownServers(configuration, operation);
  const voterCount = all.filter(({ isObserver }) => !isObserver).length;
  if (all.every(({ host }) => host.key === all[0]!.host.key)) {
    return { servers: [], voterCount, connections: [] };
  }
  const states = await surveyQuorum(await loadServerZooCfg(installation), {
    isLocal: localHostTest(),
    tls: configuration.zookeeper.tls,
    limitMs: 1000 * CONNECT_LIMIT_S,
    signal,
  });
  const mayServe = await Promise.all(
    states.map(async ({ state }, index) =>
      state.kind === "serving" || isSilent(state) && await acceptsSsh(all[index]!.host, signal)
    ),
  );
  const servers = all.filter((_, index) => mayServe[index]);
  const routes = routesBetween(servers.filter(({ host }) => host.isLocal || !isLocal), servers);
  return { servers, voterCount, connections: await tryRunningRoutes(routes, operation) };
}

/** For servers that restart one at a time. */
export async function findRestartRisk(
  configuration: Configuration,
  restarted: readonly { id: number }[],
  options: Parameters<typeof readPeerPorts>[1],
): Promise<string | undefined> {
  const ports = await readPeerPorts(configuration, options);
  return restarted.map(({ id }) => describeQuorumRisk(ports, (server) => server.id === id)).find(
    Boolean,
  );
}

/** Why closed ports could keep the other servers from forming a quorum. Undefined also if too few of them serve. */
export function describeQuorumRisk(
  { servers, voterCount, connections }: PeerPorts,
  isStopped: (server: OwnServer) => boolean,
): string | undefined {
  const others = servers.filter((server) => !server.isObserver && !isStopped(server));
  const isMajority = ({ length }: readonly unknown[]): boolean => 2 * length > voterCount;
  if (!servers.some(isStopped) || !isMajority(others)) return undefined;
  const closed = new Set<string>();
  const isOpen = (from: OwnServer, { host: to }: OwnServer, port: number): boolean => {
    const known = connections.filter((one) =>
      one.to?.key === to.key && one.port === port && one.result !== "unknown"
    );
    // If a host cannot be asked, another one stands in for it.
    const { result, from: source } = known.find((one) => one.from.key === from.host.key) ??
      known[0] ?? {};
    if (from.host.key === to.key || result !== "blocked") return true;
    closed.add(`${source!.name} cannot connect to port ${port} of ${to.name}`);
    return false;
  };
  // Of two servers, the one with the higher ID keeps its connection for the election.
  const talk = (one: OwnServer, other: OwnServer): boolean =>
    one.id > other.id
      ? isOpen(one, other, other.electionPort)
      : isOpen(other, one, one.electionPort);
  const electable = others.filter((leader) =>
    isMajority(others.filter((one) => talk(one, leader)))
  );
  // A winner that its followers cannot reach wins the next election, too.
  const mayLead = electable.map((leader) =>
    isMajority(others.filter((one) => talk(one, leader) && isOpen(one, leader, leader.peerPort)))
  );
  if (mayLead.length > 0 && mayLead.every(Boolean)) return undefined;
  const names = [...new Set(servers.filter(isStopped).map(({ host }) => host.name))];
  return `without ${listed(names)}, ZooKeeper may find no quorum, because ${listed([...closed])}`;
}
