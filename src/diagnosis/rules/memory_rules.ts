/** Findings about masters that remember another election, or a state that ZooKeeper lacks. */
import type { ElectionChange, LastLeader } from "../../api/status.ts";
import { listedInFull } from "../../base/text/phrases.ts";
import {
  answering,
  type AnsweringMaster,
  type ClusterSnapshot,
  leaderName,
  type MasterSnapshot,
  reportedLeaders,
} from "../snapshot.ts";
import { eachOnce, type Rule, rule, some } from "./finding.ts";
import { electionChangeOf } from "./unreachable_masters.ts";

type Text = { reason: string; advice: string };

const CONFIRM = "`masterd confirm-election --force`";
const IMPORT = "`masterd state import FILE`";
const ACCEPT = "`masterd state accept-loss --force`";

/** As the defect of one master. */
export const LOST_STATE_TEXT: Text = {
  reason: "ZooKeeper lacks the state that its cluster had",
  advice: "`masterd status` names the commands that provide the state, or accept its loss",
};

/** Why a master does not join its configured election, as a clause about it, and what to do. */
export function changeText(change: ElectionChange): Text {
  const { from, to, movedTo, rivals, awaited } = change;
  const wait = rivals.length > 0
    ? `, and ${listedInFull(rivals)} ${rivals.length === 1 ? "takes" : "take"} part in another one`
    : awaited.length > 0
    ? `, and ${listedInFull(awaited)} may still lead in another one`
    : "";
  const undo = movedTo !== undefined
    ? "Deploy the current configuration to that host, and restart its master."
    : from === to
    ? "Check high-availability.zookeeper.quorum on that host, and the data of the servers."
    : "If that is a mistake, correct the configuration of that host, and restart its master.";
  const proceed = rivals.length > 0
    ? "To continue in this election, stop all masters, and start them with the same configuration"
    : `To continue in this election, start all masters with the same configuration. If one cannot be started, make sure that it stays off, and run ${CONFIRM}`;
  return { reason: changeClause(change) + wait, advice: `${undo} ${proceed}` };
}

function changeClause({ from, to, movedTo }: ElectionChange): string {
  if (to === undefined) return `it has left the election ${from} for one without ZooKeeper`;
  if (movedTo !== undefined) return `its cluster has moved from the election ${to} to ${movedTo}`;
  if (from === undefined) return `it is configured for the election ${to}`;
  return from === to
    ? `its election ${to} is in another ZooKeeper than before, or in one that has lost its data`
    : `its election has changed from ${from} to ${to}`;
}

export const MEMORY_RULES: readonly Rule[] = [
  rule({
    name: "election-changed",
    kind: "master-not-ready",
    traits: ["names-nodes"],
    severity: "critical",
    isTransient: true,
    when: ({ masters }) => some(masters.filter(electionChangeOf)),
    onlyWarns: (_, snapshot) => hasLeader(snapshot),
    // `masterd status` shows no advice.
    sentence: (masters) =>
      [...Map.groupBy(masters, (master) => changeText(electionChangeOf(master)!).reason).values()]
        .map(changeSentence).join(". "),
    advice: (masters) =>
      eachOnce(masters.map((master) => changeText(electionChangeOf(master)!).advice)),
    explains: ["no-leader", "remarks"],
  }),
  rule({
    name: "state-lost",
    kind: "master-not-ready",
    traits: ["needs-operator"],
    severity: "critical",
    isTransient: true,
    when: (snapshot) => some(withoutState(snapshot)),
    sentence: (masters, snapshot) => {
      const newest = lastOf(masters.map(({ status }) => status.lostState!.leader))?.master;
      const leader = reportedLeaders(snapshot)[0]?.name;
      const effect = leader === undefined
        ? "no master starts the program"
        : `${leader} leads without it, and ${
          listedInFull(masters.map(({ name }) => name))
        } cannot take over`;
      const isCertain = snapshot.masters.every(({ name, answer }) =>
        answer.kind === "master" || name === newest
      );
      const doubt = isCertain ? "" : ", unless a master that does not answer has led since";
      const files =
        newest === undefined || !masters.some(({ status }) => status.lostState!.hasFiles)
          ? ""
          : `${newest} has led last${doubt}, so its host has the newest files: \`masterd state save\` there continues with them. `;
      return `ZooKeeper lacks the state that this cluster had, so ${effect}. ${files}` +
        `${IMPORT} restores an export, and ${ACCEPT} continues with what ZooKeeper has: no state, or another one`;
    },
    advice: () =>
      "If you have changed the cluster ID, the root or the servers by mistake, change them back. " +
      'Otherwise follow "ZooKeeper has lost all data" in docs/troubleshooting.md',
    explains: ["no-leader", "remarks"],
  }),
];

/** About masters with the same reason. */
function changeSentence([first, ...others]: readonly MasterSnapshot[]): string {
  const change = electionChangeOf(first!)!;
  const more = others.length > 0 ? ` (nor ${listedInFull(others.map(({ name }) => name))})` : "";
  const isSilent = change.rivals.length === 0 && change.awaited.length > 0;
  return `${first!.name} does not lead${more}: ${changeText(change).reason}` +
    (isSilent && change.movedTo === undefined
      ? `. Start those masters with this configuration; if they stay off, run ${CONFIRM}`
      : "");
}

function hasLeader(snapshot: ClusterSnapshot): boolean {
  return leaderName(snapshot) !== undefined || reportedLeaders(snapshot).length > 0;
}

/** Beside a leader, a master that has not joined its election is connected to the wrong ZooKeeper. */
function withoutState(snapshot: ClusterSnapshot): AnsweringMaster[] {
  return answering(snapshot).filter(({ status: { lostState, electionChange } }) =>
    lostState && !(electionChange && hasLeader(snapshot))
  );
}

/** A master that was stopped early remembers an earlier leader. */
export function lastOf(leaders: readonly (LastLeader | undefined)[]): LastLeader | undefined {
  return leaders.filter((one) => one !== undefined).sort((one, other) =>
    other.changes - one.changes || Number(BigInt(other.epoch) - BigInt(one.epoch))
  )[0];
}
