import type { Finding } from "../diagnosis/rules/finding.ts";
import { openFailures } from "./failed_jobs.ts";
import type { FlinkSnapshot } from "./snapshot.ts";

/** What `status --json`, `doctor --json` and the status port show. */
export function statusDocument(
  { clusterId, leader, jobManagers, taskManagers, jobs, failedJobs, application }: FlinkSnapshot,
  findings: readonly Finding[],
) {
  return {
    isWell: isWell(findings),
    clusterId,
    verdict: findings[0],
    findings,
    leader: leader ?? null,
    jobManagers,
    taskManagers,
    jobs: jobs ?? null,
    failedJobs: openFailures({ jobs, failedJobs }),
    application: application ?? null,
  };
}

export function isWell(findings: readonly Finding[]): boolean {
  return findings.every(({ severity }) => severity === "ok");
}
