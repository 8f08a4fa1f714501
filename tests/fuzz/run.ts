import { parseArgs } from "node:util";
import { OpCode, SpecialXid } from "../../src/zookeeper/wire/constants.ts";
import { connect, type ZooKeeper } from "#zookeeper";
import { delay } from "../../src/base/async/delay.ts";
import { RawZooKeeper, request } from "../support/raw_zookeeper.ts";
import { ZooKeeperServer } from "../support/zookeeper_server.ts";
import { randomSource } from "../support/random_source.ts";
import { concatenate } from "../../src/base/bytes.ts";
import { HostileFrames } from "../support/wire/hostile_frames.ts";
import { seedOf, wholeNumber } from "../support/run_options.ts";

const FRAMES_PER_CONNECTION = 200;
const AT_ONCE = 8;
// How much the memory of the server may grow.
const MAX_GROWTH_MB = 300;
const ANSWER_LIMIT_MS = 500;
const WITNESS_PAUSE_MS = 20;

const { values: words } = parseArgs({
  options: { inputs: { type: "string", default: "1000000" }, seed: { type: "string" } },
});
const inputs = wholeNumber("inputs", words.inputs);
const seed = seedOf(words.seed);

console.log(`seed ${seed}: ${inputs} hostile frames`);
await using server = await ZooKeeperServer.start({ kind: "embedded" });
const { pid } = server;
await using zk = await connect(server.address, { signal: AbortSignal.timeout(10_000) });
await zk.create("/witness", new Uint8Array());
const over = new AbortController();
const witness = keepAsking(zk, over.signal);
const frames = new HostileFrames(randomSource(seed));
const atStartMb = await residentMb();
let [sent, peakMb, reported] = [0, atStartMb, 0];
await Promise.all(Array.from({ length: AT_ONCE }, flood));
over.abort();
const { asked, slowestMs } = await witness;
const grownMb = await residentMb() - atStartMb;
const failures = [
  ...(server.pid === pid ? [] : ["the server is gone"]),
  ...(grownMb > MAX_GROWTH_MB ? [`it has grown by ${grownMb} MB`] : []),
];
console.log(
  `${sent} sent, ${await received()} taken; memory ${atStartMb} MB at first, ${peakMb} MB at most; a client beside it was answered ` +
    `${asked} times, after ${slowestMs.toFixed(0)} ms at the latest`,
);
failures.forEach((line) => console.error(line));
console.log(`\n${failures.length === 0 ? 1 : 0} passed, ${failures.length} failed`);
Deno.exitCode = failures.length === 0 ? 0 : 1;

/**
 * Opens connections one after another, and sends many frames on each without checking the
 * responses.
 */
async function flood(): Promise<void> {
  while (sent < inputs) {
    using client = await RawZooKeeper.connect(server.port);
    const many = Array.from({ length: FRAMES_PER_CONNECTION }, () => frames.next());
    sent += many.length;
    // The server may close the connection meanwhile.
    const last = request(SpecialXid.ping, OpCode.ping);
    const { bytes, isHonest } = frames.connectRequest();
    const sending = client.send(concatenate([bytes, ...many, last])).catch(() => {});
    // Otherwise the server may wait for the rest of a connect request.
    if (isHonest) await readUntilPing(client);
    client[Symbol.dispose]();
    await sending;
    if (sent - reported >= 100_000) await tell();
  }
}

/**
 * Waits until everything was answered, or the server has closed the connection or waits for the
 * rest of a frame.
 */
async function readUntilPing(client: RawZooKeeper): Promise<void> {
  const timer = setTimeout(() => client[Symbol.dispose](), ANSWER_LIMIT_MS);
  while (true) {
    const frame = await client.frame().catch(() => undefined);
    if (frame === undefined || isPing(frame)) break;
  }
  clearTimeout(timer);
}

// The connect response has no xid and is longer.
function isPing(frame: Uint8Array): boolean {
  return frame.length === 16 && new DataView(frame.buffer).getInt32(0) === SpecialXid.ping;
}

async function tell(): Promise<void> {
  reported = sent;
  const mb = await residentMb();
  peakMb = Math.max(peakMb, mb);
  console.log(`${sent}: ${mb} MB`);
}

/** Reads of a normal client; the first failed one fails the test. */
async function keepAsking(
  zk: ZooKeeper,
  signal: AbortSignal,
): Promise<{ asked: number; slowestMs: number }> {
  let [asked, slowestMs] = [0, 0];
  while (!signal.aborted) {
    const startMs = performance.now();
    await zk.getData("/witness");
    slowestMs = Math.max(slowestMs, performance.now() - startMs);
    asked++;
    await delay(WITNESS_PAUSE_MS, { signal }).catch(() => {});
  }
  return { asked, slowestMs };
}

/** Returns what the server read before it closed the connection. */
async function received(): Promise<string> {
  const report = await server.fourLetterWord("mntr");
  return /^zk_packets_received\t(\d+)$/m.exec(report)?.[1] ?? "an unknown number";
}

async function residentMb(): Promise<number> {
  const status = await Deno.readTextFile(`/proc/${pid}/status`);
  return Math.round(Number(/^VmRSS:\s+(\d+) kB$/m.exec(status)![1]) / 1000);
}
