/** masterd.notify for Flink: the supervisors of the JobManagers take the part of the masters. */
import { delay, poll } from "../base/async/delay.ts";
import type { LatestValue } from "../base/async/latest_value.ts";
import { runTogether } from "../base/async/run_together.ts";
import type { Logger } from "../base/log/logger.ts";
import { shortText } from "../base/text/printable.ts";
import type { HighAvailabilityServices } from "../coordination/services.ts";
import { isSameName } from "../diagnosis/text.ts";
import { flinkNotifyPath } from "../election/layout.ts";
import { type ClusterView, Notifier } from "../master/notify/notifier.ts";
import { diagnoseFlink, FLINK_RULES } from "./diagnosis.ts";
import { openFailures } from "./failed_jobs.ts";
import type { FlinkInstallation } from "./installation.ts";
import { judgeFlinkService } from "./service.ts";
import { FlinkCollector, type FlinkSnapshot, isReady } from "./snapshot.ts";
import type { SupervisorReport } from "./supervisor_report.ts";

export interface NotificationOptions {
  flink: FlinkInstallation;
  services: HighAvailabilityServices;
  report: LatestValue<SupervisorReport>;
  logger: Logger;
}

const INTERVAL_MS = 2000;
/** While JVMs start, there is no leader and no TaskManager, which is no incident. */
const START_MS = 60_000;
/** Enough for all attempts to deliver an event. */
const LAST_EVENT_MS = 90_000;

/** Sends notifications while `supervise` runs. If that returns, the application has ended, which is still announced. */
export async function notifyDuring(
  supervise: (signal: AbortSignal) => Promise<void>,
  { flink, services, report, logger }: NotificationOptions,
  signal: AbortSignal,
): Promise<void> {
  const { configuration } = flink;
  const { name } = report.value;
  let seen: ReturnType<typeof observeFlink> | undefined;
  let hasSeenEnd = false;
  const observe = (snapshot: FlinkSnapshot): void => {
    seen = observeFlink(snapshot, name);
    hasSeenEnd = snapshot.application?.end !== undefined;
  };
  const notifier: Notifier = new Notifier(
    { configuration: () => configuration, logger },
    {
      source: { clusterId: configuration.highAvailability.clusterId, reportedBy: name },
      sessions: services.zookeeper,
      recordPath: flinkNotifyPath,
      leader: () => seen!.leadership.kind === "none" ? null : seen!.leadership.leader,
      observe: () => seen!,
      async follow(onChange, signal) {
        const cluster = new FlinkCollector(flink, { services, signal });
        while (true) {
          await delay(INTERVAL_MS, { signal });
          observe(await cluster.collect());
          onChange();
          const notifyProblem = notifier.problem;
          if (notifyProblem !== report.value.notifyProblem) {
            report.set({ ...report.value, notifyProblem });
          }
        }
      },
    },
  );
  await runTogether([
    async (signal) => {
      await supervise(signal);
      const limit = { timeoutMs: LAST_EVENT_MS, intervalMs: 500, signal };
      // An upgrade stops this supervisor meanwhile. If it is interrupted before, that must still be announced.
      await poll(
        () => Promise.resolve(seen?.problems ?? []),
        (problems) => hasSeenEnd && notifier.hasDelivered(problems),
        limit,
      );
    },
    async (signal) => {
      const first = await new FlinkCollector(flink, { services, signal }).until(
        (now) =>
          Boolean(now.application?.end || report.value.restarts) ||
          diagnoseFlink(now).obstacles.length === 0,
        { timeoutMs: START_MS, intervalMs: INTERVAL_MS },
      );
      observe(first);
      await notifier.run(signal);
    },
  ], signal);
}

/** What the supervisor of the JobManager `own` would announce. */
function observeFlink(
  snapshot: FlinkSnapshot,
  own: string,
): ReturnType<ClusterView["observe"]> {
  const { jobManagers, taskManagers, leader, application } = snapshot;
  const { findings: all, obstacles } = diagnoseFlink(snapshot, { without: "never-notified" });
  // Tolerated warnings can last for days, and must not name the event of a new problem.
  const findings = [
    ...new Set([...all.filter(({ severity }) => severity === "critical"), ...obstacles, ...all]),
  ];
  // A second failure of one kind is a change, too.
  const failed = application?.end ? [application.jobId] : [
    ...jobManagers.filter((one) => !isReady(one)).map(({ name }) => name),
    ...taskManagers.filter(({ state }) => state === "unregistered").map(({ name }) => name),
    ...openFailures(snapshot).map(({ id }) => id),
  ];
  const published = jobManagers.find(({ isPublished }) => isPublished);
  return {
    leadership: leader && published
      ? {
        // A new leader is announced when it can say how its jobs are.
        kind: !snapshot.jobs ? "unconfirmed" : isSameName(published.name, own) ? "own" : "other",
        leader: { sessionId: leader.leaderSessionId, name: published.name, epoch: null },
      }
      : { kind: snapshot.election.kind === "seen" && !application?.end ? "none" : "unknown" },
    service: judgeFlinkService(snapshot),
    findings,
    rules: FLINK_RULES,
    problems: [
      ...findings.filter(({ severity }) => severity !== "ok").map(({ name }) => name),
      ...failed,
    ]
      .map((text) => shortText(text)),
  };
}
