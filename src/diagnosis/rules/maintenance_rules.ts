import { listedInFull } from "../../base/text/phrases.ts";
import { formatHost } from "../../config/values/host_port.ts";
import { findMaintenance, type Maintenance } from "../../election/maintenance.ts";
import { MAX_FAILBACKS } from "../../election/move_record.ts";
import {
  actingLeader,
  answering,
  type ClusterSnapshot,
  leaderName,
  masterRole,
  standbys,
} from "../snapshot.ts";
import { remainderWithout } from "../ensemble/majority.ts";
import { describePause } from "../text.ts";
import { movingCommand } from "./remedies.ts";
import { type Rule, rule, some } from "./finding.ts";
import { isAway } from "./unreachable_masters.ts";

/** The snapshot that rules judge: nothing is expected of a master or worker in maintenance, unless it leads. */
export function withoutMaintenance<Snapshot extends ClusterSnapshot>(snapshot: Snapshot): Snapshot {
  const { election: { maintenance = [], removals }, masters, workers } = snapshot;
  if (maintenance.length === 0 && removals === undefined) return snapshot;
  const inService = masters.filter(({ name, answer, isRegistered }) =>
    !findMaintenance(maintenance, name) && !(isRegistered && findMaintenance(removals, name)) ||
    masterRole(answer) === "leader" ||
    name === leaderName(snapshot)
  );
  return {
    ...snapshot,
    masters: inService,
    hasRunningBarredMaster: masters.some((master) =>
      !inService.includes(master) && !isAway(master)
    ),
    hasStoppedMasterInMaintenance: masters.some((master) =>
      isAway(master) && findMaintenance(maintenance, master.name)
    ),
    workers: workers && {
      ...workers,
      hosts: workers.hosts.filter(({ host }) => !findMaintenance(maintenance, formatHost(host))),
    },
  };
}

/** Whether a host in maintenance has no running master, which failsafe mode may miss. */
export function isDownForMaintenance({ election }: ClusterSnapshot): boolean {
  const { maintenance = [], registrations = [] } = election;
  return maintenance.some((entry) =>
    !registrations.some(({ participant }) => findMaintenance([entry], participant))
  );
}

/** One sentence for each host in maintenance. */
export function maintenanceLines({ election: { maintenance = [] } }: ClusterSnapshot): string[] {
  return maintenance.map(maintenanceLine);
}

export function maintenanceLine(entry: Maintenance): string {
  return `${entry.name} is in maintenance ${describePause(entry)}`;
}

const REPEATED_MOVES = 3;

/** Findings about maintenance and automatic moves. */
export const MAINTENANCE_RULES: readonly Rule[] = [
  rule({
    name: "maintenance-without-leader",
    kind: "no-leader",
    severity: "critical",
    isTransient: true,
    when: (snapshot) =>
      snapshot.election.kind === "seen" && snapshot.election.queue?.length === 0
        ? some(maintenanceLines(snapshot))
        : undefined,
    sentence: (lines) =>
      `No master takes part in the election: ${lines.join("; ")}. After ` +
      "`masterd maintenance off HOST`, the program starts there, also if work on it is unfinished",
    advice: (_, snapshot) =>
      `Start another master. Or, if the work is finished, ${endMaintenance(snapshot)}`,
    explains: ["no-leader"],
  }),
  rule({
    name: "maintenance-ignored",
    severity: "warning",
    isTransient: true,
    when: ({ election: { queue = [], maintenance } }) =>
      some(queue.filter(({ participant }) => findMaintenance(maintenance, participant))),
    sentence: (found) =>
      `In maintenance, but still in the election: ${
        listedInFull(found.map(({ participant }) => participant))
      }`,
    advice: () => "That master is frozen: stop it",
  }),
  rule({
    name: "maintenance-without-reserve",
    traits: ["exits-0", "requested"],
    severity: "warning",
    isTolerated: true,
    when: (snapshot) =>
      leaderName(snapshot) === undefined ? undefined : some(missingReserves(snapshot)),
    sentence: (facts, snapshot) =>
      `The next failure of a host can stop the service: ${facts.join(", and ")} while ` +
      listedInFull(maintenanceLines(snapshot)),
    advice: (_, snapshot) =>
      `Stop no other host. When the work is finished and the host is up, ${
        endMaintenance(snapshot)
      }`,
  }),
  rule({
    name: "removed-master",
    severity: "warning",
    isTolerated: true,
    when: ({ election: { removals = [], registrations = [] } }) =>
      some(
        removals.filter((entry) =>
          registrations.some(({ participant }) => findMaintenance([entry], participant))
        ).map(({ name }) => name),
      ),
    sentence: (hosts) =>
      `Removed, but still running a master, which cannot lead: ${listedInFull(hosts)}`,
    advice: (hosts) =>
      `Run ${forEach("remove-host", hosts)} on another host to stop it. To use it again instead, ` +
      `list it in conf/masters, and run ${forEach("maintenance off", hosts)}`,
  }),
  rule({
    name: "repeated-moves",
    severity: "warning",
    isTolerated: true,
    when: (snapshot) =>
      answering(snapshot).map(({ status }) => status.moves)
        .find((moves) => moves !== undefined && moves.count >= REPEATED_MOVES),
    sentence: ({ count, reason = "unknown" }) =>
      `masterd has started ${count} automatic moves in a row, and delays further ones (last: ${reason})`,
    advice: () =>
      "Look for a cause that follows the leader, such as its load (`masterd history`). " +
      "After the fix, `masterd program start` ends the delay",
  }),
  rule({
    name: "failback-suspended",
    severity: "warning",
    isTolerated: true,
    when: (snapshot) => {
      const failback = actingLeader(snapshot)?.status.failback;
      return failback?.inMs === null ? failback.to : undefined;
    },
    sentence: (to) =>
      `There is no more failback to ${to}: ${MAX_FAILBACKS} attempts did not last, or the after-stop hook has failed in one`,
    advice: (to, snapshot) =>
      `Read its log and that of the leader, and fix the cause; then run ${
        movingCommand(`switchover ${to}`, snapshot)
      }`,
  }),
];

function forEach(command: string, hosts: readonly string[]): string {
  return listedInFull(hosts.map((host) => `\`masterd ${command} ${host}\``));
}

function endMaintenance({ election: { maintenance = [] } }: ClusterSnapshot): string {
  const host = maintenance.length === 1 ? maintenance[0]!.name : "HOST";
  return `run \`masterd maintenance off ${host}\` and \`masterd start-cluster\``;
}

/** What the cluster lacks because a host in maintenance is down, so that it would not survive another failure. */
function missingReserves(snapshot: ClusterSnapshot): string[] {
  const { servers = [], election: { maintenance }, hasStoppedMasterInMaintenance } = snapshot;
  const { needed, serving, uncertain, down } = remainderWithout(servers);
  const left = serving.length + uncertain.length;
  const isBareMajority = left === needed &&
    down.some(({ name }) => findMaintenance(maintenance, name));
  return [
    ...hasStoppedMasterInMaintenance && standbys(snapshot).length === 0
      ? ["there is no standby"]
      : [],
    ...isBareMajority ? [`ZooKeeper needs all ${left} of its servers that are left`] : [],
  ];
}
