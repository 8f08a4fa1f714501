/** A leader with many workers. They are clients in this process, with the default intervals. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeStatus } from "../src/api/status.ts";
import { MAX_WORKERS } from "../src/master/worker_registry.ts";
import { LeaderClient } from "../src/worker/leader_client.ts";
import { ZooKeeperServer } from "../tests/support/zookeeper_server.ts";
import { StateMaster, TOKEN } from "./state/state_master.ts";
import { percentile } from "./statistics.ts";

const INTERVAL_MS = 10_000;
/** Together longer than the timeout after which the leader removes a worker. */
const HEARTBEATS = 6;

/** By default, with as many workers as a leader accepts. */
export async function printWorkers(program: string, [number]: readonly string[]): Promise<void> {
  const count = Number(number ?? MAX_WORKERS);
  if (!Number.isInteger(count) || count < 1 || count > MAX_WORKERS) {
    throw new Error(`Usage: tools/bench.sh workers [NUMBER], from 1 to ${MAX_WORKERS}`);
  }
  await using server = await ZooKeeperServer.start();
  await using resources = new AsyncDisposableStack();
  const directory = await Deno.makeTempDir({ prefix: "masterd_bench_" });
  resources.defer(() => Deno.remove(directory, { recursive: true }));
  await using master = await StateMaster.start({
    program: [program],
    address: server.address,
    directory,
    root: "/workers",
    clusterId: "/default",
    conf: ["high-availability.zookeeper.client.session-timeout: 3300 ms"],
  });
  const before = await statusOf(master);
  const [startMs, startCpuMs] = [performance.now(), await master.cpuMs()];
  const workers = Array.from({ length: count }, (_, index) => runWorker(index, count, before));
  const tookMs = (await Promise.all(workers)).flat();
  const cpuShare = (await master.cpuMs() - startCpuMs) / (performance.now() - startMs);
  assert.equal((await statusOf(master)).workers.length, count);
  console.log(
    `${count} workers, ${tookMs.length} heartbeats: p99 ${
      percentile(tookMs, 0.99).toFixed(0)
    } ms; leader: ${(100 * cpuShare).toFixed(0)} % of a core, at most ${
      (await master.memory()).peakMegabytes.toFixed(0)
    } MB resident`,
  );
}

/** Returns the duration of each heartbeat, and throws if the leader refuses one. */
async function runWorker(
  index: number,
  count: number,
  { node, leader }: NodeStatus,
): Promise<number[]> {
  const client = new LeaderClient({ host: "localhost", rpcPort: node.rpcPort! }, {
    worker: { workerId: crypto.randomUUID(), host: `worker${index}.example.com`, pid: 1 },
    token: () => TOKEN,
    leaderSessionId: leader!.leaderSessionId,
  });
  const limits = { timeoutMs: INTERVAL_MS, signal: new AbortController().signal };
  await sleep(index / count * INTERVAL_MS);
  const registered = { kind: "registered", heartbeatIntervalMs: INTERVAL_MS };
  assert.deepEqual(await client.register(limits), registered);
  const tookMs: number[] = [];
  while (tookMs.length < HEARTBEATS) {
    await sleep(INTERVAL_MS);
    const sentMs = performance.now();
    assert.deepEqual(await client.heartbeat(limits), { kind: "alive" });
    tookMs.push(performance.now() - sentMs);
  }
  return tookMs;
}

async function statusOf({ webuiPort }: StateMaster): Promise<NodeStatus> {
  const signal = AbortSignal.timeout(INTERVAL_MS);
  return await (await fetch(`http://localhost:${webuiPort}/api/v1/status`, { signal })).json();
}
