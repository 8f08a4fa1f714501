/**
 * Says whether a Flink cluster does its work: the first line of status, doctor and notifications. An application exists
 * only for its job. A session cluster also serves by accepting jobs, so it is down only without a leader.
 * @module
 */
import type { ServiceStatus } from "../api/cluster_document.ts";
import { counted } from "../base/text/phrases.ts";
import { unknownService } from "../diagnosis/service.ts";
import { runsJob } from "./application.ts";
import { howItEnded } from "./application_rules.ts";
import { openFailures } from "./failed_jobs.ts";
import { isActive, isProcessing, keepsRestarting, lacksTasks } from "./rest_api.ts";
import type { FlinkSnapshot } from "./snapshot.ts";

export function judgeFlinkService(snapshot: FlinkSnapshot): ServiceStatus {
  const { election, application, leader, jobManagers, jobs } = snapshot;
  if (election.kind !== "seen") return unknownService("the election cannot be read from ZooKeeper");
  if (application?.end) {
    const { end, upgrade } = application;
    const since = end.time || null;
    if (upgrade && !runsJob(upgrade)) return down("the job is stopped for an upgrade", since);
    const ended = down(`the job ${howItEnded(end)}`, since);
    return end.outcome === "finished"
      ? { ...ended, sentence: "The service has ended: the job finished successfully" }
      : ended;
  }
  if (leader === undefined) return down("no JobManager leads");
  const master = jobManagers.find(({ role }) => role === "leader")?.name;
  if (master === undefined || jobs === undefined) {
    return unknownService(`the leader, ${leader.address}, does not list its jobs`);
  }
  if (application && !jobs.some(isProcessing)) {
    return down(`${master} leads, but the application has no running job`);
  }
  const defects = defectsOf(snapshot);
  const running = counted(jobs.filter(isProcessing).length, "running job");
  const state = defects.length === 0 ? "up" : "degraded";
  const sentence = [`The service is ${state} on ${master}, with ${running}`, ...defects].join("; ");
  return { state, master, addresses: [leader.address], since: null, sentence };
}

/** Only counts the jobs, because the findings name them. */
function defectsOf(snapshot: FlinkSnapshot): string[] {
  const active = snapshot.jobs!.filter(isActive);
  const phrase = ({ length }: readonly unknown[], ofOne: string, ofMany: string): string[] =>
    length === 0 ? [] : [`${counted(length, "job")} ${length === 1 ? ofOne : ofMany}`];
  const waiting = active.filter((job) => lacksTasks(job) && !keepsRestarting(job));
  return [
    ...phrase(openFailures(snapshot), "has failed", "have failed"),
    ...phrase(active.filter(keepsRestarting), "keeps restarting", "keep restarting"),
    ...phrase(waiting, "has tasks that do not run", "have tasks that do not run"),
  ];
}

function down(reason: string, since: string | null = null): ServiceStatus {
  const sentence = `The service ${since ? `has been down since ${since}` : "is down"}: ${reason}`;
  return { state: "down", master: null, addresses: [], since, sentence };
}
