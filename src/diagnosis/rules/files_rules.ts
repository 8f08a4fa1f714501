import { listedInFull } from "../../base/text/phrases.ts";
import type { DefectCode } from "../../election/fitness.ts";
import type { StandbyFiles } from "../../state/status.ts";
import type { MasterStatus } from "../collect/master_status.ts";
import { answering, type ClusterSnapshot, reportedLeaders } from "../snapshot.ts";
import { byText, eachOnce, type Rule, rule, some } from "./finding.ts";
import { FORCE_RISKS } from "../../base/text/force_risks.ts";

type Master = { name: string; status: MasterStatus };

/** Above this, the storage `zookeeper:` also has little room for generations. */
const WARNING_PERCENT = 75;

/** Why a change of the leader would lose files of this master, or fail. Switchovers ask only this. */
export function filesProblem({ name, status: { state, stateAccess } }: Master): string | undefined {
  const problem = state?.files?.isFailing ? state.lastError : stateAccess?.files?.problem;
  return problem && `${name}: ${problem}`;
}

function awaitedMasters(snapshot: ClusterSnapshot): string[] {
  return [...new Set(answering(snapshot).flatMap(({ status }) => status.fitness?.awaits ?? []))]
    .sort();
}

/** What the masters with this defect report; undefined if there are none, or one leads. */
function leaderlessReports(snapshot: ClusterSnapshot, code: DefectCode): string | undefined {
  if (reportedLeaders(snapshot).length > 0) return undefined;
  const masters = answering(snapshot).filter(({ status }) => status.fitness?.code === code);
  return some(byText(masters, ({ status }) => `${status.fitness?.reason}`))
    ?.map(({ names, count, text }) => `${names} ${count === 1 ? "reports" : "report"} that ${text}`)
    .join("; ");
}

/** After a loss of the state, `state-lost` says which files to keep. */
function withState(snapshot: ClusterSnapshot): Master[] {
  return answering(snapshot).filter(({ status }) => !status.lostState);
}

function standbyRule(
  kind: StandbyFiles["kind"],
  advice: string | ((master: Master) => string),
): Rule {
  return rule({
    name: `files-${kind}`,
    // A mount or free space may come by itself.
    traits: kind === "unrestorable" ? [] : ["needs-operator"],
    severity: "warning",
    when: (snapshot) =>
      some(withState(snapshot).filter(({ status }) => status.stateAccess?.files?.kind === kind)),
    sentence: (masters) =>
      byText(masters, ({ status }) => status.stateAccess!.files!.problem)
        .map(({ names, text }) => `${names}: ${text}`).join("; "),
    advice: (masters) => {
      const all = byText(masters, typeof advice === "string" ? () => advice : advice);
      return eachOnce(
        all.map(({ names, text }) => all.length > 1 ? `For ${names}: ${text}` : text),
      );
    },
  });
}

export const FILES_LEFT_BEHIND: Rule = rule({
  name: "files-left-behind",
  traits: ["always-notified"],
  severity: "warning",
  isTolerated: true,
  when: (snapshot) =>
    some(
      withState(snapshot).flatMap(({ name, status }) =>
        status.filesLeftBehind?.map((path) => `${path} on ${name}`) ?? []
      ),
    ),
  sentence: (places) =>
    `The service has continued without unsaved changes of its files, which are in ${
      listedInFull(places)
    }`,
  advice: () =>
    "They were never saved, or ZooKeeper has lost their save. " +
    "Copy what you need from there, and then move these files away. Run doctor again just before that: " +
    "when that master takes over, it puts them into a backup, and the service uses their former place",
});

