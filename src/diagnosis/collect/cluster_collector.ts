import { resolveHost } from "zookeeper";
import type { Configuration } from "../../config/configuration.ts";
import { WebClient } from "../../api/client/web_client.ts";
import { READ_DENIED, TokenError } from "../../api/access/token_header.ts";
import { ElectionSource } from "./election_source.ts";
import { type ConfiguredCluster, loadConfiguredCluster } from "./configured_cluster.ts";
import { askFailovers, type Failover, parseFailovers } from "./failovers.ts";
import { type CollectOptions, NODE_LIMIT_MS, NodeSurvey } from "./node_survey.ts";
import { actingLeader, answering, type ClusterSnapshot, type MasterSnapshot } from "../snapshot.ts";

export type { CollectOptions };

type Sources = { expected: ConfiguredCluster; election: ElectionSource; web: WebClient };

/** Collects snapshots of a cluster from outside: from ZooKeeper, and from the masters over HTTP. */
export class ClusterCollector implements AsyncDisposable {
  readonly #expected: ConfiguredCluster;
  readonly #election: ElectionSource;
  readonly #web: WebClient;
  readonly #survey: NodeSurvey;

  static async open(
    configuration: Configuration,
    options: { signal: AbortSignal },
  ): Promise<ClusterCollector> {
    const web = await WebClient.withToken(configuration);
    const expected = await loadConfiguredCluster(configuration);
    const election = await ElectionSource.open(configuration, options);
    return new ClusterCollector(configuration, { expected, election, web });
  }

  private constructor(configuration: Configuration, { expected, election, web }: Sources) {
    this.#survey = new NodeSurvey(configuration, web);
    this.#web = web;
    this.#expected = expected;
    this.#election = election;
  }

  /** Rejects only with the signal's reason or a TokenError: all other errors are part of the snapshot. */
  async collect(options: CollectOptions): Promise<ClusterSnapshot> {
    const election = await this.#election.read(options);
    const seen = await this.#survey.collect(election, this.#expected, options);
    requireAccess(seen.masters);
    return { ...seen, failovers: await this.#askFailovers(seen, options) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#election[Symbol.asyncDispose]();
  }

  /** Asks a master only if ZooKeeper has not told them, because that master then asks all others. */
  async #askFailovers(
    seen: ClusterSnapshot,
    { signal, limitMs }: CollectOptions,
  ): Promise<readonly Failover[] | undefined> {
    if (seen.election.history?.length) return parseFailovers(seen.election);
    const master = actingLeader(seen) ?? answering(seen)[0];
    if (seen.mode !== "zookeeper" || master === undefined) return undefined;
    const limits = { signal, limitMs: Math.min(limitMs, NODE_LIMIT_MS) };
    return await askFailovers(master, { ...limits, web: this.#web, resolve: resolveHost });
  }
}

/** Without a valid token, a healthy cluster would seem to be down. */
function requireAccess(masters: readonly MasterSnapshot[]): void {
  const denying = masters.find(({ answer }) => answer.kind === "unreachable" && answer.isDenied);
  if (denying === undefined || answering({ masters }).length > 0) return;
  throw new TokenError(`Cannot read the status of ${denying.name}: ${READ_DENIED}`);
}
