import { delay } from "../../src/base/async/delay.ts";
import { Semaphore } from "../../src/base/async/semaphore.ts";
import { describeError } from "../../src/base/log/logger.ts";
import { testTimeout } from "../support/test_timeout.ts";
import { until } from "../support/until.ts";
import { Cluster, type ClusterOptions } from "./cluster.ts";
import type { Outcome } from "./outcome.ts";
import { processorMs } from "../support/process_tree.ts";

/** Injects a fault into a stable cluster, and returns after the fault has ended. */
export type Run = (cluster: Cluster, index: number) => Promise<Outcome>;

/** Simultaneous starts would starve the clusters that already run. */
const starts = new Semaphore(1);
const CALM_MS = 200;

/**
 * Repeats a run in one cluster. After a failed run, the log files of the cluster are kept. After an
 * exception, the next run gets a new cluster.
 */
export async function runSeries(
  title: string,
  options: { cluster: ClusterOptions; runs: number; run: Run },
): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  while (outcomes.length < options.runs) {
    await using cluster = await startAlone(options.cluster);
    while (outcomes.length < options.runs) {
      const index = outcomes.length;
      const { outcome, isBroken } = await attempt(cluster, index, options.run);
      outcomes.push(outcome);
      if (outcome.failures.length > 0) printFailure(title, index, cluster, outcome);
      if (isBroken) break;
    }
  }
  return outcomes;
}

async function startAlone(options: ClusterOptions): Promise<Cluster> {
  using _ = await starts.take();
  return await Cluster.start(options);
}

async function attempt(
  cluster: Cluster,
  index: number,
  run: Run,
): Promise<{ outcome: Outcome; isBroken: boolean }> {
  try {
    return { outcome: await run(cluster, index), isBroken: false };
  } catch (error) {
    const failures = [describeError(error)];
    return { outcome: { changes: 0, stops: 0, failures }, isBroken: true };
  }
}

function printFailure(title: string, index: number, cluster: Cluster, { failures }: Outcome): void {
  cluster.keepFiles();
  const { sessionTimeoutMs, servers } = cluster.options;
  console.log(
    `FAILED: ${title}, T ${sessionTimeoutMs} ms, ${servers} servers, run ${index + 1}; ` +
      `records and logs stay in ${cluster.directory}`,
  );
  for (const failure of failures) console.log(`  ${failure}`);
}

/** Waits until the masters are nearly idle. A failover would otherwise compete with starts that the last run has caused. */
export async function untilCalm({ masters }: Cluster): Promise<void> {
  const total = () => masters.reduce((sum, { process }) => sum + processorMs(process.pid), 0);
  const load = async () => {
    const before = total();
    await delay(CALM_MS, { signal: testTimeout() });
    return Math.abs(total() - before) / CALM_MS;
  };
  await until(load, (cores) => cores <= 0.2);
}
