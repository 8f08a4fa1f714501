import * as v from "valibot";
import { isZkError, resolveHost, retryOnConnectionLoss, type ZooKeeper } from "#zookeeper";
import { readTokens } from "../../api/access/token_file.ts";
import { FAILOVER_STATES, type FailoverStatus } from "../../api/cluster_document.ts";
import { WebClient } from "../../api/client/web_client.ts";
import { abandonAfter } from "../../base/async/abortable.ts";
import { inParallel } from "../../base/async/in_parallel.ts";
import { TimeLimit } from "../../base/async/time_limit.ts";
import { orAbsent, orNull, Printable, tryParse, validItems } from "../../base/schema.ts";
import { shortText } from "../../base/text/printable.ts";
import type { Configuration } from "../../config/configuration.ts";
import { formatHostPort, type HostPort } from "../../config/values/host_port.ts";
import { electionLayout } from "../../election/layout.ts";
import { readRegistrations } from "../../election/registration.ts";
import { askMaster } from "../collect/ask_master.ts";
import { reloadConfiguredCluster } from "../collect/configured_cluster.ts";
import { parsePlaces } from "../collect/master_places.ts";
import { failureText, isSameName } from "../text.ts";
import { clusterId, type ListedNode } from "./find_clusters.ts";

/** The verdict of a service. `unknown`: none of its masters can be asked. */
export interface ServiceVerdict {
  severity: "ok" | "warning" | "critical" | "unknown";
  name: string | null;
  sentence: string;
}

/** What the masters of a listed cluster say about it. */
export interface ServiceReport {
  /** The local configuration, adapted to reach this cluster. */
  configuration: Configuration;
  program: string | null;
  /** Its virtual IP addresses, or else its service address. */
  addresses: readonly string[];
  verdict: ServiceVerdict;
  /** How many further problems its master reports. */
  omitted?: number;
  /** Absent if no master answers, or the answer lacks it. */
  failover?: FailoverStatus;
  /** The hosts of its workers and masters, also of masters that are not running. */
  hosts: readonly string[];
  /** One for each master. */
  masterHosts: readonly string[];
}

export type ListedService = ListedNode & { report?: ServiceReport };

const PARALLEL_CLUSTERS = 16;
const MAX_ASKED = 3;
const STATUS_LIMIT_MS = 3000;
/** The first request makes that master ask all nodes. */
const DOCUMENT_LIMIT_MS = 5000;
const ALL_LIMIT_MS = 15_000;
const MAX_DOCUMENT_BYTES = 1024 * 1024;
const MAX_SENTENCE = 600;

const Hosts = v.fallback(validItems(v.object({ host: Printable }), 1000), () => []);
const Sentence = v.pipe(v.string(), v.transform((text) => shortText(text, MAX_SENTENCE)));
const Document = v.object({
  leader: orNull(v.object({ serviceAddress: orAbsent(Printable) })),
  masters: Hosts,
  workers: Hosts,
  verdict: v.object({
    severity: v.picklist(["ok", "warning", "critical"]),
    name: orNull(Printable),
    sentence: Sentence,
  }),
  findings: orAbsent(v.array(v.object({ consequences: v.optional(v.array(v.unknown()), []) }))),
  failover: orAbsent(v.object({
    state: v.picklist(FAILOVER_STATES),
    masters: validItems(Printable, 1000),
    sentence: Sentence,
    advice: orNull(Sentence),
  })),
});

/** Adds a report to each of masterd's own clusters. Their masters judge, because only they have their configuration. */
export async function reportServices(
  zk: ZooKeeper,
  nodes: readonly ListedNode[],
  { local, timeoutMs = Infinity, signal }: {
    local: Configuration;
    timeoutMs?: number;
    signal: AbortSignal;
  },
): Promise<ListedService[]> {
  // Silent masters must not prevent the list.
  const reason = new Error("no answer in time");
  using asking = new TimeLimit({ ms: Math.min(timeoutMs, ALL_LIMIT_MS), reason, signal });
  const ownHosts = (await reloadConfiguredCluster(local)).masters.map(({ host }) => host);
  const sendsToken = local.isReadProtected &&
    await readTokens(local.tokenFile!).then(
      (all) => all.withOnly("read") !== undefined,
      () => false,
    );
  const reports = new Map<ListedNode, ServiceReport>();
  await inParallel(nodes.filter((node) => "masters" in node), PARALLEL_CLUSTERS, async (node) => {
    const masters = await runningMasters(zk, node, signal);
    const isTrusted = masters.length > 0 &&
      masters.every(({ host }) => ownHosts.some((own) => isSameName(own, host)));
    const configuration = configurationOf(node, { local, isTrusted, sendsToken });
    const askWith = (configuration: Configuration) =>
      askMasters(masters.slice(0, MAX_ASKED), configuration, asking.signal);
    let report = await askWith(configuration);
    // If only one of two services has masterd.http.secure, no token gets through, but none may be needed.
    if (
      report.verdict.severity === "unknown" && configuration !== local &&
      configuration.isReadProtected
    ) {
      const anonymous = await askWith({
        ...configuration,
        isReadProtected: false,
        tokenFile: undefined,
      });
      if (anonymous.verdict.severity !== "unknown") report = anonymous;
    }
    signal.throwIfAborted();
    reports.set(node, { ...report, configuration, verdict: verdictOf(node, report.verdict) });
  });
  return nodes.map((node) => ({ ...node, report: reports.get(node) }));
}

