import type { Cluster } from "../cluster.ts";
import { crash, crashWithGuards, type Fault } from "../faults.ts";
import type { Master } from "../master.ts";
import { judgeFailover, type Outcome } from "../outcome.ts";
import { runSeries, untilCalm } from "../series.ts";
import { clusterOptions, type Scenario } from "../scenario.ts";

const RUNS = 7;
/** Limits in baselines. `masterd release` has to start first. */
const RATIO = { byGuard: 4, byRelease: 8 };

interface CrashVariant {
  title: string;
  fault: (master: Master) => Fault;
  /** What a service manager does after the death of the daemon. */
  after?: (master: Master) => Promise<void>;
  recorder?: readonly string[];
}

const CRASH_VARIANTS: readonly CrashVariant[] = [
  { title: "kill -9 of the daemon", fault: crash },
  { title: "kill -9 of daemon and guard, release", fault: crashWithGuards, after: release },
  { title: "kill -9 of the daemon, stray child", fault: crash, recorder: ["stray"] },
];

/** A dead leader is replaced immediately, and its command is dead before the next one starts. */
export const crashScenario: Scenario = (context, setting) =>
  CRASH_VARIANTS.map((variant) => ({
    title: variant.title,
    isTimed: true,
    run: async () => {
      const { title, recorder } = variant;
      const { report, runs = RUNS } = context;
      const outcomes = await runSeries(title, {
        cluster: clusterOptions(context, setting, { recorder }),
        runs,
        run: (cluster) => untilCalm(cluster).then(() => crashOnce(cluster, variant)),
      });
      report.add(title, setting, outcomes);
      report.expectQuick(title, outcomes, {
        of: "takeoverMs",
        ratio: variant.after ? RATIO.byRelease : RATIO.byGuard,
      });
    },
  }));

/** Kills the leader, waits for the next one and restarts the old one. */
export async function crashOnce(
  cluster: Cluster,
  { fault, after }: Pick<CrashVariant, "fault" | "after">,
): Promise<Outcome> {
  const { leader, leadership: { epoch } } = await cluster.startRun();
  const { begin, end } = fault(leader);
  const beganMs = cluster.options.clock.now();
  await begin();
  await after?.(leader);
  const next = await cluster.leadershipAfter(epoch);
  await end();
  await cluster.settled();
  return judgeFailover(cluster, { beganMs, epoch, next });
}

/** Runs `masterd release`, like the systemd unit after its daemon has exited. */
export async function release(master: Master): Promise<void> {
  const { code, text } = await master.run("release", "--session-file", master.sessionFile);
  if (code !== 0) throw new Error(`masterd release ended with code ${code}:\n${text}`);
}
