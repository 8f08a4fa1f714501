import { connect } from "#zookeeper";
import { freePort } from "./ports.ts";
import { TcpProxy } from "./tcp_proxy.ts";
import { testTimeout } from "./test_timeout.ts";
import { until } from "./until.ts";
import { ZooKeeperServer, type ZooKeeperServerOptions } from "./zookeeper_server.ts";

const TARGET_TIMEOUT_MS = 2000;

export interface ZooKeeperEnsembleOptions extends
  Pick<
    ZooKeeperServerOptions,
    "tickTimeMs" | "minSessionTimeoutMs" | "maxSessionTimeoutMs" | "settings" | "jvmOptions"
  > {
  /** By default three. */
  size?: number;
  /** Whether clients can read the addresses of all servers in `/zookeeper/config`. */
  publishesAddresses?: boolean;
  /** The release of each server, in the order of `servers`; by default `ZOOKEEPER_HOME`. */
  homes?: readonly (string | undefined)[];
}

interface Member {
  id: number;
  clientPort: number;
  peerPort: number;
  electionPort: number;
}

/** An ensemble of real ZooKeeper servers. */
export class ZooKeeperEnsemble implements AsyncDisposable {
  readonly #links: Links;
  #servers: readonly ZooKeeperServer[] = [];

  /** Starts all servers and waits until every one has committed a write. */
  static async start(options: ZooKeeperEnsembleOptions = {}): Promise<ZooKeeperEnsemble> {
    const { size = 3, publishesAddresses = false, ...rest } = options;
    const members = Array.from({ length: size }, (_, index) => newMember(index + 1));
    const ensemble = new ZooKeeperEnsemble(new Links(members, { publishesAddresses }));
    try {
      await ensemble.#launch(members, rest);
      await Promise.all(ensemble.servers.map(warmUp));
    } catch (error) {
      await ensemble[Symbol.asyncDispose]();
      throw error;
    }
    return ensemble;
  }

  private constructor(links: Links) {
    this.#links = links;
  }

  get servers(): readonly ZooKeeperServer[] {
    return this.#servers;
  }

  /** The connect string of all servers. */
  get address(): string {
    return this.servers.map((server) => server.address).join(",");
  }

  /** Returns the leader of the ensemble, and waits if there is none. */
  async leader(): Promise<ZooKeeperServer> {
    const [leader] = await until(
      () => this.#withMode("leader"),
      (leaders) => leaders.length === 1,
    );
    return leader!;
  }

  /** Returns the followers, in the order of `servers`. */
  async followers(): Promise<ZooKeeperServer[]> {
    await this.leader();
    return await this.#withMode("follower");
  }

  /**
   * Returns the proxy between a follower and its leader. Leader election between the servers does
   * not use it.
   */
  link(follower: ZooKeeperServer, leader: ZooKeeperServer): TcpProxy {
    return this.#links.between(
      this.servers.indexOf(follower) + 1,
      this.servers.indexOf(leader) + 1,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.servers.map((server) => server[Symbol.asyncDispose]()));
    await this.#links[Symbol.asyncDispose]();
  }

  async #launch(
    members: readonly Member[],
    { homes, ...options }: Omit<ZooKeeperEnsembleOptions, "size" | "publishesAddresses">,
  ): Promise<void> {
    const launches = members.map((member, index) =>
      ZooKeeperServer.start({
        ...options,
        home: homes?.[index],
        id: member.id,
        port: member.clientPort,
        settings: {
          initLimit: 10,
          syncLimit: 5,
          ...this.#links.settingsFor(member),
          ...options.settings,
        },
      })
    );
    const results = await Promise.allSettled(launches);
    this.#servers = results.filter((result) => result.status === "fulfilled")
      .map((result) => result.value);
    const failure = results.find((result) => result.status === "rejected");
    if (failure) throw failure.reason;
  }

  async #withMode(mode: "leader" | "follower"): Promise<ZooKeeperServer[]> {
    const answers = await Promise.all(
      this.servers.map((server) =>
        // A frozen server does not answer, and must not block the others.
        server.fourLetterWord("srvr", { limitMs: 2000 }).catch(() => "")
      ),
    );
    return this.servers.filter((_, index) => answers[index]!.includes(`Mode: ${mode}`));
  }
}

/** On a busy machine, the first write of a new Java server takes longer than the sessions of many tests. */
async function warmUp({ address }: ZooKeeperServer): Promise<void> {
  await until(async () => {
    const signal = testTimeout();
    await using zk = await connect(address, { sessionTimeoutMs: 10_000, signal });
    const node = { path: "/warm-up", data: new Uint8Array() };
    // In one transaction, so that nothing remains after a lost connection.
    await zk.multi([
      { kind: "create", ...node },
      { kind: "setData", ...node },
      { kind: "delete", path: node.path },
    ], { signal });
  }, () => true);
}

/** One proxy for each ordered pair of servers. */
class Links implements AsyncDisposable {
  readonly #members: readonly Member[];
  readonly #proxies = new Map<string, TcpProxy>();
  readonly #publishesAddresses: boolean;

  constructor(members: readonly Member[], options: { publishesAddresses: boolean }) {
    this.#members = members;
    this.#publishesAddresses = options.publishesAddresses;
    for (const from of members) {
      for (const to of members) {
        if (from === to) continue;
        // A follower whose connection is accepted and then closed restarts its election, while the
        // elected leader waits for it for seconds: it must retry as if it had been refused.
        const target = `127.0.0.1:${to.peerPort}`;
        const proxy = TcpProxy.start({ target, targetTimeoutMs: TARGET_TIMEOUT_MS });
        this.#proxies.set(`${from.id}>${to.id}`, proxy);
      }
    }
  }

  between(from: number, to: number): TcpProxy {
    const proxy = this.#proxies.get(`${from}>${to}`);
    if (!proxy) throw new Error(`Cannot find a link from server ${from} to server ${to}`);
    return proxy;
  }

  /** The server lines of one server's zoo.cfg: itself directly, the others through proxies. */
  settingsFor(member: Member): Record<string, string> {
    const lines = this.#members.map((other) => {
      const port = other === member ? other.peerPort : this.between(member.id, other.id).port;
      const client = this.#publishesAddresses ? `;127.0.0.1:${other.clientPort}` : "";
      return [`server.${other.id}`, `127.0.0.1:${port}:${other.electionPort}${client}`];
    });
    return Object.fromEntries(lines);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#proxies.values()].map((proxy) => proxy[Symbol.asyncDispose]()));
  }
}

function newMember(id: number): Member {
  return { id, clientPort: freePort(), peerPort: freePort(), electionPort: freePort() };
}
