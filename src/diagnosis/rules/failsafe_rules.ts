import type { FailsafeStatus } from "../../election/leadership.ts";
import {
  answering,
  type ClusterSnapshot,
  leaderName,
  reportedLeaders,
  seenElection,
} from "../snapshot.ts";
import { type Rule, rule, WAIT } from "./finding.ts";
import { isDownForMaintenance } from "./maintenance_rules.ts";
import { hostDownOf } from "./silent_hosts.ts";
import { missingMasters } from "./unreachable_masters.ts";
import { listedInFull } from "../../base/text/phrases.ts";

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

export const FAILSAFE_FORCED: Rule = rule({
  name: "failsafe-forced",
  severity: "critical",
  when: (snapshot) => failsafeLeader(snapshot, "forced"),
  sentence: ({ name }, { election: { pause } }) =>
    `${name} leads without ZooKeeper after \`masterd takeover --force\`: there is no failover and ` +
    "no state, and a returning master that cannot reach it runs a second copy" +
    (pause ? ". Failovers are paused, so it may stop soon unless you run `masterd resume`" : ""),
  advice: ({ name }) =>
    `Make sure that the other hosts will reach ${name}, and start them; the takeover then ends by ` +
    "itself. Until then, do not restart this master",
  explains: [
    "masters-disconnected",
    "no-leader",
    "paused-without-leader",
    "leader-silent",
    "remarks",
  ],
});

export const FAILSAFE_UNCONFIRMED: Rule = rule({
  name: "failsafe-unconfirmed",
  traits: ["isolation"],
  kind: "no-leader",
  severity: "critical",
  isTransient: true,
  when: (snapshot) => {
    if (leaderName(snapshot) !== undefined || reportedLeaders(snapshot).length > 0) {
      return undefined;
    }
    const waiting = answering(snapshot).filter(({ status }) => status.unconfirmedLeader);
    // They have all read the same record.
    const record = waiting[0]?.status.unconfirmedLeader;
    return record && { ...record, names: waiting.map(({ name }) => name).sort() };
  },
  // `masterd status` prints no advice.
  sentence: ({ names, leader }, snapshot) =>
    `${listedInFull(names)} ${names.length === 1 ? "does" : "do"} not take over: ${
      formerHost(leader, snapshot)
    } may still lead in failsafe mode, ` +
    "and no master that it knew is connected. If it is powered off, run " +
    "`masterd reset-failsafe --force`; if it is only cut off, that loses its unsaved files, " +
    "causes a second mount, and runs the program twice",
  advice: ({ leader, members }) =>
    "Without that risk: start or reconnect one of the masters that it knew, on its original host " +
    `(${[leader, ...members].join(", ")})`,
  explains: ["no-leader", "cannot-lead", "remarks"],
});

/** The master that answers at the address of the former leader is on another host. */
function formerHost(leader: string, snapshot: ClusterSnapshot): string {
  const registrations = seenElection(snapshot)?.registrations ?? [];
  const isReplaced = registrations.some(({ participant }) => participant === leader);
  return isReplaced ? `the former host of ${leader}` : leader;
}

export const FAILSAFE_OFF: Rule = rule({
  name: "failsafe-off",
  severity: "warning",
  isTolerated: true,
  isTransient: true,
  when: (snapshot) => isDownForMaintenance(snapshot) ? undefined : failsafeLeader(snapshot, "off"),
  sentence: ({ name, problem }) =>
    `Failsafe mode is off, so ${name} stops leading if ZooKeeper fails: ${problem}`,
  advice: ({ members, code }, snapshot) => {
    if (code === "unsupported") {
      return "Keep other programs out of the election. If that candidate is gone " +
        "for good, run `masterd reset-failsafe`";
    }
    const gone = missingMasters(snapshot).filter(({ isRegistered }) => !isRegistered);
    if (gone.length > 0) {
      return `Start or reconnect ${
        listedInFull(gone.map(({ name }) => name))
      }; failsafe mode then returns by itself`;
    }
    return members.length > 0
      ? "Masters must reach each other's web port, and share a token with the role operate. " +
        "The leader removes a dead master by itself"
      : `${WAIT} check that each master of conf/masters runs once and is connected to ZooKeeper`;
  },
  causedBy: ({ code }, snapshot) =>
    code === "unsupported" ? undefined : hostDownOf(missingMasters(snapshot), snapshot),
});
