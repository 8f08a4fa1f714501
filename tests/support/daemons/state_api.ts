import { readdir } from "node:fs/promises";
import { basename, join } from "node:path";
import { exchange, type HttpAnswer } from "../../../src/net/http/client/client.ts";
import type { Bytes } from "../../../src/state/storage/storage.ts";
import { parseJson } from "../../../src/base/json_document.ts";
import { LocalCluster, LONG_TICK_MS } from "./local_cluster.ts";

export const TOKEN = "a-token-of-the-whole-cluster";
/** Where `blobsOf()` and `unfinishedBlobs()` look, relative to the installation. */
export const STORAGE_DIR = "storage";
const TICK_MS = 500;
const signal = new AbortController().signal;

/** A cluster with a token, whose masters keep their state in a local directory. */
export async function stateCluster(
  conf = "",
  files: Record<string, string> = {},
): Promise<LocalCluster> {
  const cluster = await LocalCluster.create({
    server: { tickTimeMs: TICK_MS },
    conf: `high-availability.storageDir: ${STORAGE_DIR}
masterd.zookeeper.tick-time: ${conf.includes("session-timeout") ? TICK_MS : LONG_TICK_MS} ms
masterd.token-file: token
${conf}`,
    files: { token: `${TOKEN}\n`, ...files },
  });
  await Deno.chmod(cluster.path("token"), 0o600);
  return cluster;
}

/** Returns a client of the state API of a master, leader or standby. */
export async function stateClient(
  cluster: LocalCluster,
  port: number,
  token: string | undefined = TOKEN,
): Promise<StateApiClient> {
  const { node } = await cluster.untilStatus(port, ({ node }) => node.rpcPort !== null);
  const base = `http://localhost:${node.rpcPort}/rpc/v1/leaderships/current/state`;
  return new StateApiClient(base, token);
}

/** Returns the paths of an entry's blobs, oldest first. */
export async function blobsOf(cluster: LocalCluster, entry: string): Promise<string[]> {
  const blobs = (await storedFiles(cluster)).flatMap((path) => {
    const match = /\/([^/]+)\.\d+\.(\d+)\.[0-9a-f]{16}$/.exec(path);
    return match?.[1] === entry ? [{ path, sequence: Number(match[2]) }] : [];
  });
  return blobs.sort((one, other) => one.sequence - other.sequence).map(({ path }) => path);
}

/** Returns the blobs that the leader has not finished. */
export async function unfinishedBlobs(cluster: LocalCluster): Promise<string[]> {
  return (await storedFiles(cluster)).filter((path) => basename(path).startsWith("."));
}

async function storedFiles(cluster: LocalCluster): Promise<string[]> {
  const entries = await readdir(cluster.path(STORAGE_DIR), {
    recursive: true,
    withFileTypes: true,
  });
  return entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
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
  const cluster = await stateCluster(conf);
  const [port] = cluster.ports;
  const master = await cluster.leader(port);
  return {
    cluster,
    master,
    port,
    state: await stateClient(cluster, port),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}
