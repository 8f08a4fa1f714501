/** A leader with many workers. They are clients in this process, and the leader has the times of `masterd init`. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { setTimeout as sleep } from "node:timers/promises";
import { writeAll } from "#zookeeper";
import { credentialHeaders } from "../src/api/access/token_header.ts";
import type { NodeStatus } from "../src/api/status.ts";
import { planTiming } from "../src/hosts/init/timing.ts";
import { MAX_WORKERS } from "../src/master/worker_registry.ts";
import { ZooKeeperServer } from "../tests/support/zookeeper_server.ts";
import { StateMaster, TOKEN } from "./state/state_master.ts";
import { percentile } from "./statistics.ts";

const DEFAULT_INTERVAL_S = 10;
const STATUS_LIMIT_MS = 60_000;
/** Together longer than the timeout after which the leader removes a worker. */
const HEARTBEATS = 6;
const HEADERS = Object.entries({
  "accept": "application/json",
  "content-type": "application/json",
  "connection": "close",
  ...credentialHeaders({ token: TOKEN }),
}).map(([name, value]) => `${name}: ${value}\r\n`).join("");

interface Run {
  count: number;
  intervalMs: number;
  /** The duration of each heartbeat. */
  tookMs: number[];
  failures: string[];
}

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
  const run: Run = { count, intervalMs, tookMs: [], failures: [] };
  const [{ advisedHeartbeatIntervalMs: advisedMs }] = await Promise.all([
    // By then, the leader has judged a whole interval.
    sleep(3 * intervalMs).then(() => statusOf(master)),
    Promise.all(Array.from({ length: count }, (_, index) => runWorker(index, before, run))),
  ]);
  const { tookMs, failures } = run;
  if (failures.length > 0) {
    const advice = advisedMs
      ? `; the leader advises tools/bench.sh workers ${count} ${advisedMs / 1000}`
      : "";
    throw new Error(
      `${failures.length} calls failed${advice}: ${[...new Set(failures)].join(", ")}`,
    );
  }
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

/** Continues after a failure, as a real worker does, so that the load stays. */
async function runWorker(
  index: number,
  { node, leader }: NodeStatus,
  { count, intervalMs, tookMs, failures }: Run,
): Promise<void> {
  const [workerId, { leaderSessionId }] = [crypto.randomUUID(), leader!];
  const call = async (request: string, body: object, expected: RegExp): Promise<void> => {
    const answer = await send(request, body, { port: node.rpcPort!, timeoutMs: intervalMs }).catch(
      String,
    );
    if (!expected.test(answer)) failures.push(answer.split("\r")[0]!);
  };
  await sleep(index / count * intervalMs);
  const worker = { workerId, host: `worker${index}.example.com`, pid: 1, leaderSessionId };
  await call(
    "POST /rpc/v1/workers",
    worker,
    new RegExp(`^HTTP/1.1 200 .*"heartbeatIntervalMs": ?${intervalMs}\\b`, "s"),
  );
  for (let beat = 0; beat < HEARTBEATS; beat++) {
    await sleep(intervalMs);
    const sentMs = performance.now();
    await call(`PUT /rpc/v1/workers/${workerId}/heartbeat`, { leaderSessionId }, /^HTTP\/1.1 204 /);
    tookMs.push(performance.now() - sentMs);
  }
}

/**
 * Sends what a worker sends, on a connection of its own, and returns the answer. The client of real workers needs as
 * much processor time as the leader, so this process would be saturated first.
 */
async function send(
  request: string,
  body: object,
  { port, timeoutMs }: { port: number; timeoutMs: number },
): Promise<string> {
  const json = JSON.stringify(body);
  const head =
    `${request} HTTP/1.1\r\nhost: localhost:${port}\r\n${HEADERS}content-length: ${json.length}\r\n\r\n`;
  const exchange = async (): Promise<string> => {
    using socket = await Deno.connect({ hostname: "127.0.0.1", port });
    await writeAll(socket, Buffer.from(head + json));
    const chunk = Buffer.alloc(1024);
    let answer = "";
    for (let count; (count = await socket.read(chunk)) !== null;) {
      answer += chunk.toString("latin1", 0, count);
    }
    return answer;
  };
  const late = Promise.withResolvers<string>();
  const timer = setTimeout(() => late.resolve(`no answer within ${timeoutMs} ms`), timeoutMs);
  return await Promise.race([exchange(), late.promise]).finally(() => clearTimeout(timer));
}

async function statusOf({ webuiPort }: StateMaster): Promise<NodeStatus> {
  const signal = AbortSignal.timeout(STATUS_LIMIT_MS);
  return await (await fetch(`http://localhost:${webuiPort}/api/v1/status`, { signal })).json();
}
