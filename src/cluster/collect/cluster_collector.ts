import { resolveHost } from "zookeeper";
import { inParallel } from "../../async/in_parallel.ts";
import type { Configuration } from "../../config/configuration.ts";
import { WebClient } from "../../daemon/web_client.ts";
import { READ_DENIED, TokenError } from "../../http/token_header.ts";
import { askMaster } from "./ask_master.ts";
import { ElectionSource } from "./election_source.ts";
import { type ConfiguredCluster, loadConfiguredCluster } from "./configured_cluster.ts";
import { askFailovers, type Failover } from "./failovers.ts";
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
  answering,
  type ClusterSnapshot,
  type Election,
  type MasterAnswer,
  type MasterSnapshot,
  nameOf,
} from "../snapshot.ts";
import { countWorkers, type WorkerCount } from "./worker_count.ts";

export interface CollectOptions {
  /** How long ZooKeeper and each master may take to answer. */
  limitMs: number;
  signal: AbortSignal;
}

const PARALLEL_CALLS = 16;
/** Shorter than for ZooKeeper, where finding a server may take time. */
const MASTER_LIMIT_MS = 3000;

/** Collects snapshots of a cluster from outside: from ZooKeeper, and from the masters over HTTP. */
export class ClusterCollector implements AsyncDisposable {
  readonly #mode: ClusterSnapshot["mode"];
  readonly #expected: ConfiguredCluster;
  readonly #election: ElectionSource;
  readonly #web: WebClient;
  readonly #names = new HostNames();

  static async open(
    configuration: Configuration,
    options: { signal: AbortSignal },
  ): Promise<ClusterCollector> {
    const web = await WebClient.withToken(configuration);
    const expected = await loadConfiguredCluster(configuration);
    const election = await ElectionSource.open(configuration, options);
    return new ClusterCollector(configuration, { expected, election, web });
  }

  private constructor(
    configuration: Configuration,
    { expected, election, web }: {
      expected: ConfiguredCluster;
      election: ElectionSource;
      web: WebClient;
    },
  ) {
    this.#mode = configuration.highAvailability.mode.kind;
    this.#web = web;
    this.#expected = expected;
    this.#election = election;
  }

  /** Rejects only with the signal's reason or a TokenError: all other errors are part of the snapshot. */
  async collect(options: CollectOptions): Promise<ClusterSnapshot> {
    const election = await this.#election.read(options);
    const masters = await this.#askMasters(election, options);
    requireAccess(masters);
    const { clusterId, workerHosts } = this.#expected;
    const seen = { clusterId, mode: this.#mode, election, masters };
    const [workers, failovers] = await Promise.all([
      this.#countWorkers(seen, options),
      this.#askFailovers(seen, options),
    ]);
    return {
      ...seen,
      expectedWorkers: workerHosts.length,
      ...(workers === undefined ? {} : { workers }),
      ...(failovers === undefined ? {} : { failovers }),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#election[Symbol.asyncDispose]();
  }

  async #askMasters(
    { leader, registrations = [] }: Election,
    options: CollectOptions,
  ): Promise<readonly MasterSnapshot[]> {
    const places = masterPlaces(this.#expected.masters, {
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
    { signal, ...options }: CollectOptions,
  ): Promise<MasterSnapshot> {
    const { clusterId } = this.#expected;
    const limitMs = Math.min(options.limitMs, MASTER_LIMIT_MS);
    const answers = await Promise.all(ports.map(async (port) => ({
      port,
      answer: await askMaster({ host, port }, {
        signal,
        limitMs,
        clusterId,
        web: this.#web,
        resolve: resolveHost,
      }),
    })));
    const { port, answer }: { port?: number; answer: MasterAnswer } =
      answers.find(({ answer }) => answer.kind === "master") ??
        answers.find(({ answer }) => answer.kind === "foreign") ?? answers[0] ??
        { answer: { kind: "unreachable", cause: "its port is not known" } };
    const isListed = expected !== undefined;
    const name = nameOf({ host, port });
    return { name, host, port, isListed, isRegistered, answer, ...(isListed ? { expected } : {}) };
  }

  /** Asks any master if no leader answers: standbys know the past failovers, too. */
  async #askFailovers(
    seen: ClusterSnapshot,
    { signal, limitMs }: CollectOptions,
  ): Promise<readonly Failover[] | undefined> {
    const master = actingLeader(seen) ?? answering(seen)[0];
    if (this.#mode !== "zookeeper" || master === undefined) return undefined;
    const limits = { signal, limitMs: Math.min(limitMs, MASTER_LIMIT_MS) };
    return await askFailovers(master, { ...limits, web: this.#web, resolve: resolveHost });
  }

  async #countWorkers(
    seen: ClusterSnapshot,
    options: CollectOptions,
  ): Promise<WorkerCount | undefined> {
    const leader = actingLeader(seen);
    if (leader === undefined) return undefined;
    const registered = leader.status.workers.map(({ host }) => host);
    for (const { host, address } of leader.status.workers) {
      if (address !== undefined) this.#names.connectedFrom(host, address);
    }
    const { workerHosts: expected } = this.#expected;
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

/** Without a valid token, a healthy cluster would seem to be down. */
function requireAccess(masters: readonly MasterSnapshot[]): void {
  const denying = masters.find(({ answer }) => answer.kind === "unreachable" && answer.isDenied);
  if (denying === undefined || answering({ masters }).length > 0) return;
  throw new TokenError(`Cannot read the status of ${denying.name}: ${READ_DENIED}`);
}
