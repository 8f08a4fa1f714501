import { applyRules, type Diagnosis } from "../diagnosis/rules/diagnosis.ts";
import { hasTrait, type Rule, rule, some, type Trait } from "../diagnosis/rules/finding.ts";
import { ZOOKEEPER_RULES } from "../diagnosis/rules/zookeeper_rules.ts";
import {
  APPLICATION_WITHOUT_JOB,
  CHANGE_RULES,
  howToStart,
  ruleAfterEnd,
} from "./application_rules.ts";
import { DAEMON_RULES } from "./daemon_rules.ts";
import { JOB_RULES } from "./job_rules.ts";
import { isActive } from "./rest_api.ts";
import { SHARE_PRINCIPAL } from "./review.ts";
import type { FlinkSnapshot } from "./snapshot.ts";
import type { SupervisorReport } from "./supervisor_report.ts";
import { counted, duration, listed } from "../base/text/phrases.ts";
import { HOST_NAME, PORT_CLOSED } from "../diagnosis/rules/network_rules.ts";
import { ZOOKEEPER_WOULD_NOT_START } from "../diagnosis/rules/restart_rules.ts";

type Daemon = { name: string; failure?: string; supervisor?: SupervisorReport };

const START = "Run `masterd start-cluster`, or Flink's scripts if they started the cluster";
const SEPARATE_CLUSTERS =
  "If these are two clusters, run `masterd stop-cluster` in the newer one, give it its own " +
  "high-availability.cluster-id, and start it again. Otherwise make conf/masters the same on all hosts, " +
  "and run `masterd stop-cluster` and `masterd start-cluster`";
const READ_LOGS = "If this lasts, read `masterd logs`";

