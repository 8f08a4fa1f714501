import assert from "node:assert/strict";
import { connect, type ZooKeeper } from "#zookeeper";
import { call } from "../../../src/api/client/call.ts";
import type { ClusterDocument } from "../../../src/api/cluster_document.ts";
import type { NodeStatus } from "../../../src/api/status.ts";
import { createAuthority, createCertificate } from "../certificates.ts";
import { freePorts } from "../ports.ts";
import type { TestProcess } from "../process.ts";
import { testTimeout } from "../test_timeout.ts";
import { until } from "../until.ts";
import { ZooKeeperServer, type ZooKeeperServerOptions } from "../zookeeper_server.ts";
import { clusterConf, MasterdHome, PUBLISHED } from "./masterd_home.ts";

const { signal } = new AbortController();

/** No stall of a busy machine ends this session. */
export const LONG_SESSION_MS = 30_000;
/** doctor warns of a session of more than 20 ticks. */
export const LONG_TICK_MS = 2000;
export const SHORT_SESSION_MS = 5000;
/** A line of flink-conf.yaml for a test that waits for the end of a session or a lease. */
export const SHORT_SESSION =
  `high-availability.zookeeper.client.session-timeout: ${SHORT_SESSION_MS} ms\n`;

type Quorum = AsyncDisposable & { address: string };
type Ports = readonly [number, number, ...number[]];

export interface LocalClusterOptions {
  /** More lines for flink-conf.yaml. */
  conf?: string;
  /** More files, by their path in the installation. */
  files?: Readonly<Record<string, string>>;
  /** By default `LONG_SESSION_MS`. */
  sessionTimeout?: string;
  /** By default 2. */
  masterCount?: number;
  /** The text of conf/masters; by default a line for each port. */
  masters?: (ports: Ports) => string;
}

/**
 * ZooKeeper, and one installation with a port for each master. The test starts the daemons, which
 * are real processes; disposal kills them.
 */
export class LocalCluster<Server extends Quorum = ZooKeeperServer> implements AsyncDisposable {
  /** The last process on each port, unless `stop()` has ended it. */
  readonly masters = new Map<number, TestProcess>();
  readonly #stack: AsyncDisposableStack;
  /** One for each port, because a client would resume its TLS session of one on the other. */
  #tlsClients: Deno.HttpClient[] = [];

  /** Creates a cluster on a new ZooKeeper server, by default of `quickKind`. */
  static async create(
    options: LocalClusterOptions & { server?: ZooKeeperServerOptions } = {},
  ): Promise<LocalCluster> {
    const server = { maxSessionTimeoutMs: LONG_SESSION_MS, ...options.server };
    return await LocalCluster.on(await ZooKeeperServer.startQuick(server), options);
  }

  /** Creates a cluster on this server or ensemble, and disposes of it with the cluster. */
  static async on<Server extends Quorum>(
    server: Server,
    options: LocalClusterOptions = {},
  ): Promise<LocalCluster<Server>> {
    const { conf, files, masterCount = 2, masters = mastersFile } = options;
    const { sessionTimeout = `${LONG_SESSION_MS} ms` } = options;
    await using stack = new AsyncDisposableStack();
    stack.use(server);
    const ports = freePorts(masterCount) as [number, number];
    const home = await MasterdHome.create({
      "conf/flink-conf.yaml": clusterConf(server.address, sessionTimeout, conf),
      "conf/masters": masters(ports),
      ...files,
    });
    stack.use(home);
    return new LocalCluster(server, home, ports, stack.move());
  }

  private constructor(
    readonly server: Server,
    readonly home: MasterdHome,
    readonly ports: Ports,
    stack: AsyncDisposableStack,
  ) {
    this.#stack = stack;
  }

  /** Names of the masters, such as `localhost:8081`. */
  get names(): [string, string, ...string[]] {
    return this.ports.map((port) => `localhost:${port}`) as [string, string];
  }

  /** Returns the absolute path of a file in the installation. */
  path(name: string): string {
    return `${this.home.homeDir}/${name}`;
  }

  /** Disposes of a resource before the daemons and the server. */
  use<T extends AsyncDisposable | Disposable>(resource: T): T {
    return this.#stack.use(resource);
  }