/** Rules for the files that follow the leader. Failed saves are part of `state-degraded`. */
export const FILES_RULES: readonly Rule[] = [
  rule({
    name: "newer-files",
    kind: "no-leader",
    severity: "critical",
    when: (snapshot) =>
      reportedLeaders(snapshot).length > 0 ? undefined : some(awaitedMasters(snapshot)),
    // The status shows no advice.
    sentence: (names) =>
      `There is no leader: the masters wait for ${listedInFull(names)}, ${
        names.length === 1 ? "which" : "each of which"
      } has stopped with unsaved files. ` +
      "Start it; if its host is lost, `masterd state restore last` discards its changes for good",
    advice: () =>
      "A new host with that name does not have the files. `masterd state files` shows the time of " +
      "the last save. Stop the masters before `masterd state restore last`, and start them afterwards",
    explains: ["no-leader", "cannot-lead", "remarks"],
  }),
  rule({
    name: "first-files",
    kind: "no-leader",
    severity: "critical",
    // The masters take turns, and the one that is elected reports nothing while it asks the others.
    when: (snapshot) => leaderlessReports(snapshot, "first-files"),
    isLong: true,
    // `masterd status` shows no advice.
    sentence: (reports) =>
      `There is no leader. ${reports}. Let that master lead. If its host is lost, run ` +
      "`masterd stop-cluster`, `masterd deploy-cluster --partial --files-from HOST` and `masterd start-cluster`",
    advice: () =>
      "The service then starts with the files of HOST, and without those of the lost host",
    explains: ["no-leader", "remarks"],
  }),
  rule({
    name: "files-differ",
    kind: "no-leader",
    traits: ["needs-operator"],
    severity: "critical",
    when: (snapshot) => leaderlessReports(snapshot, "files-differ"),
    isLong: true,
    // The status shows no advice.
    sentence: (reports) =>
      `There is no leader. ${reports}. Run \`masterd stop-cluster\`, ` +
      "`masterd deploy-cluster --files-from HOST` and `masterd start-cluster`",
    advice: () =>
      "Choose the host that has your data. The files of the others are kept in a backup when they lead",
    explains: ["no-leader", "cannot-lead", "remarks"],
  }),
  FILES_LEFT_BEHIND,
  standbyRule(
    "originals",
    ({ status }) =>
      status.ledBeforeLoss
        ? "That master had led last when ZooKeeper lost the state, so its files may be newer than those in use. " +
          "To continue with them, stop the masters and run `masterd state save` on that host. Otherwise, " +
          `\`masterd switchover --force\` to that master replaces them, keeps a backup, and also risks ${FORCE_RISKS}`
        : "Move these files away. Only to replace the saved files with them, stop the masters and run `masterd state save` on that host",
  ),
  standbyRule(
    "unrestorable",
    "Fix this on that host: it could not restore the files, and so cannot take over",
  ),
  standbyRule(
    "unlisted",
    "List the same paths on all masters. To discard the saved files of this path, run `masterd switchover --force`, " +
      `which also risks ${FORCE_RISKS}`,
  ),
  {
    ...standbyRule(
      "permissions",
      "Create the accounts on that host, with any IDs, or give it a file system with ACLs. In a failover, root gets the files " +
        "of a missing account. For the files of containers, set masterd.jobmanager.files-numeric-owners: true",
    ),
    // That key takes a rolling restart, whose switchover asks the standby again.
    obstructsRestart: () => false,
  },
  rule({
    name: "files-incomplete",
    severity: "warning",
    // No operation would get it across.
    isTolerated: true,
    when: (snapshot) =>
      answering(snapshot).map(({ status }) => status.state?.files?.omitted).find(Boolean),
    sentence: (omitted) => `The next leader does not get everything of the saved files: ${omitted}`,
    advice: () =>
      "The leader's log lists all cases. Remove what the program does not need. " +
      "Keep other such files outside masterd.jobmanager.files, and install them on each host",
  }),
  rule({
    name: "files-restless",
    severity: "warning",
    // The last save of a planned move follows the stop of the program.
    isTolerated: true,
    isLong: true,
    when: (snapshot) =>
      answering(snapshot).map(({ status }) => status.state?.files?.restless)
        .find((path) => path !== undefined),
    // The status shows no advice.
    sentence: (path) =>
      `${path} changes in place without a pause, so a crash loses all changes of such files since ` +
      "their last save. Let the program pause its writes, or save a dump instead of the live files",
    advice: () =>
      "The status shows the age of that save. The other files are still saved, and a planned " +
      "move loses nothing. A shared or replicated disk suits data that changes all the time",
  }),
  rule({
    name: "files-near-limit",
    severity: "warning",
    // Raising the limit takes a rolling restart.
    isTolerated: true,
    when: (snapshot) =>
      answering(snapshot).map(({ status }) => status.state?.files?.limitPercent ?? 0)
        .find((percent) => percent >= WARNING_PERCENT),
    sentence: (percent) => `The saved files have reached ${percent} % of their limit`,
    advice: () =>
      "Saves fail at 64 MiB, at 20,000 files, and at half of masterd.storage.zookeeper.max-size: " +
      "reduce the files, or raise that key",
  }),
];
