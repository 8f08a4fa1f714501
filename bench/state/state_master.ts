import type { NodeStatus } from "../../src/api/status.ts";
import { call } from "../../src/api/client/call.ts";
import { exchange, type HttpAnswer } from "../../src/net/http/client/client.ts";
import type { Bytes } from "../../src/state/storage/storage.ts";
import { freePort } from "../../tests/support/ports.ts";
import { TestProcess } from "../../tests/support/process.ts";
import { until } from "../../tests/support/until.ts";
import { cpuMs, residentMegabytes } from "../resource_usage.ts";

export const TOKEN = "benchmark-token-of-the-cluster";
const LIMIT_MS = 120_000;

export interface StateMasterOptions {
  /** The command that runs masterd, without a subcommand. */
  program: readonly string[];
  address: string;
  /** Contains its configuration and its storage. */
  directory: string;
  /** The root of its namespace in ZooKeeper. */
  root: string;
  clusterId: string;
  /** Additional lines of its configuration. */
  conf?: readonly string[];
}

/** A process with the only master of a cluster, which stores state. */
export class StateMaster implements AsyncDisposable {
  readonly webuiPort: number;
  readonly #process: TestProcess;
  readonly #url: string;

  /** Starts the master, and waits until it is the leader and has recovered the state. */
  static async start(options: StateMasterOptions): Promise<StateMaster> {
    const { program: [program, ...words], directory } = options;
    const webuiPort = freePort();
    const home = `${directory}/home-${webuiPort}`;
    await writeConfiguration(home, { ...options, webuiPort });
    const process = TestProcess.start(program!, {
      args: [...words, "jobmanager", "--configDir", `${home}/conf`],
      env: { MASTERD_HOME: home },
    });
    try {
      const read = () => statusOf(`http://localhost:${webuiPort}`);
      const { node } = await until(read, isActiveLeader, { limitMs: LIMIT_MS });
      return new StateMaster(process, { webuiPort, rpcPort: node.rpcPort! });
    } catch (cause) {
      const { text } = process;
      await process[Symbol.asyncDispose]();
      throw new Error(`The master did not become the leader; its output:\n${text}`, { cause });
    }
  }

  private constructor(
    process: TestProcess,
    { webuiPort, rpcPort }: { webuiPort: number; rpcPort: number },
  ) {
    this.webuiPort = webuiPort;
    this.#process = process;
    this.#url = `http://localhost:${rpcPort}/rpc/v1/leaderships/current/state`;
  }

  /** Its resident memory: the current value, and the peak since its start. */
  memory(): Promise<{ nowMegabytes: number; peakMegabytes: number }> {
    return residentMegabytes(this.#process.pid);
  }

  /** Its CPU time since its start. */
  cpuMs(): Promise<number> {
    return cpuMs(this.#process.pid);
  }

  async put(name: string, content: Uint8Array | Bytes): Promise<void> {
    const answer = await this.#call("PUT", `/${name}`, content);
    await answer.text();
  }

  /** Reads an entry completely, and returns its length in bytes. */
  async readLength(name: string): Promise<number> {
    const answer = await this.#call("GET", `/${name}`);
    let length = 0;
    for await (const chunk of answer.body) length += chunk.length;
    return length;
  }

  /** Lists all entries, and returns their number. */
  async countEntries(): Promise<number> {
    const answer = await this.#call("GET", "");
    const { entries } = JSON.parse(await answer.text(Infinity));
    return entries.length;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process.stop();
  }

  async #call(method: string, path: string, body?: Uint8Array | Bytes): Promise<HttpAnswer> {
    const answer = await exchange({
      method,
      url: new URL(`${this.#url}${path}`),
      headers: { authorization: `Bearer ${TOKEN}` },
      body,
      timeoutMs: LIMIT_MS,
      signal: AbortSignal.timeout(LIMIT_MS),
    });
    if (answer.status < 300) return answer;
    throw new Error(`${method} ${path} returned ${answer.status}: ${await answer.text()}`);
  }
}

function isActiveLeader({ role, state }: NodeStatus): boolean {
  return role === "leader" && state !== null && state.kind !== "recovering";
}

async function statusOf(url: string): Promise<NodeStatus> {
  const signal = AbortSignal.timeout(1000);
  return (await call(`${url}/api/v1/status`, { method: "GET", signal })).body as NodeStatus;
}

async function writeConfiguration(
  home: string,
  { address, directory, root, clusterId, conf = [], webuiPort }: StateMasterOptions & {
    webuiPort: number;
  },
): Promise<void> {
  await Deno.mkdir(`${home}/conf`, { recursive: true });
  await Deno.writeTextFile(`${home}/token`, TOKEN, { mode: 0o600 });
  await Deno.writeTextFile(`${home}/conf/masters`, `localhost:${webuiPort}\n`);
  await Deno.writeTextFile(
    `${home}/conf/flink-conf.yaml`,
    [
      "high-availability: zookeeper",
      `high-availability.zookeeper.quorum: ${address}`,
      `high-availability.zookeeper.path.root: ${root}`,
      `high-availability.cluster-id: ${clusterId}`,
      `high-availability.storageDir: ${directory}${root}`,
      `masterd.token-file: ${home}/token`,
      "jobmanager.bind-host: localhost",
      "rest.bind-address: localhost",
      ...conf,
      "",
    ].join("\n"),
  );
}