/** The leader comes first. */
export async function runningMasters(
  zk: ZooKeeper,
  node: ListedNode,
  signal: AbortSignal,
): Promise<HostPort[]> {
  const read = () => readRegistrations(zk, electionLayout(node.path).masters, { signal });
  const registrations = await retryOnConnectionLoss(read, { signal }).catch((error) => {
    if (!isZkError(error, "NoAuth")) throw error;
    return [];
  });
  const leader = leaderOf(node);
  const names = [...leader ? [leader] : [], ...registrations.map(({ participant }) => participant)];
  return parsePlaces([...new Set(names)]);
}

/** `host:port` of the published leader. */
export function leaderOf(node: ListedNode): string | undefined {
  return "leader" in node ? node.leader?.address.replace(/^https?:\/\//, "") : undefined;
}

/** Any client of ZooKeeper can register a master, so only the hosts of conf/masters get a token: one that can only read. */
function configurationOf(
  node: ListedNode,
  { local, isTrusted, sendsToken }: {
    local: Configuration;
    isTrusted: boolean;
    sendsToken: boolean;
  },
): Configuration {
  const { highAvailability, zookeeper, http, state, tokenFile } = local;
  if (node.path === zookeeper.namespace) return local;
  const address = "leader" in node ? node.leader?.address : undefined;
  const usesTls = address?.startsWith("https:") ?? http.restTls !== undefined;
  const defaultTls = { server: { requiresClientCertificate: false }, client: {} };
  return {
    ...local,
    highAvailability: { ...highAvailability, clusterId: clusterId(node.path, zookeeper.root) },
    zookeeper: { ...zookeeper, namespace: node.path },
    http: {
      ...http,
      restTls: usesTls ? http.restTls ?? defaultTls : undefined,
      ...(!isTrusted && { proxyPasswordFile: undefined }),
    },
    state: { ...state, files: undefined },
    fencing: undefined,
    isReadProtected: isTrusted && sendsToken,
    tokenFile: isTrusted ? tokenFile : undefined,
  };
}

async function askMasters(
  masters: readonly HostPort[],
  configuration: Configuration,
  signal: AbortSignal,
): Promise<Omit<ServiceReport, "configuration">> {
  const problems: string[] = [];
  for (const master of masters) {
    try {
      return await ask(master, configuration, signal);
    } catch (error) {
      problems.push(`${formatHostPort(master)}: ${failureText(error)}`);
    }
  }
  const sentence = shortText(["No master can be asked", ...problems].join("; "), MAX_SENTENCE);
  const verdict = { severity: "unknown", name: null, sentence } as const;
  return { program: null, addresses: [], verdict, hosts: [], masterHosts: [] };
}

async function ask(
  master: HostPort,
  configuration: Configuration,
  signal: AbortSignal,
): Promise<Omit<ServiceReport, "configuration">> {
  const web = await WebClient.withToken(configuration);
  const { clusterId } = configuration.highAvailability;
  const asking = { clusterId, web, resolve: resolveHost, limitMs: STATUS_LIMIT_MS, signal };
  const answer = await askMaster(master, asking);
  if (answer.kind === "unreachable") throw new Error(answer.cause);
  if (answer.kind !== "master") throw new Error("no master of this cluster answers there");
  const { body } = await abandonAfter(
    (signal) => web.get(master, "/api/v1/cluster", { maxBytes: MAX_DOCUMENT_BYTES, signal }),
    { act: "Requesting its verdict", timeoutMs: DOCUMENT_LIMIT_MS, signal },
  );
  const document = tryParse(Document, body);
  if (document === undefined) throw new Error("it reports no verdict");
  const { program = null, virtualIps } = answer.status;
  const { leader, verdict, findings = [], failover, masters, workers } = document;
  const count = findings.reduce((sum, { consequences }) => sum + 1 + consequences.length, 0);
  return {
    program,
    addresses: virtualIps ?? (leader?.serviceAddress ? [leader.serviceAddress] : []),
    verdict,
    omitted: Math.max(0, count - 1),
    failover,
    hosts: [...masters, ...workers].map(({ host }) => host),
    masterHosts: masters.map(({ host }) => host),
  };
}

/** ZooKeeper alone shows that a service is down. */
function verdictOf(node: ListedNode, reported: ServiceVerdict): ServiceVerdict {
  const { kind } = node;
  if ("isRetired" in node) return { severity: "ok", name: null, sentence: "It is retired" };
  if (kind === "alive" || reported.severity !== "unknown") return reported;
  return kind === "dead"
    ? { severity: "critical", name: "no-masters", sentence: "No master is running" }
    : { severity: "critical", name: "no-leader", sentence: "There is no leader" };
}