  master(port: number, ...args: string[]): TestProcess {
    const address = ["--host", "localhost", "--webui-port", `${port}`];
    const master = this.home.start("jobmanager", ...address, ...args);
    this.masters.set(port, master);
    return master;
  }

  /** Starts a master, and waits until it leads. */
  async leader(port = this.ports[0]): Promise<TestProcess> {
    const master = this.master(port);
    await master.waitForLine(PUBLISHED);
    return master;
  }

  worker(): TestProcess {
    return this.home.start("taskmanager");
  }

  /** Starts a leader on the first port, a standby on the second, and a worker, and waits until they know each other. */
  async start(): Promise<{ leader: TestProcess; standby: TestProcess; worker: TestProcess }> {
    const leader = await this.leader();
    const standby = this.master(this.ports[1]);
    const worker = this.worker();
    const isQueued = ({ masters }: ClusterDocument) =>
      masters.length === 2 && masters.every((one) => one.isRegistered && one.place !== null);
    await until(() => this.document(this.ports[0]), isQueued);
    await this.untilStatus(
      this.ports[1],
      ({ role, leader }) => role === "standby" && leader !== null,
    );
    await worker.waitForLine("registered with leader");
    return { leader, standby, worker };
  }

  async stop(port: number): Promise<void> {
    await this.masters.get(port)!.stop();
    this.masters.delete(port);
  }

  /** Runs a command of masterd, which must succeed. */
  async operate(command: string): Promise<void> {
    const { code, text } = await this.home.run(...command.split(" "));
    assert.equal(code, 0, text);
  }

  connect(): Promise<ZooKeeper> {
    return connect(this.server.address, { signal: testTimeout() });
  }

  /** Returns the status of a master; needs plain HTTP and no token. */
  status(port: number): Promise<NodeStatus> {
    return read(port, "status");
  }

  /** Waits until the status of a master satisfies the condition. */
  untilStatus(port: number, holds: (status: NodeStatus) => boolean): Promise<NodeStatus> {
    return until(() => this.status(port), holds);
  }

  /** Returns the cluster document of a master; needs plain HTTP and no token. */
  document(port: number): Promise<ClusterDocument> {
    return read(port, "cluster");
  }

  /** Makes both ports use TLS, the RPC port with client certificates. */
  async enableTls(): Promise<void> {
    const { homeDir } = this.home;
    const issuer = await createAuthority(`${homeDir}/ca`);
    const { certFile, keyFile } = await createCertificate(`${homeDir}/host`, { issuer });
    const lines = ["rest", "internal"].map((port) => `security.ssl.${port}.enabled: true
masterd.${port}.tls.ca-file: ${issuer.certFile}
masterd.${port}.tls.cert-file: ${certFile}
masterd.${port}.tls.key-file: ${keyFile}
`);
    await Deno.writeTextFile(`${homeDir}/conf/flink-conf.yaml`, lines.join(""), { append: true });
    const files = {
      caCerts: [await Deno.readTextFile(issuer.certFile)],
      cert: await Deno.readTextFile(certFile),
      key: await Deno.readTextFile(keyFile),
    };
    this.#tlsClients = [0, 1].map(() => this.use(Deno.createHttpClient(files)));
  }

  fetch(port: number, path: string, init?: RequestInit): Promise<Response> {
    const client = this.#tlsClients[this.ports.includes(port) ? 0 : 1];
    return fetch(`${client ? "https" : "http"}://localhost:${port}${path}`, { ...init, client });
  }

  /** Returns the HTTP status code of a request. */
  async statusOf(port: number, path: string, init?: RequestInit): Promise<number> {
    const response = await this.fetch(port, path, init).catch((cause) => {
      throw new Error(`${init?.method ?? "GET"} ${path} failed`, { cause });
    });
    await response.body?.cancel();
    return response.status;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}

/** The text of conf/masters for these ports. */
export function mastersFile(ports: readonly number[]): string {
  return ports.map((port) => `localhost:${port}\n`).join("");
}

async function read<T>(port: number, name: string): Promise<T> {
  const url = `http://localhost:${port}/api/v1/${name}`;
  return (await call(url, { method: "GET", signal })).body as T;
}
