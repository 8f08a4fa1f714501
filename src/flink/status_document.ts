import type { Finding } from "../diagnosis/rules/finding.ts";
import { openFailures } from "./failed_jobs.ts";
import { judgeFlinkService } from "./service.ts";
import type { FlinkSnapshot } from "./snapshot.ts";
import { serverNotes } from "../diagnosis/ensemble/versions.ts";

/** What `status --json`, `doctor --json` and the status port show. */
export function statusDocument(
  snapshot: FlinkSnapshot,
  findings: readonly Finding[],
) {
  const { clusterId, leader, jobManagers, taskManagers, jobs, failedJobs, application } = snapshot;
  return {
    isWell: isWell(findings),
    clusterId,
    service: judgeFlinkService(snapshot),
    verdict: findings[0],
    findings,
    leader: leader ?? null,
    jobManagers,
    taskManagers,
    jobs: jobs ?? null,
    failedJobs: openFailures({ jobs, failedJobs }),
    application: application ?? null,
    notes: serverNotes(snapshot),
  };
}

export function isWell(findings: readonly Finding[]): boolean {
  return findings.every(({ severity }) => severity === "ok");
}
