/** Whether ZooKeeper keeps its quorum if an operator switches off a host that is in maintenance. */
import { retryOnConnectionLoss, type ZooKeeper } from "#zookeeper";
import { abandonAfter } from "../../../base/async/abortable.ts";
import { poll } from "../../../base/async/delay.ts";
import { listed } from "../../../base/text/phrases.ts";
import type { Configuration } from "../../../config/configuration.ts";
import { localHostTest } from "../../../config/local_host.ts";
import { formatHost, formatHostPort } from "../../../config/values/host_port.ts";
import { remainderWithout } from "../../../diagnosis/ensemble/majority.ts";
import { modeOf, stateOf } from "../../../diagnosis/ensemble/server_state.ts";
import { clusterId, findCurrentClusters } from "../../../diagnosis/listing/find_clusters.ts";
import type { ServerSnapshot } from "../../../diagnosis/snapshot.ts";
import { electionLayout } from "../../../election/layout.ts";
import { findMaintenance, isRemoval, readMaintenance } from "../../../election/maintenance.ts";
import {
  describeQuorumRisk,
  type OwnServer,
  ownServers,
  readPeerPorts,
} from "../../../hosts/closed_ports.ts";
import { findHostName, hostOf } from "../../../hosts/host_names.ts";
import { isLoopback } from "../../../net/locality.ts";
import type { CommandContext } from "../../command_context.ts";
import { operationFor } from "../../host_operation.ts";

/** `name` is `host` or `host:port`. */
interface Subject {
  name: string;
  configuration: Configuration;
  context: CommandContext;
  signal: AbortSignal;
}

/** At most one of the texts is set. */
export interface QuorumCheck {
  losesQuorum: boolean;
  /** With the way forward. */
  refusal?: string;
  warning?: string;
}

/** A host that is in maintenance, and the service that says so, unless that is the configured one. */
interface PlannedHost {
  name: string;
  service?: string;
}

export const ALLOW_LOSS = "allow-quorum-loss";
const SERVER_LIMIT_MS = 3000;
const READ_LIMIT_MS = 30_000;
/** A server that is joining, or a single lost request, should not end a script. */
const PATIENCE = { timeoutMs: 2000, intervalMs: 1000 };

/** The check before any change. */
export async function checkQuorum(zk: ZooKeeper, subject: Subject): Promise<QuorumCheck> {
  const refusal = await closedPortProblem(zk, subject);
  if (refusal !== undefined) return { losesQuorum: true, refusal };
  return await judgePatiently(zk, subject, { isEntered: false });
}

/**
 * The check after the entry is written. A server can fail while leadership moves, and two operators can both pass the
 * first check. Each has written before this reads, so at least one of them sees the other.
 */
export function recheckQuorum(zk: ZooKeeper, subject: Subject): Promise<QuorumCheck> {
  return judgePatiently(zk, subject, { isEntered: true });
}

/** Whether a host has a voter, and too few others serve now. Hosts in maintenance count if they run. */
export async function decidesQuorum(subject: Subject): Promise<boolean> {
  const [own, servers] = await Promise.all([serversOn(subject.name, subject), askServers(subject)]);
  const { needed, serving, uncertain } = remainderWithout(
    servers,
    ({ name }) => own.includes(name),
  );
  const hasVoter = servers.some((server) =>
    own.includes(server.name) && modeOf(server) !== "observer"
  );
  return hasVoter && serving.length + uncertain.length < needed;
}

/** The configured servers that run on a host, with their states. */
export async function askServersOn(subject: Subject): Promise<ServerSnapshot[]> {
  const own = await serversOn(subject.name, subject);
  return await askServers(subject, (name) => own.includes(name));
}

function judgePatiently(
  zk: ZooKeeper,
  subject: Subject,
  options: { isEntered: boolean },
): Promise<QuorumCheck> {
  return poll(() => judge(zk, subject, options), ({ refusal }) => refusal === undefined, {
    ...PATIENCE,
    signal: subject.signal,
  });
}

async function judge(
  zk: ZooKeeper,
  subject: Subject,
  options: { isEntered: boolean },
): Promise<QuorumCheck> {
  // Reports name masters with their ports, so operators also use that form before they reboot a host.
  const [name, { context }] = [hostOf(subject.name), subject];
  const own = await serversOn(name, subject);
  if (own.length === 0) return { losesQuorum: false };
  const servers = await askServers(subject);
  const isOwn = (server: ServerSnapshot): boolean => own.includes(server.name);
  const loss = `ZooKeeper loses its quorum if you stop or reboot ${name}`;
  const atBest = remainderWithout(servers, isOwn);
  if (atBest.serving.length + atBest.uncertain.length + atBest.down.length < atBest.needed) {
    // On one machine, a master is taken out of the election without any reboot.
    if (name !== subject.name) return { losesQuorum: true };
    const cause = servers.length === 1
      ? "its only server runs there"
      : "too few servers run elsewhere";
    return { losesQuorum: true, warning: `${loss}, because ${cause}` };
  }
  // A host that is dead already, or has only an observer, takes no vote with it.
  const votes = remainderWithout(servers, (server) => !isOwn(server));
  if (votes.serving.length + votes.uncertain.length === 0) return { losesQuorum: false };
  const planned = await plannedServers(zk, subject, options);
  const { needed, serving, uncertain, down } = remainderWithout(
    servers,
    (server) => isOwn(server) || planned.has(server.name),
  );
  if (serving.length >= needed) return { losesQuorum: false };
  if (serving.length + uncertain.length >= needed) {
    const warning = `ZooKeeper needs its server on ${hostsOf(uncertain)} if you stop or reboot ` +
      `${name}, but its state cannot be asked from here`;
    return { losesQuorum: false, warning };
  }
  const others = [...planned].flatMap(([server, host]) => own.includes(server) ? [] : host);
  const { causes, remedies } = explain(down, others);
  const problem = `${loss}, because ${causes}`;
  if (context.options.flag(ALLOW_LOSS)) return { losesQuorum: true, warning: problem };
  const refusal = `${problem}. First ${remedies}, or accept an outage with --${ALLOW_LOSS}`;
  return { losesQuorum: true, refusal };
}

