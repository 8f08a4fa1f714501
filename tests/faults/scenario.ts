import type { RecorderClock } from "../support/recorder/recorder_clock.ts";
import type { ClusterOptions } from "./cluster.ts";
import type { Report, Setting } from "./report.ts";
import { type Run, runSeries } from "./series.ts";

/** Settings shared by all fault tests. */
export interface ScenarioContext {
  /** The command line of masterd. */
  program: readonly string[];
  clock: RecorderClock;
  report: Report;
  /** Number of runs of each test; by default each test has its own. */
  runs: number | undefined;
  /** The seed of the first random interleaving. */
  seed: number;
}

/** A series of runs with its own clusters, which can run in parallel with others. */
export interface Job {
  title: string;
  /** Whether it measures times, so that nothing else may run meanwhile. */
  isTimed: boolean;
  run(): Promise<void>;
}

/** Creates the jobs of one group of tests for one setting. */
export type Scenario = (context: ScenarioContext, setting: Setting) => Job[];

/** Options of a cluster for a setting; two masters by default. */
export function clusterOptions(
  { program, clock }: ScenarioContext,
  setting: Setting,
  further: Partial<ClusterOptions> = {},
): ClusterOptions {
  return { program, clock, ...setting, masters: 2, ...further };
}

/** Whether the load of other clusters can use up the lease, which would be a second fault. */
export function hasShortSession({ sessionTimeoutMs }: Setting): boolean {
  return sessionTimeoutMs < 10_000;
}

/** A job that injects several kinds of faults in turn into one cluster, and reports each kind. */
export function inTurn(
  { report, runs = 2 }: ScenarioContext,
  cluster: ClusterOptions,
  kinds: readonly { title: string; run: Run }[],
): Job {
  const title = kinds.map(({ title }) => title).join("; ");
  const run: Run = (cluster, index) => kinds[index % kinds.length]!.run(cluster, index);
  return {
    title,
    isTimed: false,
    async run() {
      const outcomes = await runSeries(title, { cluster, runs: runs * kinds.length, run });
      for (const [kind, { title }] of kinds.entries()) {
        report.add(title, cluster, outcomes.filter((_, index) => index % kinds.length === kind));
      }
    },
  };
}
