/**
 * Clients of the example queue: `clients.ts HOST:PORT...`. After a line of input, each adds a job every 50 ms. After
 * the next line, each continues until a job is acknowledged, checks and deletes its jobs, and prints a report.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { call, type CallOptions } from "../../../src/api/client/call.ts";
import { readLines } from "../../../src/base/text/lines.ts";
import { until } from "../../support/until.ts";

export interface ClientReport {
  acknowledged: number;
  lost: number;
  /** Answers of a leader to requests that were sent after a later leader had answered. */
  stale: number;
  /** The longest time between two acknowledgements. */
  gapMs: number;
}

interface Answer {
  epoch?: string;
  jobs?: Record<string, string>;
}

const INTERVAL_MS = 50;
const REQUEST_LIMIT_MS = 3000;
let newestEpoch = 0n;
let jobCount = 0;

async function request(method: CallOptions["method"], url: string): Promise<Answer> {
  const { status, body } = await call(url, {
    method,
    signal: AbortSignal.timeout(REQUEST_LIMIT_MS),
  });
  if (status !== 200 || body === undefined) throw new Error(`${method} ${url} returned ${status}`);
  return body as Answer;
}

async function addJobs(url: string, prefix: string, stop: AbortSignal): Promise<ClientReport> {
  const acknowledged: string[] = [];
  const requests: Promise<void>[] = [];
  let [stale, gapMs, lastAt, isDone] = [0, 0, performance.now(), false];
  const add = async (id: string): Promise<void> => {
    const [known, isLast] = [newestEpoch, stop.aborted];
    const epoch = BigInt((await request("PUT", `${url}/${id}`)).epoch ?? known);
    if (epoch < known) stale++;
    if (epoch > newestEpoch) newestEpoch = epoch;
    acknowledged.push(id);
    if (!isDone) gapMs = Math.max(gapMs, performance.now() - lastAt);
    lastAt = performance.now();
    isDone ||= isLast;
  };
  // Requests do not wait for each other, so that timeouts of the client do not lengthen the gap.
  while (!isDone) {
    requests.push(add(`${prefix}${jobCount++}`).catch(() => {}));
    await sleep(INTERVAL_MS);
  }
  await Promise.all(requests);
  const stored = await takeJobs(url, prefix);
  const lost = acknowledged.filter((id) => !stored.includes(id)).length;
  return { acknowledged: acknowledged.length, lost, stale, gapMs };
}

async function takeJobs(url: string, prefix: string): Promise<string[]> {
  const { jobs = {} } = await until(() => request("GET", url), Boolean);
  const ids = Object.keys(jobs).filter((id) => id.startsWith(prefix));
  await Promise.allSettled(ids.map((id) => request("DELETE", `${url}/${id}`)));
  return ids;
}

const input = readLines(Deno.stdin.readable);
while (!(await input.next()).done) {
  const stop = new AbortController();
  const reports = Deno.args.map((address, index) =>
    addJobs(`http://${address}/jobs`, `${index}-`, stop.signal)
  );
  await input.next();
  stop.abort();
  for (const report of await Promise.all(reports)) console.log(JSON.stringify(report));
  console.log("done");
}
