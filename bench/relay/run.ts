/** The cost of `masterd run` for its program: ZooKeeper requests through the relay, and its memory. */
import { connect, type ZooKeeper } from "#zookeeper";
import { TestProcess } from "../../tests/support/process.ts";
import { compareWithFirst } from "../comparison.ts";
import { type PrivateMemory, privateMemory } from "../resource_usage.ts";
import { median } from "../statistics.ts";
import { formatTable } from "../table.ts";

const ROUNDS = 9;
const READS = 5000;
const IN_FLIGHT = [1, 50];
const IDLE_MS = 5000;
const PATH = "/relay";
const DATA = new Uint8Array(100);

export interface RelayBenchOptions {
  /** The command that runs masterd, without a subcommand. */
  program: readonly string[];
  /** The address of a ZooKeeper server. */
  address: string;
}

/** The result of one round. */
interface ReadResult {
  latencyUs: number;
  perSecond: number;
}

/** Compares reads through the relay with direct ones, and prints the memory of `masterd run`. */
export async function printRelay({ program, address }: RelayBenchOptions): Promise<void> {
  await using run = await RunningProgram.start(program, address);
  await new Promise((resolve) => setTimeout(resolve, IDLE_MS));
  const idle = await run.memory();
  const signal = AbortSignal.timeout(60_000);
  await using relayed = await connect(run.address, { signal });
  await using direct = await connect(address, { signal });
  await direct.create(PATH, DATA);
  const clients = [relayed, direct];
  console.log(
    `masterd run, reads through its relay and direct ones, medians of ${ROUNDS} alternating rounds`,
  );
  const rows: string[][] = [];
  for (const inFlight of IN_FLIGHT) rows.push(...await compareReads(clients, inFlight));
  console.log(formatTable([["", "relay", "direct"], ...rows]));
  const memories = [idle, await run.memory()];
  const memoryRow = (metric: keyof PrivateMemory) =>
    memories.map((memory) => memory[metric].toFixed(1));
  console.log(formatTable([
    ["memory of masterd run and its shells, MB", "idle", "after the load"],
    ["private", ...memoryRow("allMegabytes")],
    ["private, without pages of the program file", ...memoryRow("writtenMegabytes")],
  ]));
}

async function compareReads(clients: readonly ZooKeeper[], inFlight: number): Promise<string[][]> {
  const results: ReadResult[][] = clients.map(() => []);
  // The first round is a warm-up.
  for (let round = 0; round <= ROUNDS; round++) {
    for (let turn = 0; turn < clients.length; turn++) {
      const index = (round + turn) % clients.length;
      const result = await read(clients[index]!, inFlight);
      if (round > 0) results[index]!.push(result);
    }
  }
  const medians = (metric: keyof ReadResult) =>
    results.map((rounds) => median(rounds.map((round) => round[metric])));
  const title = `getData, ${inFlight} in flight`;
  return [
    [`${title}, p50 us`, ...compareWithFirst(medians("latencyUs"), { isLowerBetter: true })],
    [`${title}, per second`, ...compareWithFirst(medians("perSecond"), { isLowerBetter: false })],
  ];
}

async function read(zk: ZooKeeper, inFlight: number): Promise<ReadResult> {
  const latenciesUs: number[] = [];
  let remaining = READS;
  const reader = async () => {
    while (remaining-- > 0) {
      const startMs = performance.now();
      await zk.getData(PATH);
      latenciesUs.push((performance.now() - startMs) * 1000);
    }
  };
  const startMs = performance.now();
  await Promise.all(Array.from({ length: inFlight }, reader));
  const perSecond = READS / ((performance.now() - startMs) / 1000);
  return { latencyUs: median(latenciesUs), perSecond };
}

/** A program under `masterd run` that does nothing: this process uses the relay instead. */
class RunningProgram implements AsyncDisposable {
  readonly #run: TestProcess;
  readonly #pid: number;
  /** The connect string of the relay. */
  readonly address: string;

  static async start(program: readonly string[], address: string): Promise<RunningProgram> {
    const [masterd, ...args] = [...program, "run", "--zookeeper", address, "--"];
    const script = 'echo "$$ $MASTERD_ZOOKEEPER"; exec sleep infinity';
    const run = TestProcess.start(masterd!, { args: [...args, "sh", "-c", script] });
    const { text } = await run.waitForLine((line) => /^\d+ /.test(line));
    const [pid, relay] = text.split(" ");
    return new RunningProgram(run, { pid: Number(pid), address: relay! });
  }

  private constructor(run: TestProcess, { pid, address }: { pid: number; address: string }) {
    this.#run = run;
    this.#pid = pid;
    this.address = address;
  }

  /** The memory of masterd and its child processes other than the program. */
  async memory(): Promise<PrivateMemory> {
    const { pid } = this.#run;
    const children = await Deno.readTextFile(`/proc/${pid}/task/${pid}/children`);
    const shells = children.trim().split(" ").map(Number).filter((child) => child !== this.#pid);
    const memories = await Promise.all([pid, ...shells].map(privateMemory));
    return memories.reduce((sum, memory) => ({
      allMegabytes: sum.allMegabytes + memory.allMegabytes,
      writtenMegabytes: sum.writtenMegabytes + memory.writtenMegabytes,
    }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#run.stop();
  }
}
