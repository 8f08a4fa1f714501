import { delay } from "../../src/base/async/delay.ts";
import { StateMaster } from "../state/state_master.ts";
import { median, percentile } from "../statistics.ts";
import { formatTable } from "../table.ts";
import { heartbeatLatency, readHeartbeats } from "./heartbeats.ts";
import { LeaseWatch } from "./lease_watch.ts";
import { requestAtRate } from "./requests.ts";
import { EventStreams } from "./streams.ts";

const REQUESTS_PER_SECOND = 1000;
const STREAMS = 500;
const SAMPLES_S = [10, 30, 60];
const SESSION_TIMEOUT_MS = 4000;

export interface StatusLoadOptions {
  /** The command that runs masterd, without a subcommand. */
  program: readonly string[];
  address: string;
}

/** The measurements of one leader. */
interface LeaderResult {
  heartbeats: { count: number; limitMs: number };
  /** The shortest remaining time of the lease. */
  shortestLeaseMs: number;
  /** Resident memory at each time of `SAMPLES_S`. */
  megabytes: readonly number[];
  /** 1 is one core. */
  cpuShare: number;
}

/** Compares a leader that receives status requests with an idle one. */
export async function printStatusLoad(options: StatusLoadOptions): Promise<void> {
  const directory = await Deno.makeTempDir({ prefix: "masterd_bench_" });
  try {
    const conf = [
      `high-availability.zookeeper.client.session-timeout: ${SESSION_TIMEOUT_MS} ms`,
    ];
    const start = (clusterId: string) =>
      StateMaster.start({ ...options, directory, root: "/status", clusterId, conf });
    await using idle = await start("/idle");
    await using loaded = await start("/loaded");
    await printLoad(idle, loaded);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

async function printLoad(idle: StateMaster, loaded: StateMaster): Promise<void> {
  const { webuiPort: port } = loaded;
  const stop = new AbortController();
  await using streams = await EventStreams.open(port, STREAMS);
  const [perSecond, { signal }] = [REQUESTS_PER_SECOND, stop];
  const requests = requestAtRate({ port, path: "/api/v1/status", perSecond, signal });
  const results = await Promise.all([observe(idle, signal), observe(loaded, signal)]);
  stop.abort();
  const tookMs = await requests;
  const seconds = SAMPLES_S.at(-1)!;
  console.log(
    `leader with ${STREAMS} event streams and ${Math.round(tookMs.length / seconds)} requests ` +
      `per second for ${seconds} s, and an idle leader; session timeout ${SESSION_TIMEOUT_MS} ms`,
  );
  console.log(formatTable([["", "idle", "loaded"], ...rows(results)]));
  console.log(
    `/api/v1/status: p50 ${median(tookMs).toFixed(2)} ms, p99 ${
      percentile(tookMs, 0.99).toFixed(2)
    } ` +
      `ms; events: ${(streams.bytes / STREAMS / seconds / 1000).toFixed(2)} kB/s per stream`,
  );
}

async function observe(master: StateMaster, signal: AbortSignal): Promise<LeaderResult> {
  const { webuiPort: port } = master;
  const from = await readHeartbeats(port);
  const [startMs, startCpuMs] = [performance.now(), await master.cpuMs()];
  using lease = LeaseWatch.start(port);
  const megabytes: number[] = [];
  for (const second of SAMPLES_S) {
    await delay(second * 1000 - (performance.now() - startMs), { signal });
    megabytes.push((await master.memory()).nowMegabytes);
  }
  const cpuMs = await master.cpuMs() - startCpuMs;
  return {
    heartbeats: heartbeatLatency({ from, to: await readHeartbeats(port), share: 0.99 }),
    shortestLeaseMs: lease.shortestMs,
    megabytes,
    cpuShare: cpuMs / (performance.now() - startMs),
  };
}

function rows(results: readonly LeaderResult[]): string[][] {
  return [
    ["heartbeats", ...results.map(({ heartbeats: { count } }) => String(count))],
    [
      "heartbeat latency, p99 at most, ms",
      ...results.map(({ heartbeats: { limitMs } }) => String(limitMs)),
    ],
    [
      "shortest remaining lease, ms",
      ...results.map(({ shortestLeaseMs }) => shortestLeaseMs.toFixed(0)),
    ],
    ...SAMPLES_S.map((second, index) => [
      `resident memory after ${second} s, MB`,
      ...results.map(({ megabytes }) => megabytes[index]!.toFixed(0)),
    ]),
    ["CPU, % of one core", ...results.map(({ cpuShare }) => `${(cpuShare * 100).toFixed(0)}`)],
  ];
}
