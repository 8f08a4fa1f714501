/**
 * A master that reaches nobody sees one fault unfold in steps: it loses ZooKeeper, stops its command, and gives up its
 * leadership. One critical verdict is enough for these, because the event no-leader reports the result.
 */
import { failsafeLeader } from "../../diagnosis/rules/failsafe_rules.ts";
import type { Finding } from "../../diagnosis/rules/finding.ts";
import { loneHost } from "../../diagnosis/rules/unreachable_masters.ts";
import type { ClusterSnapshot } from "../../diagnosis/snapshot.ts";

const WITHOUT_ZOOKEEPER = ["no-quorum", "zookeeper-unreachable"];
/** The critical findings that a lost network causes. Any other one is a new danger. */
const OF_ISOLATION = [
  ...WITHOUT_ZOOKEEPER,
  "command-failing",
  "failsafe-unconfirmed",
  "host-check-failing",
  "leader-silent",
  "masters-unreachable",
  "state-degraded",
];

/** A leader that continues without ZooKeeper does not count: only it can report what happens to its service. */
export function isIsolated(snapshot: ClusterSnapshot): boolean {
  return loneHost(snapshot) !== undefined && !failsafeLeader(snapshot, "active") &&
    !failsafeLeader(snapshot, "forced");
}

/** Whether the findings of an isolated master add no danger to the problems of its last critical event. */
export function repeatsAlarm(findings: readonly Finding[], announced: readonly string[]): boolean {
  return WITHOUT_ZOOKEEPER.some((name) => announced.includes(name)) &&
    findings.every(({ name, severity }) =>
      severity !== "critical" || OF_ISOLATION.includes(name) || announced.includes(name)
    );
}
