/** A leader with many workers. They are clients in this process, and the leader has the times of `masterd init`. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeStatus } from "../src/api/status.ts";
import { planTiming } from "../src/hosts/init/timing.ts";
import { MAX_WORKERS } from "../src/master/worker_registry.ts";
import { LeaderClient } from "../src/worker/leader_client.ts";
import { ZooKeeperServer } from "../tests/support/zookeeper_server.ts";
import { StateMaster, TOKEN } from "./state/state_master.ts";
import { percentile } from "./statistics.ts";

const DEFAULT_INTERVAL_S = 10;
const STATUS_LIMIT_MS = 60_000;
/** Together longer than the timeout after which the leader removes a worker. */
const HEARTBEATS = 6;

/** By default, with as many workers as a leader accepts, and the default heartbeat.interval. */
export async function printWorkers(
  program: string,
  [number, seconds]: readonly string[],
): Promise<void> {
  const count = Number(number ?? MAX_WORKERS);
  const intervalMs = 1000 * Number(seconds ?? DEFAULT_INTERVAL_S);
  if (!Number.isInteger(count) || count < 1 || count > MAX_WORKERS || !(intervalMs > 0)) {
    throw new Error(
      `Usage: tools/bench.sh workers [NUMBER [INTERVAL_SECONDS]], with 1 to ${MAX_WORKERS} workers`,
    );
  }
  const { sessionTimeoutMs, tickTimeMs, maxSessionTimeoutMs } = planTiming(new Map());
  await using server = await ZooKeeperServer.start({ tickTimeMs, maxSessionTimeoutMs });
  await using resources = new AsyncDisposableStack();
  const directory = await Deno.makeTempDir({ prefix: "masterd_bench_" });
  resources.defer(() => Deno.remove(directory, { recursive: true }));
  await using master = await StateMaster.start({
    program: [program],
    address: server.address,
    directory,
    root: "/workers",
    clusterId: "/default",
    conf: [
      `high-availability.zookeeper.client.session-timeout: ${sessionTimeoutMs} ms`,
      `masterd.zookeeper.tick-time: ${tickTimeMs} ms`,
      `heartbeat.interval: ${intervalMs} ms`,
      `heartbeat.timeout: ${(HEARTBEATS - 1) * intervalMs} ms`,
    ],
  });
  const before = await statusOf(master);
  const [startMs, startCpuMs] = [performance.now(), await master.cpuMs()];
  const failed = new AbortController();
  const workers = Array.from(
    { length: count },
    (_, index) => runWorker(index, before, { count, intervalMs, signal: failed.signal }),
  );
  const tookMs = (await Promise.all(workers).catch(async (cause) => {
    // The other workers would keep this process too busy to ask.
    failed.abort();
    const { advisedHeartbeatIntervalMs: advisedMs } = await statusOf(master);
    throw advisedMs
      ? new Error(`The leader is behind: run tools/bench.sh workers ${count} ${advisedMs / 1000}`, {
        cause,
      })
      : cause;
  })).flat();
  const cpuShare = (await master.cpuMs() - startCpuMs) / (performance.now() - startMs);
  assert.equal((await statusOf(master)).workers.length, count);
  console.log(
    `${count} workers, ${tookMs.length} heartbeats, one per ${intervalMs / 1000} s: p99 ${
      percentile(tookMs, 0.99).toFixed(0)
    } ms; leader: ${(100 * cpuShare).toFixed(0)} % of a core, at most ${
      (await master.memory()).peakMegabytes.toFixed(0)
    } MB resident`,
  );
}

/** Returns the duration of each heartbeat, and throws if the leader refuses one. */
async function runWorker(
  index: number,
  { node, leader }: NodeStatus,
  { count, intervalMs, signal }: { count: number; intervalMs: number; signal: AbortSignal },
): Promise<number[]> {
  const client = new LeaderClient({ host: "localhost", rpcPort: node.rpcPort! }, {
    worker: { workerId: crypto.randomUUID(), host: `worker${index}.example.com`, pid: 1 },
    token: () => TOKEN,
    leaderSessionId: leader!.leaderSessionId,
  });
  const limits = { timeoutMs: intervalMs, signal: new AbortController().signal };
  await sleep(index / count * intervalMs);
  signal.throwIfAborted();
  const registered = { kind: "registered", heartbeatIntervalMs: intervalMs };
  assert.deepEqual(await client.register(limits), registered);
  const tookMs: number[] = [];
  while (tookMs.length < HEARTBEATS) {
    await sleep(intervalMs);
    signal.throwIfAborted();
    const sentMs = performance.now();
    assert.deepEqual(await client.heartbeat(limits), { kind: "alive" });
    tookMs.push(performance.now() - sentMs);
  }
  return tookMs;
}

async function statusOf({ webuiPort }: StateMaster): Promise<NodeStatus> {
  const signal = AbortSignal.timeout(STATUS_LIMIT_MS);
  return await (await fetch(`http://localhost:${webuiPort}/api/v1/status`, { signal })).json();
}
