import { connect, type ZooKeeper } from "#zookeeper";
import { TestProcess } from "../../tests/support/process.ts";
import { type LoadCounts, type LoadResult, NODES } from "./load_process.ts";
import { BenchServer, type ServerKind } from "./server.ts";

const LIMIT_MS = 60_000;
const ROOT = "/bench";
const DATA = new Uint8Array(100);

/** The number of sequential requests. */
export interface SequentialCounts {
  reads: number;
  writes: number;
}

/** The latencies of sequential requests, in microseconds. */
export interface Latencies {
  readonly getData: number[];
  readonly setData: number[];
  readonly create: number[];
}

/** A server, a client for sequential requests, and a process that sends concurrent requests. */
export class MeasuredServer implements AsyncDisposable {
  readonly server: BenchServer;
  readonly #zk: ZooKeeper;
  readonly #load: TestProcess;
  #created = 0;

  static async start(kind: ServerKind): Promise<MeasuredServer> {
    await using stack = new AsyncDisposableStack();
    const server = stack.use(await BenchServer.start(kind));
    const signal = AbortSignal.timeout(LIMIT_MS);
    const zk = stack.use(await connect(server.address, { sessionTimeoutMs: 600_000, signal }));
    await zk.create(ROOT, DATA);
    for (let node = 0; node < NODES; node++) await zk.create(`${ROOT}/${node}`, DATA);
    const load = stack.use(startLoad(server.port));
    await load.waitForLine((text) => text === "ready", { limitMs: LIMIT_MS });
    return new MeasuredServer({ server, zk, load, stack: stack.move() });
  }

  readonly #stack: AsyncDisposableStack;

  private constructor(
    options: { server: BenchServer; zk: ZooKeeper; load: TestProcess; stack: AsyncDisposableStack },
  ) {
    this.server = options.server;
    this.#zk = options.zk;
    this.#load = options.load;
    this.#stack = options.stack;
  }

  /** Sends sequential requests, and adds their latencies to `latencies`. */
  async runSequential({ reads, writes }: SequentialCounts, latencies: Latencies): Promise<void> {
    const zk = this.#zk;
    const create = () => zk.create(`${ROOT}/created-${this.#created++}`, DATA);
    await measureSequential(latencies.getData, reads, () => zk.getData(ROOT));
    await measureSequential(latencies.setData, writes, () => zk.setData(ROOT, DATA));
    await measureSequential(latencies.create, writes, create);
  }

  /** Sends concurrent requests from the load process. */
  async runLoad(counts: LoadCounts): Promise<LoadResult> {
    const from = this.#load.lines.length;
    await this.#load.writeLine(JSON.stringify(counts));
    const isResult = (text: string) => text.startsWith("{");
    return JSON.parse(
      (await this.#load.waitForLine(isResult, { from, limitMs: LIMIT_MS })).text,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stack.disposeAsync();
  }
}

function startLoad(port: number): TestProcess {
  const script = new URL("./load_process.ts", import.meta.url).pathname;
  const args = ["run", "--quiet", "--allow-all", "--no-check", script, String(port), ROOT];
  return TestProcess.start(Deno.execPath(), { args });
}

async function measureSequential(
  tookUs: number[],
  count: number,
  request: () => Promise<unknown>,
): Promise<void> {
  for (let index = 0; index < count; index++) {
    const startMs = performance.now();
    await request();
    tookUs.push((performance.now() - startMs) * 1000);
  }
}