export const FLINK_RULES: readonly Rule<FlinkSnapshot>[] = [
  ...ZOOKEEPER_RULES,
  rule({
    name: "merged-clusters",
    severity: "critical",
    when: ({ unlisted = [] }) =>
      unlisted.find(({ leads }) => leads) ?? unlisted.find(({ isStranger }) => isStranger),
    // Even then, a restart of the leader would hand the jobs to the other cluster.
    onlyWarns: ({ leads }) => !leads,
    sentence: ({ name, leads, isStranger }, { clusterId }) =>
      isStranger
        ? `${
          leads ? "The leader" : "A standby"
        }, ${name}, belongs to another cluster: two clusters use the id ${clusterId}`
        : `The leader, ${name}, is not in conf/masters: two clusters use the id ${clusterId}, or ` +
          "conf/masters is out of date",
    advice: () => SEPARATE_CLUSTERS,
    explains: ["unlisted-masters", "taskmanagers-missing"],
  }),
  ...DAEMON_RULES,
  rule({
    name: "flink-stopped",
    traits: ["handover"],
    severity: "critical",
    when: ({ election, candidates, jobManagers }) =>
      election.kind === "seen" && candidates === 0 &&
        jobManagers.every(({ failure, supervisor }) => failure && !supervisor) || undefined,
    sentence: () => "No JobManager is running",
    advice: (_, snapshot) => howToStart(snapshot),
    explains: ["no-leader", "jobmanagers-unreachable"],
  }),
  rule({
    name: "no-leader",
    traits: ["handover"],
    severity: "critical",
    when: ({ jobManagers }) =>
      !jobManagers.some(({ isPublished, role }) => isPublished && role !== "starting") || undefined,
    sentence: (_, { clusterId }) => `No JobManager leads the cluster ${clusterId}`,
    advice: () => `${READ_LOGS}, and repeat the -D and -z options with which Flink was started`,
  }),
  rule({
    name: "jobmanagers-unreachable",
    traits: ["handover"],
    severity: "critical",
    when: ({ jobManagers }) =>
      some(unexplained(jobManagers).filter(({ role }) => role === "unreachable")),
    onlyWarns: (silent) => !silent.some(({ isPublished }) => isPublished),
    sentence: (silent) => `No answer from the REST API of JobManager ${described(silent)}`,
    advice: (silent) =>
      (silent.every(({ supervisor }) => supervisor)
        ? `masterd restarts a JobManager that has exited or hangs. ${READ_LOGS}`
        : START) +
      (silent.every(({ supervisor }) => supervisor?.pid === null || supervisor?.lastCause)
        ? ""
        : ". If it runs, check rest.bind-address and the firewall"),
  }),
  rule({
    name: "jobmanager-stuck",
    severity: "critical",
    when: ({ jobManagers, leader, restFailure }) => {
      const { name, supervisor } = jobManagers.find(({ role }) => role === "leader") ?? {};
      const { stuck } = supervisor ?? {};
      // The report can be behind an answer, or a change of the leader.
      return restFailure && stuck && stuck.leaderSessionId === leader?.leaderSessionId
        ? { name, ...stuck }
        : undefined;
    },
    sentence: ({ name, timeoutMs }) =>
      `The REST port of the leader, ${name}, is open, but it has not answered for its jobs for at least ${
        duration(timeoutMs)
      }`,
    advice: (_, snapshot) =>
      "masterd does not kill it, because some jobs may still run. Unless its log shows that it is restoring " +
      `a large job, ${howToReplaceLeader(snapshot)}`,
    explains: ["rest-unreadable"],
  }),
  rule({
    name: "rest-unreadable",
    traits: ["handover"],
    severity: "critical",
    when: ({ restFailure }) => restFailure,
    sentence: (failure) =>
      `Cannot read jobs and TaskManagers from the leader's REST API: ${failure}`,
    advice: (_, snapshot) =>
      snapshot.tlsRemedy?.replace(/^./, (first) => first.toUpperCase()) ??
        `A new leader first recovers its jobs. ${READ_LOGS}. If the leader hangs, ${
          howToReplaceLeader(snapshot)
        }`,
  }),
  rule({
    name: "rest-address-foreign",
    traits: ["handover"],
    severity: "critical",
    // Restarts do not depend on that address, and they are the remedy.
    isTolerated: true,
    when: ({ foreignAddress }) => foreignAddress,
    onlyWarns: ({ owner, failure }) => !owner || !failure,
    sentence: ({ owner, failure }, { jobManagers, leader }) =>
      `The leader, ${jobManagers.find(({ role }) => role === "leader")?.name}, ` +
      `publishes ${leader?.address}, which is ${
        owner ? `an address of ${owner}` : "not its address in conf/masters"
      }. ` +
      (failure
        ? `Clients cannot reach it there (${failure})`
        : "Clients lose the cluster if that host fails"),
    advice: ({ owner }) =>
      (owner ? "" : "If that is a load balancer, check it. Otherwise: ") +
      "Write each host's own name in its rest.address, or remove that key. " +
      "Then run `masterd rolling-restart`, with --force if a host is down",
  }),
  rule({
    name: "jobmanagers-outside-election",
    severity: "warning",
    when: ({ jobManagers, candidates }) => {
      const standbys = jobManagers.filter(({ role }) => role === "standby");
      return some(unexplained(jobManagers).filter(({ role }) => role === "starting")) ??
        (candidates === 1 && jobManagers.some(({ isPublished }) => isPublished)
          ? some(standbys)
          : undefined);
    },
    sentence: (outside) =>
      `The port of JobManager ${described(outside)} answers, but it is not in the election`,
    advice: () => `${READ_LOGS}, and check whether another program has the port`,
  }),
  rule({
    name: "taskmanagers-unregistered",
    severity: "warning",
    when: ({ taskManagers }) =>
      some(unexplained(taskManagers).filter(({ state }) => state === "unregistered")),
    sentence: (missing) => `The leader has no registration of TaskManager ${described(missing)}`,
    advice: () => `masterd restarts a TaskManager that has exited or does not return. ${READ_LOGS}`,
    explains: ["taskmanagers-dead"],
  }),
  rule({
    name: "taskmanagers-dead",
    severity: "warning",
    when: ({ taskManagers }) => some(taskManagers.filter(({ state }) => state === "dead")),
    sentence: (dead) => `Flink has not yet noticed the exit of TaskManager ${described(dead)}`,
    advice: () => "Wait: Flink restarts its tasks after two failed heartbeats (heartbeat.interval)",
  }),
  rule({
    name: "taskmanagers-missing",
    severity: "warning",
    when: ({ jobs, taskManagers, workerHosts }) => {
      const { length } = taskManagers.filter(({ state }) => state !== "dead");
      return jobs && length < workerHosts.length ? length : undefined;
    },
    sentence: (count, { workerHosts }) =>
      `conf/workers lists ${
        counted(workerHosts.length, "TaskManager")
      }, but the cluster has ${count}`,
    advice: () => START,
  }),
  rule({
    name: "unlisted-masters",
    severity: "warning",
    isTolerated: true,
    when: ({ unlisted = [] }) => some(unlisted.filter(({ leads }) => !leads)),
    sentence: (found, { clusterId }) =>
      `The election also has JobManager ${listed(found.map(({ name }) => name))}: ` +
      `another cluster uses the id ${clusterId}, or conf/masters is out of date`,
    advice: () => SEPARATE_CLUSTERS,
  }),
  ...JOB_RULES,
  APPLICATION_WITHOUT_JOB,
  ...CHANGE_RULES,
  ZOOKEEPER_WOULD_NOT_START,
  HOST_NAME,
  PORT_CLOSED,
  rule({
    name: "slow-failover",
    severity: "warning",
    isTolerated: true,
    when: ({ jobManagers }) =>
      some(
        jobManagers.filter(({ supervisor, hasFastFailover }) =>
          supervisor && hasFastFailover === false
        ),
      ),
    sentence: (slow) =>
      `masterd does not know the ZooKeeper session of JobManager ${
        described(slow)
      }, so a failover waits for its timeout`,
    advice: () =>
      `With Kerberos, ${SHARE_PRINCIPAL}. If Flink encrypts its connection, let the relay do that: see docs/reference/zookeeper.md#programs-behind-the-relay`,
  }),
  rule({
    name: "well",
    severity: "ok",
    when: ({ jobManagers }) => jobManagers.find(({ role }) => role === "leader"),
    sentence: ({ name }, { candidates, taskManagers, jobs = [] }) =>
      `Flink is healthy: ${name} leads, with ${counted(candidates - 1, "standby")}, ` +
      `${counted(taskManagers.length, "TaskManager")} and ${
        counted(jobs.filter(isActive).length, "running job")
      }`,
  }),
];