function explain(
  down: readonly ServerSnapshot[],
  planned: readonly PlannedHost[],
): { causes: string; remedies: string } {
  const parts = [
    ...down.length === 0 ? [] : [{
      cause: `it does not serve on ${hostsOf(down)}`,
      remedy: "bring back what `masterd quorum-status` reports as missing",
    }],
    ...[...new Set(planned)].map(({ name, service }) => ({
      cause: `${name} is in maintenance${service ? ` for the service ${service}` : ""}`,
      remedy: `finish that work with \`masterd maintenance off ${hostOf(name)} --all\``,
    })),
  ];
  return {
    causes: parts.map(({ cause }) => cause).join(", and "),
    remedies: parts.map(({ remedy }) => remedy).join(", or "),
  };
}

function hostsOf(servers: readonly ServerSnapshot[]): string {
  return listed([...new Set(servers.map(({ name }) => hostOf(name)))]);
}

function askServers(
  { configuration: { zookeeper: { servers, tls } }, signal }: Subject,
  isAsked: (name: string) => boolean = () => true,
): Promise<ServerSnapshot[]> {
  return Promise.all(
    servers.filter((server) => isAsked(formatHostPort(server))).map(async (server) => ({
      name: formatHostPort(server),
      state: await stateOf(server, { limitMs: SERVER_LIMIT_MS, tls, signal }),
    })),
  );
}

/** `host:port` of the servers on a host, which the quorum may spell differently. The maintenance of one master stops none. */
async function serversOn(name: string, { configuration, signal }: Subject): Promise<string[]> {
  if (hostOf(name) !== name) return [];
  const { servers } = configuration.zookeeper;
  const isLocal = localHostTest();
  const isThere = await Promise.all(servers.map(async ({ host }) =>
    // On Debian, the own name of a host resolves to a loopback address.
    isLocal(name) && isLocal(host) && !isLoopback(host) ||
    await findHostName(name, [formatHost(host)], signal) !== undefined
  ));
  return servers.filter((_, index) => isThere[index]).map(formatHostPort);
}

/** The servers that count as off, although they may still run. */
async function plannedServers(
  zk: ZooKeeper,
  subject: Subject,
  options: { isEntered: boolean },
): Promise<Map<string, PlannedHost>> {
  const planned = new Map<string, PlannedHost>();
  for (const host of await plannedHosts(zk, subject, options)) {
    for (const server of await serversOn(hostOf(host.name), subject)) {
      if (!planned.has(server)) planned.set(server, host);
    }
  }
  return planned;
}

/** All services share the servers, so the maintenance of any of them counts. */
async function plannedHosts(
  zk: ZooKeeper,
  { name, configuration: { zookeeper: { root, namespace } }, signal }: Subject,
  { isEntered }: { isEntered: boolean },
): Promise<PlannedHost[]> {
  const { nodes } = await findCurrentClusters(zk, { root, signal });
  const others = nodes.filter((node) => "masters" in node && !("isRetired" in node));
  const hosts: PlannedHost[] = [];
  for (const path of new Set([namespace, ...others.map(({ path }) => path)])) {
    const read = (signal: AbortSignal) =>
      retryOnConnectionLoss(() => readMaintenance(zk, { layout: electionLayout(path), signal }), {
        signal,
      });
    const limit = { act: "Reading the maintenance", timeoutMs: READ_LIMIT_MS, signal };
    const entries = (await abandonAfter(read, limit)).filter((entry) => !isRemoval(entry));
    // Entries are in the order of their writes. The operator of a later one sees this one, and gives way.
    const own = isEntered ? findMaintenance(entries, name) : undefined;
    const service = path === namespace ? undefined : clusterId(path, root);
    const earlier = entries.slice(0, own && entries.indexOf(own));
    hosts.push(...earlier.map(({ name }) => ({ name, service })));
  }
  return hosts;
}

/** The open connections hide a closed port until the host has stopped. */
async function closedPortProblem(zk: ZooKeeper, subject: Subject): Promise<string | undefined> {
  const { name, configuration, context: { options }, context } = subject;
  if (options.flag("force") || options.flag(ALLOW_LOSS)) return undefined;
  const isOn = (names: { name: string }[]) => ({ host }: OwnServer): boolean =>
    findMaintenance(names, formatHost(host.name)) !== undefined;
  const operation = operationFor(context, subject);
  if (!(await ownServers(configuration, operation)).some(isOn([{ name }]))) return undefined;
  const ports = await readPeerPorts(configuration, operation);
  if (!ports.servers.some(isOn([{ name }]))) return undefined;
  const planned = await plannedHosts(zk, subject, { isEntered: false });
  const risk = describeQuorumRisk(ports, isOn([{ name }, ...planned]));
  return risk && `${risk}. Open that in the firewall, or accept an outage with --${ALLOW_LOSS}`;
}
