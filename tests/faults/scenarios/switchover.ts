import type { Cluster } from "../cluster.ts";
import { judgeFailover, type Outcome } from "../outcome.ts";
import { runSeries, untilCalm } from "../series.ts";
import { clusterOptions, type Scenario } from "../scenario.ts";

const ROUNDS = 10;
/**
 * The limit in baselines, as for a crash. About one is for the former leader's next guard, which starts during the gap,
 * and here on the processors of the new leader.
 */
const GAP_RATIO = 4;

/** A switchover leaves only a short gap without a leader, and there are never two. */
export const switchoverScenario: Scenario = (context, setting) => [{
  title: "switchover",
  isTimed: true,
  run: async () => {
    const { report, runs = ROUNDS } = context;
    const cluster = clusterOptions(context, setting, { masters: 3 });
    const outcomes = await runSeries("switchover", {
      cluster,
      runs,
      run: (cluster, index) => untilCalm(cluster).then(() => switchoverOnce(cluster, index)),
    });
    report.add("switchover", setting, outcomes);
    report.expectQuick("gap of a switchover", outcomes, { of: "idleMs", ratio: GAP_RATIO });
  },
}];

/** Switches over to a named standby, and every other time to any standby. */
export async function switchoverOnce(cluster: Cluster, index: number): Promise<Outcome> {
  const { leader, leadership: { epoch } } = await cluster.startRun();
  const standby = cluster.masters.find((master) => master !== leader)!;
  const target = index % 2 === 0 ? ["--to", standby.address] : [];
  const beganMs = cluster.options.clock.now();
  const { code, text } = await standby.run("switchover", ...target);
  const next = await cluster.leadershipAfter(epoch);
  const settled = await cluster.settled();
  const outcome = judgeFailover(cluster, { beganMs, epoch, next });
  const failures = [...outcome.failures];
  if (code !== 0) failures.push(`masterd switchover ended with code ${code}: ${text}`);
  if (index % 2 === 0 && settled.leader !== standby) {
    failures.push(`${settled.leader.name} leads, not ${standby.name}: ${text}`);
  }
  return { ...outcome, failures };
}