/** Applies the rules about ZooKeeper and Flink. */
export function diagnoseFlink(
  snapshot: FlinkSnapshot,
  { without }: { without?: Trait } = {},
): Diagnosis {
  const rules = FLINK_RULES.filter(({ traits }) => !without || !traits?.includes(without));
  const only = ruleAfterEnd(snapshot);
  return applyRules(snapshot, only ? [only] : rules);
}

/** Whether only an operator can remove the obstacles. */
export function needsOperator({ tlsRemedy }: FlinkSnapshot, { obstacles }: Diagnosis): boolean {
  return obstacles.some(({ name }) => name === "merged-clusters") ||
    obstacles.every(({ name }) =>
      hasTrait(FLINK_RULES, name, "needs-operator") ||
      name === "rest-unreadable" && tlsRemedy
    );
}

/** Without `--force`, both commands refuse to act on a leader whose jobs are unknown. */
function howToReplaceLeader({ jobManagers }: FlinkSnapshot): string {
  const standbys = jobManagers.filter(({ role }) => role === "standby");
  const isSupervised = jobManagers.some(({ role, supervisor }) => role === "leader" && supervisor);
  const step = !isSupervised
    ? "restart it in the way it was started"
    : standbys.length > 0
    ? "replace it with `masterd switchover --force`"
    : "restart it with `masterd rolling-restart --force`";
  return `${step}. All jobs then restart from their last checkpoints`;
}

/** A crash loop has its own finding. */
function unexplained<T extends Daemon>(daemons: readonly T[]): T[] {
  return daemons.filter(({ supervisor }) => !supervisor?.crashLoop);
}

function described(daemons: readonly Daemon[]): string {
  return listed(daemons.map(({ name, failure, supervisor }) => {
    const { lastExit, lastCause } = supervisor ?? {};
    const facts = [failure, lastExit && `last exit: ${lastExit}`, lastCause].filter(Boolean);
    return facts.length === 0 ? name : `${name} (${facts.join("; ")})`;
  }));
}
