import type { Cluster } from "../cluster.ts";
import type { Outcome } from "../outcome.ts";
import { runSeries } from "../series.ts";
import { type Failover, FAILOVERS } from "./failovers.ts";
import { StateRuns } from "./state_runs.ts";
import { Tally } from "./tally.ts";
import { clusterOptions, hasShortSession, type Scenario } from "../scenario.ts";

const MASTERS = 3;
/** Per setting: each kind of failover once. */
const RUNS = Object.keys(FAILOVERS).length;
/** Number of runs per cluster and state, so that several clusters can run in parallel. */
const SHARE = RUNS;

/** Acknowledged writes survive every failover, and late writes have no effect. */
export const stateScenario: Scenario = (context, setting) => {
  const { runs = RUNS, report, seed } = context;
  const outcomes = new Map<string, Outcome[]>();
  const tally = new Tally();
  const shares = Array.from({ length: Math.ceil(runs / SHARE) }, (_, share) => share * SHARE);
  let left = shares.length;
  const run = async (first: number) => {
    const stateRuns = new StateRuns();
    const results = await runSeries(`state, seeds from ${seed + first}`, {
      cluster: clusterOptions(context, setting, { masters: MASTERS }),
      runs: Math.min(SHARE, runs - first),
      run: (cluster, index) => failOverOnce(cluster, stateRuns, seed + first + index),
    });
    for (const [index, outcome] of results.entries()) {
      const { title } = drawFailover(seed + first + index);
      outcomes.set(title, [...outcomes.get(title) ?? [], outcome]);
    }
    tally.add(stateRuns.tally);
  };
  const tell = () => {
    for (const [title, list] of outcomes) report.add(`state: ${title}`, setting, list);
    const { sessionTimeoutMs, servers } = setting;
    report.note(`state, T ${sessionTimeoutMs / 1000} s, ${servers} servers: ${tally}`);
  };
  return shares.map((first) => ({
    title: "state",
    // The writers of each cluster use all the processor time that they get.
    isTimed: hasShortSession(setting),
    run: async () => {
      await run(first).finally(() => {
        if (--left === 0) tell();
      });
    },
  }));
};

function drawFailover(seed: number): Failover {
  const failovers = Object.values<Failover>(FAILOVERS);
  return failovers[seed % failovers.length]!;
}

async function failOverOnce(
  cluster: Cluster,
  stateRuns: StateRuns,
  seed: number,
): Promise<Outcome> {
  const failover = drawFailover(seed);
  const { sessionTimeoutMs, servers } = cluster.options;
  const story = `SEED=${seed}: ${failover.title}`;
  console.log(`T ${sessionTimeoutMs} ms, ${servers} servers, state, ${story}`);
  const outcome = await stateRuns.run(cluster, failover, seed);
  const { failures } = outcome;
  return { ...outcome, failures: failures.length > 0 ? [story, ...failures] : [] };
}
