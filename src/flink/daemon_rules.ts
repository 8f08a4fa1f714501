import { listed } from "../base/text/phrases.ts";
import { quoted } from "../base/text/shell_word.ts";
import { type Rule, rule, some } from "../diagnosis/rules/finding.ts";
import type { FlinkSnapshot } from "./snapshot.ts";
import { type Blocker, type SupervisorReport, unsharedStorage } from "./supervisor_report.ts";

const FIX_CAUSE =
  "Fix the cause; `masterd logs` has the details. Each restart reads Flink's configuration again, " +
  "but other directories and ports need `masterd stop-cluster` and `masterd start-cluster`";

/** Findings from the reports of the supervisors. They name causes, so they come first. */
export const DAEMON_RULES: readonly Rule<FlinkSnapshot>[] = [
  rule({
    name: "storage-unusable",
    traits: ["needs-operator"],
    severity: "warning",
    when: ({ jobManagers }) =>
      some(
        reportsOf(jobManagers).flatMap(({ name, storage = [] }) =>
          storage.filter(({ problem }) => problem).map((check) => ({ name, ...check }))
        ),
      ),
    sentence: (checks) =>
      `No access to ${
        listed(
          checks.map(({ name, key, path, problem }) =>
            `${key} ${path} for JobManager ${name} (${problem})`
          ),
        )
      }`,
    advice: () => "Check the mount and the permissions of that directory on the host",
  }),
  rule({
    name: "storage-not-shared",
    traits: ["needs-operator"],
    severity: "warning",
    when: ({ jobManagers }) => {
      const reports = reportsOf(jobManagers);
      return reports.flatMap((one) =>
        reports.flatMap((other) => {
          const check = unsharedStorage(one, other);
          return check ? [{ ...check, names: [one.name, other.name] }] : [];
        })
      )[0];
    },
    sentence: ({ names, key, path }) =>
      `JobManagers ${
        listed(names)
      } do not share ${key} ${path}, so one cannot recover the jobs of the other`,
    advice: () =>
      "Mount one network file system there on all hosts, or use a URL such as hdfs:// or s3://. " +
      "Move the files of the leader there while the cluster is stopped",
  }),
  rule({
    name: "recovery-failed",
    traits: ["needs-operator"],
    severity: "critical",
    when: ({ jobManagers, jobs }) =>
      some(
        reportsOf(jobManagers.filter(({ role }) => role !== "leader" || jobs === undefined))
          .filter(({ recoveryFailure }) => recoveryFailure),
      ),
    onlyWarns: (_, { jobs }) => jobs !== undefined,
    sentence: (failed, snapshot) =>
      `${describeBlocker(snapshot)}The last attempt to take over the jobs ended JobManager ${
        listed(failed.map(({ name, recoveryFailure }) => `${name} (${recoveryFailure})`))
      }`,
    advice: ([first], snapshot) =>
      wayPastBlocker(snapshot) ??
        "Check that its host has the files in high-availability.storageDir, and the same version of Flink. " +
          `When it is a standby again, test it: \`masterd switchover ${first!.name} --force\``,
  }),
  rule({
    name: "jobmanagers-crashing",
    severity: "critical",
    when: ({ jobManagers }) => some(reportsOf(jobManagers).filter(({ crashLoop }) => crashLoop)),
    onlyWarns: (_, { jobs }) => jobs !== undefined,
    sentence: (crashing) => `Repeated crashes of JobManager ${byCause(crashing)}`,
    advice: () => FIX_CAUSE,
  }),
  rule({
    name: "taskmanagers-crashing",
    severity: "warning",
    when: ({ taskManagers }) => some(reportsOf(taskManagers).filter(({ crashLoop }) => crashLoop)),
    sentence: (crashing) => `Repeated crashes of TaskManager ${byCause(crashing)}`,
    advice: () => FIX_CAUSE,
  }),
  rule({
    name: "status-port-closed",
    severity: "warning",
    isTolerated: true,
    when: ({ jobManagers }) =>
      some(reportsOf(jobManagers).filter(({ statusProblem }) => statusProblem)),
    sentence: (closed) =>
      `No status port for JobManager ${
        listed(closed.map(({ name, statusProblem }) => `${name} (${statusProblem})`))
      }`,
    advice: () => "Fix the cause. A change of the configuration needs `masterd rolling-restart`",
  }),
  rule({
    name: "notify-failing",
    traits: ["never-notified"],
    severity: "warning",
    isTolerated: true,
    when: ({ jobManagers }) =>
      some(reportsOf(jobManagers).filter(({ notifyProblem }) => notifyProblem)),
    sentence: (failed) =>
      `Notifications may be lost: masterd.notify failed on ${
        listed(failed.map(({ name, notifyProblem }) => `${name} (${notifyProblem})`))
      }`,
    advice: () =>
      "Fix the command, and try it on that host with `masterd notify --test`. " +
      "This warning ends when that supervisor delivers an event or is restarted, or after a day",
  }),
];

/**
 * Flink runs no job if it cannot recover one (FLINK-5193). That job is to blame only if all running JobManagers have
 * failed because of it: a single one may just lack a mount.
 */
export function commonBlocker({ jobManagers, jobs = [] }: FlinkSnapshot): Blocker | undefined {
  const blockers = reportsOf(jobManagers).map(({ blocker }) => blocker);
  const [first] = blockers;
  // A supervisor forgets the failure only some seconds after its JobManager has recovered the jobs.
  if (jobs.some((job) => job.id === first?.jobId && job.state !== "INITIALIZING")) return undefined;
  return blockers.every((blocker) => blocker?.jobId === first?.jobId) ? first : undefined;
}

function describeBlocker(snapshot: FlinkSnapshot): string {
  const { jobId, resultFile } = commonBlocker(snapshot) ?? {};
  if (jobId === undefined || snapshot.jobs !== undefined) return "";
  const fact = resultFile
    ? `the result of job ${jobId} in ${resultFile} is damaged`
    : `Flink cannot recover job ${jobId}`;
  return `No job runs, because ${fact}. `;
}

function wayPastBlocker(snapshot: FlinkSnapshot): string | undefined {
  const { jobId, resultFile } = commonBlocker(snapshot) ?? {};
  if (jobId === undefined || snapshot.jobs !== undefined) return undefined;
  const repair = resultFile
    ? "That job has ended. So "
    : "Check the mounts and the version of Flink on all hosts, or restore the file. Otherwise, ";
  if (snapshot.application) {
    return `${repair}to continue the application from its last checkpoint, run \`masterd stop-cluster\` and \`masterd job upgrade\``;
  }
  return `${repair}to let the other jobs run, give it up with \`masterd job dismiss ${jobId}\`` +
    (resultFile
      ? `, and then delete the file: rm ${quoted(resultFile)}`
      : `. Then submit it again from its last checkpoint, the highest ${jobId}/chk-N in execution.checkpointing.dir`);
}

function reportsOf(daemons: readonly { supervisor?: SupervisorReport }[]): SupervisorReport[] {
  return daemons.flatMap(({ supervisor }) => supervisor ?? []);
}

/** A wrong configuration gives all daemons the same cause, which is named once. */
function byCause(reports: readonly SupervisorReport[]): string {
  const groups = Map.groupBy(reports, ({ lastCause, lastExit }) => lastCause ?? lastExit);
  return [...groups].map(([cause, same]) => `${listed(same.map(({ name }) => name))}: ${cause}`)
    .join("; ");
}
