import { duration, listed } from "../base/text/phrases.ts";
import { type Rule, rule, some } from "../diagnosis/rules/finding.ts";
import { openFailures } from "./failed_jobs.ts";
import { isActive, isProcessing, keepsRestarting, lacksTasks, MANY_FAILURES } from "./rest_api.ts";
import type { FlinkSnapshot } from "./snapshot.ts";

/** Jobs recover within this time after an interruption. */
const RECOVERY_MS = 60_000;
const REPORTED_MS = 600_000;

/** Findings about the jobs of the leader. */
export const JOB_RULES: readonly Rule<FlinkSnapshot>[] = [
  rule({
    name: "jobs-failed",
    severity: "warning",
    // No operation can harm such a job any more.
    isTolerated: true,
    when: (snapshot) => some(openFailures(snapshot)),
    sentence: (jobs) => `Flink has given up job ${described(jobs, ({ exception }) => exception)}`,
    advice: ([first]) =>
      `Fix the cause, and submit it again from ${
        first!.checkpoint ?? "a savepoint or retained checkpoint"
      }. ` +
      `If it is no longer needed: \`masterd job dismiss ${first!.id}\``,
  }),
  rule({
    name: "checkpoints-failing",
    severity: "warning",
    when: ({ jobs = [] }) =>
      some(jobs.filter(({ failedCheckpoints = 0 }) => failedCheckpoints >= MANY_FAILURES)),
    sentence: (jobs) =>
      `The checkpoints keep failing in job ${
        described(jobs, ({ checkpointFailure }) => checkpointFailure)
      }`,
    advice: () =>
      "A failover would lose all progress since the last one. Check that all hosts can write " +
      "execution.checkpointing.dir and high-availability.storageDir, and read `masterd logs`",
    explains: ["checkpoints-stale"],
  }),
  rule({
    name: "checkpoints-stale",
    severity: "warning",
    // Planned restarts have a check of their own.
    isTolerated: true,
    when: ({ jobs = [] }) => some(jobs.filter(({ staleMs }) => staleMs)),
    sentence: (jobs) =>
      `Checkpoints are overdue in job ${
        described(jobs, ({ staleMs }) => `none for ${duration(staleMs!)}`)
      }`,
    advice: (_, { leader }) =>
      `A failover would lose all progress since the last one. Look for back pressure, blocked tasks and slow storage at ${leader?.address}`,
  }),
  rule({
    name: "jobs-restarting",
    severity: "warning",
    // A rolling restart can cause it.
    isTolerated: true,
    when: ({ jobs = [] }) => some(jobs.filter(keepsRestarting)),
    sentence: (jobs) => `Repeated restarts of job ${described(jobs, ({ exception }) => exception)}`,
    advice: (_, { leader }) => `Read its exceptions at ${leader?.address}`,
  }),
  rule({
    name: "jobs-not-running",
    traits: ["handover"],
    severity: "critical",
    when: ({ jobs = [] }) => some(jobs.filter(lacksTasks)),
    onlyWarns: (_, { application, jobs }) => application === undefined || jobs!.some(isProcessing),
    sentence: (jobs) =>
      `No progress in job ${
        described(
          jobs,
          ({ state, tasks }) => `${state}, ${tasks.running} of ${tasks.total} tasks running`,
        )
      }`,
    advice: (_, { leader }) =>
      `If this lasts, check the exceptions and free slots at ${leader?.address}`,
  }),
  rule({
    name: "jobs-interrupted",
    severity: "warning",
    isTolerated: true,
    when: ({ jobManagers = [], jobs = [] }) =>
      some(jobManagers.flatMap(({ name, supervisor }) => {
        if (supervisor?.interruption === undefined) return [];
        const { what, fromMs, toMs } = supervisor.interruption;
        const restarted = jobs.filter(isActive).filter(({ changedMs, startMs, durationMs }) =>
          changedMs >= fromMs && changedMs < toMs + RECOVERY_MS &&
          startMs + durationMs < toMs + REPORTED_MS
        ).map(({ name }) => name);
        return some(restarted) ? [`${listed(restarted)} after JobManager ${name} was ${what}`] : [];
      })),
    sentence: (restarts) =>
      `masterd has probably caused a restart of job ${restarts.join(", and of ")}`,
    advice: () =>
      "If that host or ZooKeeper was only slow, raise masterd.flink.lease or masterd.flink.unresponsive-timeout. " +
      "This warning ends after ten minutes",
  }),
  rule({
    name: "jobs-unreadable",
    severity: "warning",
    isTolerated: true,
    when: ({ healthFailure }) => healthFailure,
    sentence: (failure) => `Cannot read the checkpoints and exceptions of all jobs: ${failure}`,
    advice: () => "If this lasts, check the load and the log of the leader",
  }),
];

function described<Job extends { name: string }>(
  jobs: readonly Job[],
  factOf: (job: Job) => string | undefined,
): string {
  return listed(jobs.map((job) => factOf(job) ? `${job.name} (${factOf(job)})` : job.name));
}
