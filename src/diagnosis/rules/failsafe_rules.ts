import type { FailsafeStatus } from "../../election/leadership.ts";
import { type ClusterSnapshot, reportedLeaders } from "../snapshot.ts";
import { type Rule, rule } from "./finding.ts";
import { isDownForMaintenance } from "./maintenance_rules.ts";

/** The leader whose failsafe mode is in this state. */
export function failsafeLeader(
  snapshot: ClusterSnapshot,
  kind: FailsafeStatus["kind"],
): FailsafeStatus & { name: string } | undefined {
  const leader = reportedLeaders(snapshot).find(({ status }) => status.failsafe?.kind === kind);
  return leader && { ...leader.status.failsafe!, name: leader.name };
}

export const FAILSAFE_ACTIVE: Rule = rule({
  name: "failsafe-active",
  severity: "warning",
  when: (snapshot) => failsafeLeader(snapshot, "active"),
  sentence: ({ name }) =>
    `${name} leads in failsafe mode, because ZooKeeper does not acknowledge its heartbeats: ` +
    "the service continues, but the state cannot be written",
  advice: () => "Fix ZooKeeper. Until then, stop no master: the leader needs all of them",
  explains: ["masters-disconnected", "paused-without-leader", "remarks"],
});

export const FAILSAFE_OFF: Rule = rule({
  name: "failsafe-off",
  severity: "warning",
  isTolerated: true,
  isTransient: true,
  when: (snapshot) => isDownForMaintenance(snapshot) ? undefined : failsafeLeader(snapshot, "off"),
  sentence: ({ name, problem }) =>
    `Failsafe mode is off, so ${name} stops leading if ZooKeeper fails: ${problem}`,
  advice: ({ members }) =>
    members.length > 0
      ? "Masters must reach each other's web port, and share a token with the role operate. " +
        "The leader removes a dead master by itself"
      : "Run all masters with this version. If an older master or another program is gone for " +
        "good, run `masterd reset-failsafe`",
});
