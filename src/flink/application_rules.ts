import { parentPath } from "zookeeper";
import { shortText } from "../base/text/printable.ts";
import { type Rule, rule, some } from "../diagnosis/rules/finding.ts";
import type { ApplicationEnd } from "./application.ts";
import { jarDifferences, RESTORE_JARS } from "./job/jars.ts";
import type { StoredJob } from "./job/stored_jobs.ts";
import { isActive } from "./rest_api.ts";
import type { FlinkSnapshot } from "./snapshot.ts";

const OUTCOMES: Readonly<Record<ApplicationEnd["outcome"], string>> = {
  finished: "finished",
  cancelled: "was cancelled",
  failed: "failed for good",
  ended: "came to an end",
};

const CONTINUE_UPGRADE = "Unless `masterd job upgrade` is still running, repeat it";

/** After the end of the job, no other rule applies: the daemons are meant to be stopped. */
export const APPLICATION_ENDED: Rule<FlinkSnapshot> = rule({
  name: "application-ended",
  severity: "critical",
  when: ({ application }) => application?.end,
  onlyWarns: ({ outcome }) => outcome !== "failed",
  sentence: ({ outcome, time, exception, restorePoint }, { application }) =>
    `The cluster has ended, because its job ${OUTCOMES[outcome]} at ${time}` +
    (exception ? ` (${exception})` : "") +
    (application!.upgrade
      ? "; `masterd job upgrade` is unfinished"
      : restorePoint
      ? `; \`masterd job resume\` continues it from ${restorePoint.path}`
      : ""),
  advice: ({ outcome }, { application }) =>
    application!.upgrade
      ? CONTINUE_UPGRADE
      : (outcome === "failed" || outcome === "ended" ? "`masterd logs` shows how it ended. " : "") +
        "To keep its state: `masterd job resume`, or `masterd job upgrade` with another jar. " +
        "To start without it: `masterd start-cluster --application -- ARGUMENTS`",
});

/** Findings about a restart that would run something else than what was started. */
export const CHANGE_RULES: readonly Rule<FlinkSnapshot>[] = [
  rule({
    name: "jobs-of-other-version",
    severity: "critical",
    when: ({ jobsOfOtherVersion = [] }) => some(jobsOfOtherVersion),
    sentence: invisibleJobs,
    advice: throughSavepoints,
  }),
  rule({
    name: "jars-differ",
    severity: "warning",
    // Operations read the jars themselves, because a report can be some seconds old.
    isTolerated: true,
    when: ({ application, jobManagers, taskManagers }) =>
      application?.jars && jarDifferences(
        application.jars,
        [...jobManagers, ...taskManagers].flatMap(({ supervisor }) =>
          supervisor?.jars ? [{ ...supervisor, jars: supervisor.jars }] : []
        ),
      ),
    sentence: (others) => `The application was started with other jars than are on ${others}`,
    advice: () =>
      `The job can fail at the next failover. ${RESTORE_JARS}. ` +
      "After putting jars back, run `masterd rolling-restart`: a daemon keeps those that it has opened",
  }),
  rule({
    name: "job-upgrade-unfinished",
    severity: "warning",
    isTolerated: true,
    when: ({ application }) => application?.upgrade,
    sentence: (step) => `An upgrade of the job is unfinished, in the step "${step}"`,
    advice: () => CONTINUE_UPGRADE,
  }),
];

export function invisibleJobs(jobs: readonly StoredJob[]): string {
  return `The installed Flink cannot recover the jobs that another major version has stored: ${
    jobs.map(({ id }) => shortText(id)).join(", ")
  }`;
}

export function throughSavepoints(jobs: readonly StoredJob[]): string {
  return "Run the cluster with the previous Flink, and end each job with `bin/flink stop --savepointPath DIRECTORY ID`. " +
    "With the new Flink, continue it with `bin/flink run --fromSavepoint PATH`, or an application with `masterd job resume --from PATH`. " +
    `To discard the jobs, delete ${parentPath(jobs[0]!.path)} in ZooKeeper`;
}

export const APPLICATION_WITHOUT_JOB: Rule<FlinkSnapshot> = rule({
  name: "application-without-job",
  severity: "warning",
  when: ({ application, jobs }) => application && jobs && !jobs.some(isActive) || undefined,
  sentence: () => "The application has no running job",
  advice: (_, { application }) =>
    application!.upgrade
      ? CONTINUE_UPGRADE
      : "Its main method may still be running. If this lasts, read `masterd logs`",
});
