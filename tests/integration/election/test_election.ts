import { connect, isZkError, joinPath, type ZooKeeper } from "#zookeeper";
import { campaign } from "../../../src/election/campaign.ts";
import { Heartbeat } from "../../../src/election/heartbeat.ts";
import { latchQueue } from "../../../src/election/latch_order.ts";
import { type ElectionLayout, electionLayout } from "../../../src/election/layout.ts";
import type { Leadership } from "../../../src/election/leadership.ts";
import { createLogger, type Logger } from "../../../src/base/log/logger.ts";
import { TEST_TIMEOUT_MS, testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { TcpProxy } from "../../support/tcp_proxy.ts";

export const layout = electionLayout("/flink/cluster_one");

/** The address of the leaders in these tests. */
export const ADDRESS = { host: "localhost", webuiPort: 8081, rpcPort: 50010 };

const SESSION_TIMEOUT_MS = 4000;

/** The tick time of the servers in these tests. */
const TICK_TIME_MS = 500;

/** Time limit for every test in this directory. */
export const LIMIT_MS = TEST_TIMEOUT_MS;

/** An election with its own server, and another session that observes it. */
export class TestElection implements AsyncDisposable {
  readonly server: ZooKeeperServer;
  readonly observer: ZooKeeper;
  readonly #owned = new AsyncDisposableStack();

  static async start(): Promise<TestElection> {
    const server = await ZooKeeperServer.startQuick();
    const observer = await openSession(server.address);
    await observer.createPath(layout.latch);
    return new TestElection(server, observer);
  }

  private constructor(server: ZooKeeperServer, observer: ZooKeeper) {
    this.server = server;
    this.observer = observer;
  }

  /** Creates a candidate with its own session, through a proxy if `address` is given. */
  async candidate(
    participant: string,
    options: { address?: string; sessionTimeoutMs?: number } = {},
  ): Promise<Candidate> {
    const { address = this.server.address, sessionTimeoutMs } = options;
    return new Candidate(participant, await openSession(address, { sessionTimeoutMs }));
  }

  /** Creates the candidates `first` and `second`, each through a proxy if it has an address. */
  async pair(
    addresses: { first?: string; second?: string } = {},
  ): Promise<{ first: Candidate; second: Candidate }> {
    return {
      first: this.#owned.use(await this.candidate("first", { address: addresses.first })),
      second: this.#owned.use(await this.candidate("second", { address: addresses.second })),
    };
  }

  /** Like `pair()`; `first` leads, and `second` waits behind it. */
  async queuedPair(addresses: { first?: string; second?: string } = {}) {
    const { first, second } = await this.pair(addresses);
    const leadership = await first.campaign();
    const waiting = second.campaign();
    await this.queued("first", "second");
    return { first, second, leadership, waiting };
  }

  /** Starts a proxy to the server. Like pairs, it ends with the election. */
  proxy(): TcpProxy {
    return this.#owned.use(TcpProxy.start({ target: this.server.address }));
  }

  /** Returns the names of the candidates' nodes in order. */
  async nodes(): Promise<readonly string[]> {
    return latchQueue((await this.observer.getChildren(layout.latch)).children).candidates;
  }

  /** Returns the candidates in the order of the queue. */
  async queue(): Promise<string[]> {
    const nodes = await this.nodes();
    const reads = nodes.map((name) => this.observer.getData(joinPath(layout.latch, name)));
    return (await Promise.all(reads)).map(({ data }) => new TextDecoder().decode(data));
  }

  /** Waits until the queue consists of exactly these candidates in this order. */
  async queued(...candidates: string[]): Promise<void> {
    await until(() => this.queue(), (queue) => String(queue) === String(candidates));
  }

  /** Deletes the node of a candidate, like an operator would. */
  async deleteNode(participant: string): Promise<void> {
    await this.observer.delete(await this.pathOf(participant));
  }

  async pathOf(participant: string): Promise<string> {
    const index = (await this.queue()).indexOf(participant);
    const name = (await this.nodes())[index];
    if (name === undefined) throw new Error(`${participant} has no node`);
    return joinPath(layout.latch, name);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#owned.disposeAsync();
    await this.observer.close();
    await this.server[Symbol.asyncDispose]();
  }
}

/** A candidate with its session and its log. */
export class Candidate implements AsyncDisposable {
  readonly participant: string;
  readonly zk: ZooKeeper;
  readonly log: string[] = [];
  readonly logger: Logger = createLogger("test", { write: (line) => this.log.push(line) });
  readonly heartbeat: Heartbeat;
  readonly #campaignOptions: {
    layout: ElectionLayout;
    participant: string;
    version: string;
    logger: Logger;
  };

  constructor(
    participant: string,
    zk: ZooKeeper,
    { tickTimeMs = TICK_TIME_MS }: { tickTimeMs?: number } = {},
  ) {
    this.participant = participant;
    this.zk = zk;
    this.#campaignOptions = { layout, participant, version: "0.0.0", logger: this.logger };
    this.heartbeat = new Heartbeat(zk, { ...this.#campaignOptions, tickTimeMs });
  }

  campaign(
    signal: AbortSignal = testTimeout(),
    options: { tolerateSuspendedConnections?: boolean } = {},
  ): Promise<Leadership> {
    const { heartbeat } = this;
    return campaign(this.zk, { ...this.#campaignOptions, heartbeat, signal, ...options });
  }

  /** Waits for leadership and publishes the address. */
  async lead(): Promise<Leadership> {
    const leadership = await this.campaign();
    await leadership.publish(ADDRESS, { signal: testTimeout() });
    return leadership;
  }

  /** Returns the number of matching log lines. */
  logged(pattern: RegExp): number {
    return this.log.filter((line) => pattern.test(line)).length;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.heartbeat[Symbol.asyncDispose]();
    await this.zk.close({ limitMs: 500 });
  }
}

export function openSession(
  address: string,
  { sessionTimeoutMs = SESSION_TIMEOUT_MS }: { sessionTimeoutMs?: number } = {},
): Promise<ZooKeeper> {
  return connect(address, {
    sessionTimeoutMs,
    closeTimeoutMs: 500,
    signal: testTimeout(),
  });
}

/** Resolves with the reason when leadership is lost; rejects at the time limit. */
export async function loss(leadership: Leadership, limitMs?: number): Promise<Error> {
  await until(() => leadership.lost.aborted, Boolean, { intervalMs: 1, limitMs });
  return leadership.lost.reason;
}

/** Deletes a node and its descendants. */
export async function deleteAll(zk: ZooKeeper, path: string): Promise<void> {
  const { children } = await zk.getChildren(path);
  await Promise.all(children.map((name) =>
    zk.delete(joinPath(path, name)).catch((error) => {
      if (!isZkError(error, "NoNode")) throw error;
    })
  ));
  await zk.delete(path);
}

/**
 * Returns the error of a promise, or undefined if it resolves: for a promise that is awaited after
 * other assertions, whose failure it must not hide.
 */
export function errorOf(promise: Promise<unknown>): Promise<unknown> {
  return promise.then(() => undefined, (error) => error);
}

/** Resolves when a heartbeat has extended the deadline. */
export async function renewal(leadership: Leadership): Promise<void> {
  const before = leadership.deadline();
  await until(() => leadership.deadline(), (deadline) => deadline > before, { intervalMs: 5 });
}
