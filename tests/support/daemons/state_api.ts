import { call } from "../../../src/api/client/call.ts";
import type { NodeStatus } from "../../../src/api/status.ts";
import { exchange, type HttpAnswer } from "../../../src/net/http/client/client.ts";
import type { Bytes } from "../../../src/state/storage/storage.ts";
import { freePorts } from "../ports.ts";
import { until } from "../until.ts";
import { ZooKeeperServer } from "../zookeeper_server.ts";
import { parseJson } from "../../../src/base/json_document.ts";
import { quickKind } from "../zookeeper_kind.ts";
import { clusterConf, MasterdHome } from "./masterd_home.ts";
import { LocalCluster } from "./local_cluster.ts";

/** With it a leader keeps its lease on a busy machine. */
export const SESSION_TIMEOUT_MS = 5000;
export const TOKEN = "a-token-of-the-whole-cluster";
const TICK_MS = 500;
const signal = new AbortController().signal;

/** A ZooKeeper server, and masters that keep their state in a local directory. */
export class StateCluster extends LocalCluster {
  static async create(conf = "", files: Record<string, string> = {}): Promise<StateCluster> {
    const server = await ZooKeeperServer.start({
      kind: quickKind,
      tickTimeMs: TICK_MS,
      maxSessionTimeoutMs: 20_000,
    });
    const ports = freePorts(2) as [number, number];
    const settings = `high-availability.storageDir: storage
masterd.zookeeper.tick-time: ${TICK_MS} ms
masterd.token-file: token
${conf}`;
    const home = await MasterdHome.create({
      "conf/flink-conf.yaml": clusterConf(server.address, `${SESSION_TIMEOUT_MS} ms`, settings),
      "conf/masters": ports.map((port) => `localhost:${port}\n`).join(""),
      "token": `${TOKEN}\n`,
      ...files,
    });
    await Deno.chmod(`${home.homeDir}/token`, 0o600);
    return new StateCluster(server, home, ports);
  }

  /** The directory of the blobs. */
  get storageDir(): string {
    return `${this.home.homeDir}/storage/cluster_one`;
  }

  async status(port: number): Promise<NodeStatus> {
    const { body } = await call(`http://localhost:${port}/api/v1/status`, {
      method: "GET",
      signal,
    });
    return body as NodeStatus;
  }

  /** Waits until the status of a master satisfies the condition. */
  untilStatus(port: number, holds: (status: NodeStatus) => boolean): Promise<NodeStatus> {
    return until(() => this.status(port), holds);
  }

  /** Returns a client of the state API of a master, leader or standby. */
  async caller(port: number, token: string | undefined = TOKEN): Promise<StateApiClient> {
    const { node } = await this.untilStatus(port, ({ node }) => node.rpcPort !== null);
    return new StateApiClient(
      `http://localhost:${node.rpcPort}/rpc/v1/leaderships/current/state`,
      token,
    );
  }

  /** Returns the paths of an entry's blobs. */
  async blobsOf(name: string): Promise<string[]> {
    const paths: string[] = [];
    for await (const directory of Deno.readDir(this.storageDir)) {
      if (!directory.name.startsWith("state-")) continue;
      for await (const blob of Deno.readDir(`${this.storageDir}/${directory.name}`)) {
        if (blob.name.startsWith(`${name}.`)) {
          paths.push(`${this.storageDir}/${directory.name}/${blob.name}`);
        }
      }
    }
    return paths;
  }
}

/** A response of the state API. */
export interface Reply {
  status: number;
  headers: Headers;
  text: string;
  /** Undefined unless the body is JSON. */
  // deno-lint-ignore no-explicit-any
  json: any;
}

export interface CallChanges {
  headers?: Record<string, string>;
  body?: string | Uint8Array | Bytes;
}

/** A client of the state API with one token. */
export class StateApiClient {
  readonly base: string;
  readonly #token: string | undefined;

  constructor(base: string, token: string | undefined) {
    this.base = base;
    this.#token = token;
  }

  /** Returns a client for the URL of one leadership. */
  under(leaderSessionId: string): StateApiClient {
    return new StateApiClient(this.base.replace("current", leaderSessionId), this.#token);
  }

  async call(method: string, path: string, changes: CallChanges = {}): Promise<Reply> {
    const answer = await this.#exchange(method, path, changes);
    const text = await answer.text(16 * 1024 * 1024);
    return { status: answer.status, headers: answer.headers, text, json: parseJson(text) };
  }

  #exchange(method: string, path: string, changes: CallChanges = {}): Promise<HttpAnswer> {
    const { body } = changes;
    const headers = {
      ...(this.#token === undefined ? {} : { authorization: `Bearer ${this.#token}` }),
      ...changes.headers,
    };
    return exchange({
      method,
      url: new URL(`${this.base}${path}`),
      headers,
      body: typeof body === "string" ? new TextEncoder().encode(body) : body,
      timeoutMs: 20_000,
      signal,
    });
  }

  /** Like `call`, but with the path unchanged: a URL would resolve its dots. */
  async callPlainly(method: string, path: string): Promise<Reply> {
    const { hostname, port, pathname } = new URL(this.base);
    const connection = await Deno.connect({ hostname, port: Number(port) });
    const head = [
      `${method} ${pathname}${path} HTTP/1.0`,
      ...(this.#token === undefined ? [] : [`authorization: Bearer ${this.#token}`]),
      "content-length: 0",
    ].join("\r\n");
    await connection.write(new TextEncoder().encode(`${head}\r\n\r\n`));
    const [start, text] = (await new Response(connection.readable).text()).split("\r\n\r\n");
    const status = Number(start!.split(" ")[1]);
    return { status, headers: new Headers(), text: text!, json: parseJson(text!) };
  }

  /** Reads an entry completely without keeping its content. */
  async lengthOf(name: string): Promise<number> {
    const answer = await this.#exchange("GET", `/${name}`);
    let length = 0;
    for await (const piece of answer.body) length += piece.length;
    return length;
  }

  put(name: string, content: string | Uint8Array | Bytes, headers = {}): Promise<Reply> {
    return this.call("PUT", `/${name}`, { body: content, headers });
  }

  get(path: string, headers = {}): Promise<Reply> {
    return this.call("GET", path === "" ? "" : `/${path}`, { headers });
  }
}

/** Starts a cluster and returns a client of its leader. */
export async function leading(conf = "") {
  const cluster = await StateCluster.create(conf);
  const [port] = cluster.ports;
  const master = await cluster.leader(port);
  return {
    cluster,
    master,
    port,
    state: await cluster.caller(port),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}
