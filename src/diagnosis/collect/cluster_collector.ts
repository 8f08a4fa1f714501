import { resolveHost } from "#zookeeper";
import type { Configuration } from "../../config/configuration.ts";
import { WebClient } from "../../api/client/web_client.ts";
import { READ_DENIED, TokenError } from "../../api/access/token_header.ts";
import { ElectionSource } from "./election_source.ts";
import { type ConfiguredCluster, loadConfiguredCluster } from "./configured_cluster.ts";
import { askFailovers, type Failover, failoversOf } from "./failovers.ts";
import { type CollectOptions, NODE_LIMIT_MS, NodeSurvey } from "./node_survey.ts";
import {
  actingLeader,
  answering,
  type ClusterSnapshot,
  type Election,
  type MasterSnapshot,
} from "../snapshot.ts";
import { aborted } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import { runTogether } from "../../base/async/run_together.ts";
import { HiddenOutput } from "./hidden_output.ts";

export type { CollectOptions };

type Sources = { expected: ConfiguredCluster; election: ElectionSource; web: WebClient };

/** A working ZooKeeper has usually answered by then, so that the nodes are asked only once. */
const ELECTION_HEAD_START_MS = 250;
const WITHOUT_QUORUM_LIMIT_MS = 2500;
const BUSY_LIMIT_MS = 10_000;

/** Collects snapshots of a cluster from outside: from ZooKeeper, and from the masters over HTTP. */
export class ClusterCollector implements AsyncDisposable {
  readonly #expected: ConfiguredCluster;
  readonly #election: ElectionSource;
  readonly #web: WebClient;
  readonly #survey: NodeSurvey;
  readonly #hidden: HiddenOutput;

  /** `expected` replaces the lists in conf. */
  static async open(
    configuration: Configuration,
    options: { expected?: ConfiguredCluster; signal: AbortSignal },
  ): Promise<ClusterCollector> {
    const web = await WebClient.withToken(configuration);
    const expected = options.expected ?? await loadConfiguredCluster(configuration);
    const election = await ElectionSource.open(configuration, options);
    return new ClusterCollector(configuration, { expected, election, web });
  }

  private constructor(configuration: Configuration, { expected, election, web }: Sources) {
    this.#survey = new NodeSurvey(configuration, web);
    this.#hidden = new HiddenOutput(configuration);
    this.#web = web;
    this.#expected = expected;
    this.#election = election;
  }

  /** Rejects only with the signal's reason or a TokenError: all other errors are part of the snapshot. */
  async collect(options: CollectOptions): Promise<ClusterSnapshot> {
    let election: Election | undefined;
    let withoutQuorum: ClusterSnapshot | undefined;
    await runTogether([
      async (signal) => election = await this.#election.read({ ...options, signal }),
      async (signal) => {
        withoutQuorum = await this.#collectWithoutQuorum({ ...options, signal });
        if (withoutQuorum === undefined) await aborted(signal);
      },
    ], options.signal);
    options.signal.throwIfAborted();
    if (withoutQuorum) return await this.#hidden.reveal(withoutQuorum, options);
    const first = await this.#survey.collect(election!, this.#expected, options);
    const seen = options.isPatient ? await this.#retryIfBusy(first, options) : first;
    requireAccess(seen.masters);
    const revealed = await this.#hidden.reveal(seen, options);
    return { ...revealed, failovers: await this.#askFailovers(seen, options) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#election[Symbol.asyncDispose]();
  }

  /** A server that has granted a session, or says that it serves, is reachable. It or this host is probably only busy. */
  async #retryIfBusy(seen: ClusterSnapshot, options: CollectOptions): Promise<ClusterSnapshot> {
    const isServed = seen.servers?.some(({ state }) => state.kind === "serving");
    const isBusy = this.#election.isConnected || isServed && this.#election.isAwaitingAnswer;
    if (seen.election.kind !== "unreachable" || !isBusy) return seen;
    const election = await this.#election.read({ ...options, limitMs: BUSY_LIMIT_MS });
    return await this.#survey.collect(election, this.#expected, options);
  }

  /** Undefined unless the nodes show that it is useless to wait for the election. */
  async #collectWithoutQuorum(
    { limitMs, signal }: CollectOptions,
  ): Promise<ClusterSnapshot | undefined> {
    if (limitMs <= ELECTION_HEAD_START_MS + WITHOUT_QUORUM_LIMIT_MS) return undefined;
    await delay(ELECTION_HEAD_START_MS, { signal });
    if (this.#election.isConnected) return undefined;
    const limits = { limitMs: WITHOUT_QUORUM_LIMIT_MS, signal };
    const election: Election = { kind: "unreachable", cause: "its servers have no quorum" };
    const [seen, ...histories] = await Promise.all([
      this.#survey.collect(election, this.#expected, limits),
      ...this.#expected.masters.flatMap(({ host, ports }) =>
        ports.map((port) =>
          askFailovers({ host, port }, { ...limits, web: this.#web, resolve: resolveHost })
        )
      ),
    ]);
    if (!hasLostQuorum(seen) || this.#election.isConnected) return undefined;
    requireAccess(seen.masters);
    return { ...seen, failovers: histories.find((history) => history?.length) };
  }

  /** Asks a master only if ZooKeeper has not told them, because that master then asks all others. */
  async #askFailovers(
    seen: ClusterSnapshot,
    { signal, limitMs }: CollectOptions,
  ): Promise<readonly Failover[] | undefined> {
    if (seen.election.history?.length) return failoversOf(seen.election);
    const master = actingLeader(seen) ?? answering(seen)[0];
    if (seen.mode !== "zookeeper" || master === undefined) return undefined;
    const limits = { signal, limitMs: Math.min(limitMs, NODE_LIMIT_MS) };
    return await askFailovers(master, { ...limits, web: this.#web, resolve: resolveHost });
  }
}

/** Servers that are merely silent may be slow, so one of them must say that it has no majority, and nobody contradict. */
export function hasLostQuorum(snapshot: ClusterSnapshot): boolean {
  const states = (snapshot.servers ?? []).map(({ state }) => state.kind);
  return snapshot.election.kind === "unreachable" && states.includes("not-serving") &&
    states.every((kind) => kind === "not-serving" || kind === "unreachable") &&
    answering(snapshot).every(({ status }) => status.connection.kind !== "connected");
}

/** Without a valid token, a healthy cluster would seem to be down. */
export function requireAccess(masters: readonly MasterSnapshot[]): void {
  const denying = masters.find(({ answer }) => answer.kind === "unreachable" && answer.isDenied);
  if (denying === undefined || answering({ masters }).length > 0) return;
  throw new TokenError(`Cannot read the status of ${denying.name}: ${READ_DENIED}`);
}
