import { inParallel } from "../../src/base/async/in_parallel.ts";
import type { Bytes } from "../../src/state/storage/storage.ts";
import { median, percentile } from "../statistics.ts";
import { formatTable } from "../table.ts";
import { OpenStore } from "./open_store.ts";
import { RequestCounter } from "./request_counter.ts";
import type { ScanResult } from "./scan_process.ts";
import { StateMaster } from "./state_master.ts";
import { apiWriter, minimalWriter, singleChunk, storeWriter, type Writer } from "./writers.ts";

const SMALL_BYTES = 1024;
const [ROUNDS, PUTS] = [7, 200];
const [ENTRIES, CONCURRENCY] = [10_000, 32];
const LARGE_BYTES = 100_000_000;
const CHUNK_BYTES = 64 * 1024;
const MANY = { root: "/many", clusterId: "/entries" };

export interface StateBenchOptions {
  /** The command that runs masterd, without a subcommand. */
  program: readonly string[];
  address: string;
}

/** Measures the state with small writes, a large entry and many entries. */
export async function printState(options: StateBenchOptions): Promise<void> {
  const directory = await Deno.makeTempDir({ prefix: "masterd_bench_" });
  try {
    await printPuts({ ...options, directory });
    await printRoundTrips({ ...options, directory });
    await printManyEntries({ ...options, directory });
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

interface DirectoryOptions extends StateBenchOptions {
  directory: string;
}

/**
 * Compares small writes with the possible minimum. The writers alternate, so that other load on the
 * machine or its disk affects them equally.
 */
async function printPuts(options: DirectoryOptions): Promise<void> {
  await using master = await StateMaster.start({ ...options, root: "/api", clusterId: "/one" });
  await using stack = new AsyncDisposableStack();
  const writers = [
    stack.use(await minimalWriter(options)),
    stack.use(await storeWriter(options)),
    stack.use(apiWriter(master)),
  ];
  const tookMs = new Map<Writer, number[]>(writers.map((writer) => [writer, []]));
  for (const writer of writers) await putRepeatedly(writer);
  for (let round = 0; round < ROUNDS; round++) {
    for (let turn = 0; turn < writers.length; turn++) {
      const writer = writers[(round + turn) % writers.length]!;
      tookMs.get(writer)!.push(...await putRepeatedly(writer));
    }
  }
  const [minimal = []] = tookMs.values();
  const rows = [...tookMs].map(([{ name }, ms]) => [name, ...compareWithMinimum(ms, minimal)]);
  console.log(
    `write of 1 KiB on the disk of ${options.directory}, ${ROUNDS * PUTS} writes each; ` +
      '"2.0x": takes twice as long as the first',
  );
  console.log(formatTable([["", "p50 ms", "p99 ms"], ...rows]));
  await printLarge(master);
}

async function putRepeatedly(writer: Writer): Promise<number[]> {
  const tookMs: number[] = [];
  for (let count = 0; count < PUTS; count++) {
    const content = crypto.getRandomValues(new Uint8Array(SMALL_BYTES));
    const startMs = performance.now();
    await writer.put(content);
    tookMs.push(performance.now() - startMs);
  }
  return tookMs;
}

function compareWithMinimum(ms: readonly number[], minimal: readonly number[]): string[] {
  return [0.5, 0.99].map((share) => {
    const [own, minimum] = [percentile(ms, share), percentile(minimal, share)];
    return `${own.toFixed(2)} ${(own / minimum).toFixed(1)}x`;
  });
}

async function printRoundTrips({ address, directory }: DirectoryOptions): Promise<void> {
  const counter = new RequestCounter();
  await using open = await OpenStore.open({
    address,
    directory,
    namespace: "/counted",
    requestCounter: counter,
  });
  const { signal } = new AbortController();
  const put = async (expect?: { version: bigint }) => {
    const content = singleChunk(new Uint8Array(SMALL_BYTES));
    return (await open.store.put("entry", content, { expect, signal })).entry.version;
  };
  let version = await put();
  const plain = await countRequests(counter, async () => void (version = await put()));
  const conditional = await countRequests(
    counter,
    async () => void (version = await put({ version })),
  );
  console.log(
    `ZooKeeper round trips per write: median ${plain}; with expected version: ${conditional}`,
  );
}

async function countRequests(counter: RequestCounter, put: () => Promise<void>): Promise<string> {
  const roundTrips: number[] = [];
  const requests: number[] = [];
  for (let count = 0; count < PUTS; count++) {
    const before = { ...counter };
    await put();
    roundTrips.push(counter.roundTrips - before.roundTrips);
    requests.push(counter.requests - before.requests);
  }
  const maximum = Math.max(...roundTrips);
  return `${median(roundTrips)}, maximum ${maximum} (${median(requests)} requests)`;
}

async function printLarge(master: StateMaster): Promise<void> {
  const before = await master.memory();
  const writtenMs = await timed(() => master.put("large", largeContent()));
  const readMs = await timed(() => master.readLength("large"));
  const after = await master.memory();
  const rate = (ms: number) => (LARGE_BYTES / 1e6 / (ms / 1000)).toFixed(0);
  const grown = after.peakMegabytes - before.nowMegabytes;
  console.log(
    `entry of ${LARGE_BYTES / 1e6} MB over HTTP: written at ${rate(writtenMs)} MB/s, read at ` +
      `${rate(readMs)} MB/s; resident memory of the master: ${before.nowMegabytes.toFixed(0)} MB ` +
      `before, peak ${after.peakMegabytes.toFixed(0)} MB (+${grown.toFixed(0)} MB)`,
  );
}

async function* largeContent(): Bytes & AsyncGenerator<Uint8Array> {
  for (let left = LARGE_BYTES; left > 0; left -= CHUNK_BYTES) {
    yield new Uint8Array(Math.min(left, CHUNK_BYTES));
  }
}

async function printManyEntries(options: DirectoryOptions): Promise<void> {
  const namespace = `${MANY.root}${MANY.clusterId}`;
  const filledMs = await timed(() => fill({ ...options, namespace }));
  const result = await scan({ ...options, namespace });
  const startMs = performance.now();
  await using master = await StateMaster.start({ ...options, ...MANY });
  const startedMs = performance.now() - startMs;
  const listMs = await timed(() => master.countEntries());
  const { peakMegabytes } = await master.memory();
  const { entries } = result;
  console.log(
    `${entries} entries of 1 KiB, written in ${filledMs.toFixed(0)} ms ` +
      `with ${CONCURRENCY} concurrent writes`,
  );
  console.log(formatTable([
    ["", "ms", "peak resident memory, MB"],
    ...scanRows(result),
    row("start a master and recover", startedMs),
    row("list over HTTP", listMs, peakMegabytes),
  ]));
}

function scanRows(result: ScanResult): string[][] {
  return [
    ["before", "", result.beforeMegabytes.toFixed(0)],
    row("list", result.listMs, result.listMegabytes),
    row("recover", result.recoverMs, result.recoverMegabytes),
    row("fsck without blobs", result.quickCheckMs),
    row("fsck", result.checkMs, result.checkMegabytes),
  ];
}

function row(name: string, ms: number, megabytes?: number): string[] {
  return [name, ms.toFixed(0), megabytes?.toFixed(0) ?? ""];
}

async function fill(
  { address, directory, namespace }: DirectoryOptions & { namespace: string },
): Promise<void> {
  await using open = await OpenStore.open({ address, directory, namespace });
  const { signal } = new AbortController();
  const names = Array.from({ length: ENTRIES }, (_, index) => `entry-${index}`);
  await inParallel(names, CONCURRENCY, async (name) => {
    await open.store.put(name, singleChunk(new Uint8Array(SMALL_BYTES)), { signal });
  });
}

/** Runs in a separate process, so that its memory can be measured. */
async function scan(
  { address, directory, namespace }: DirectoryOptions & { namespace: string },
): Promise<ScanResult> {
  const script = new URL("./scan_process.ts", import.meta.url).pathname;
  const args = ["run", "--allow-all", "--no-check", script, address, directory, namespace];
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), { args }).output();
  const decoder = new TextDecoder();
  if (code !== 0) throw new Error(`The scan failed:\n${decoder.decode(stderr)}`);
  return JSON.parse(decoder.decode(stdout));
}

async function timed(step: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await step();
  return performance.now() - startMs;
}
