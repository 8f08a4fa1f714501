import { resolveHost } from "#zookeeper";
import { programName } from "../../config/sections/leader_command.ts";
import { inParallel } from "../../base/async/in_parallel.ts";
import type { Configuration } from "../../config/configuration.ts";
import { formatHostPort } from "../../config/values/host_port.ts";
import { hostKey } from "../../net/locality.ts";
import type { WebClient } from "../../api/client/web_client.ts";
import { stateOf } from "../ensemble/server_state.ts";
import { markExternal } from "../ensemble/external_servers.ts";
import { askMaster } from "./ask_master.ts";
import type { ConfiguredCluster } from "./configured_cluster.ts";
import { HostNames } from "./host_names.ts";
import {
  assignPlaces,
  leaderPlace,
  type MasterPlace,
  masterPlaces,
  parsePlaces,
} from "./master_places.ts";
import {
  actingLeader,
  aheadOfServers,
  type ClusterSnapshot,
  type Election,
  type MasterAnswer,
  type MasterSnapshot,
  nameOf,
  type ServerSnapshot,
} from "../snapshot.ts";
import { countWorkers, type WorkerCount } from "./worker_count.ts";

export interface CollectOptions {
  /** How long ZooKeeper and each master may take to answer. */
  limitMs: number;
  /** Whether ZooKeeper gets a second, longer chance if it seems busy. Monitors that call `status` have time limits. */
  isPatient?: boolean;
  signal: AbortSignal;
}

const PARALLEL_CALLS = 16;
/** Shorter than for ZooKeeper, where finding a server may take time. */
export const NODE_LIMIT_MS = 3000;

type Settings = Pick<
  Configuration,
  "highAvailability" | "zookeeper" | "confDir" | "fencing" | "jobmanager"
>;

/** Asks all masters and ZooKeeper servers. The CLI and the masters use it, so that they judge the same facts. */
export class NodeSurvey {
  readonly #settings: Settings;
  readonly #web: WebClient | undefined;
  readonly #names = new HostNames();

  constructor(settings: Settings, web: WebClient | undefined) {
    this.#settings = settings;
    this.#web = web;
  }

  /** Rejects only with the signal's reason. With `known`, it asks no servers. */
  async collect(
    election: Election,
    expected: ConfiguredCluster,
    { signal, limitMs, known }: CollectOptions & { known?: Pick<ClusterSnapshot, "servers"> },
  ): Promise<ClusterSnapshot> {
    const options = { signal, limitMs: Math.min(limitMs, NODE_LIMIT_MS) };
    const [masters, first, aliases] = await Promise.all([
      this.#askMasters(election, expected, options),
      known ? known.servers : this.#askServers(expected, options),
      this.#findAliases(expected, options),
    ]);
    // A master that has answered after a server may have seen a transaction since. That is no loss of data.
    const isAhead = !known && aheadOfServers({ masters, servers: first }).length > 0;
    const servers = isAhead ? await this.#askServers(expected, options) : first;
    const { clusterId, mode } = this.#settings.highAvailability;
    const program = programName(this.#settings.jobmanager.command);
    const seen = { clusterId, mode: mode.kind, election, masters, servers };
    return {
      ...seen,
      ...aliases?.size && { aliases },
      clocks: masters.flatMap(({ answer }) => answer.kind === "master" && answer.clock || []),
      ...this.#settings.fencing && { fenceAgent: this.#settings.fencing.agent },
      ...program && { program },
      expectedWorkers: expected.workerHosts.length,
      workers: await this.#countWorkers(seen, expected.workerHosts, options),
    };
  }

  /** conf/masters may have the name of a host, and the quorum its address. The loss of that host then costs a server. */
  async #findAliases(
    { masters }: ConfiguredCluster,
    options: CollectOptions,
  ): Promise<Map<string, string> | undefined> {
    const { highAvailability: { mode }, zookeeper: { servers } } = this.#settings;
    if (mode.kind !== "zookeeper") return undefined;
    const hosts = [...masters, ...servers].map(({ host }) => host);
    return await this.#names.findAliases(hosts, options);
  }

  async #askServers(
    { witnessHosts = [] }: ConfiguredCluster,
    options: CollectOptions,
  ): Promise<ServerSnapshot[] | undefined> {
    const { highAvailability: { mode }, zookeeper: { servers, tls } } = this.#settings;
    if (mode.kind !== "zookeeper") return undefined;
    const asked = await Promise.all(servers.map(async (server) => ({
      name: formatHostPort(server),
      state: await stateOf(server, { ...options, tls }),
      ...witnessHosts.map(hostKey).includes(hostKey(server.host)) && { isWitness: true },
    })));
    return await markExternal(asked, { ...options, confDir: this.#settings.confDir });
  }

  async #askMasters(
    { leader, registrations = [] }: Election,
    expected: ConfiguredCluster,
    options: CollectOptions,
  ): Promise<readonly MasterSnapshot[]> {
    const places = masterPlaces(expected.masters, {
      registered: parsePlaces(registrations.map(({ participant }) => participant)),
      leader: leaderPlace(leader?.details),
    });
    const masters = new Map<MasterPlace, MasterSnapshot>();
    await inParallel(places, PARALLEL_CALLS, async (place) => {
      masters.set(place, await this.#ask(place, options));
    });
    return assignPlaces(places.map((place) => masters.get(place)!));
  }

  /** Asks all possible ports; prefers the answer of a master to that of another program. */
  async #ask(
    { expected, host, ports, isRegistered }: MasterPlace,
    options: CollectOptions,
  ): Promise<MasterSnapshot> {
    const { clusterId } = this.#settings.highAvailability;
    const asking = {
      ...options,
      clusterId,
      web: this.#web,
      resolve: resolveHost,
      withConfiguration: true,
    };
    const answers = await Promise.all(
      ports.map(async (port) => ({ port, answer: await askMaster({ host, port }, asking) })),
    );
    const { port, answer }: { port?: number; answer: MasterAnswer } =
      answers.find(({ answer }) => answer.kind === "master") ??
        answers.find(({ answer }) => answer.kind === "foreign") ?? answers[0] ??
        { answer: { kind: "unreachable", cause: "its port is not known" } };
    const isListed = expected !== undefined;
    const name = nameOf({ host, port });
    const { configuration } = answer.kind === "master" ? answer.status : {};
    return {
      name,
      host,
      port,
      isListed,
      isRegistered,
      answer,
      ...(configuration && { configuration }),
      ...(isListed ? { expected } : {}),
    };
  }

  async #countWorkers(
    seen: ClusterSnapshot,
    expected: readonly string[],
    options: CollectOptions,
  ): Promise<WorkerCount | undefined> {
    const leader = actingLeader(seen);
    if (leader === undefined) return undefined;
    const registered = leader.status.workers.map(({ host }) => host);
    for (const { host, address } of leader.status.workers) {
      if (address !== undefined) this.#names.connectedFrom(host, address);
    }
    const count = () => countWorkers(expected, registered, (host) => this.#names.identify(host));
    const first = count();
    const isUncertain = first.hosts.some((row) =>
      row.registered < row.expected || row.assumed.length > 0
    );
    if (!isUncertain || registered.length === 0) return first;
    await this.#names.lookUp([...expected, ...registered], { signal: options.signal });
    return count();
  }
}
