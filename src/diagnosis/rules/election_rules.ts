import {
  answering,
  type Candidate,
  type ClusterSnapshot,
  foreignCandidates,
  leaderName,
  type MasterSnapshot,
  publishedLeader,
  publishedMaster,
  reportedLeaders,
  seenElection,
  withPath,
} from "../snapshot.ts";
import { describePause } from "../text.ts";
import { reportedObstacle } from "./candidate.ts";
import { commandLog, commandOf, RAISE_READY_TIMEOUT, runsUnits } from "./command.ts";
import { eachOnce, type Finding, type Rule, rule, some, WAIT } from "./finding.ts";
import { REPLACE_DEAD_MASTER } from "./remedies.ts";
import { counted, listedInFull } from "../../base/text/phrases.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { programWords } from "../../supervisor/program_words.ts";

const OWN_CLUSTER_ID = "If that program should run next to masterd, give one of them another " +
  "high-availability.cluster-id and restart it";

/** With another ID, a master of the same service would run a second copy of the command. */
const SEPARATE_CLUSTERS = "Make conf/masters the same on all hosts, or stop a former master with " +
  "`masterd remove-host HOST`. Only if these are two services, give one " +
  "of them another high-availability.cluster-id or root, and restart it";

/** Findings about the queue for leadership, and about the published leader. */
export const ELECTION_RULES: readonly Rule[] = [
  rule({
    name: "rivals",
    severity: "critical",
    kind: "leaders-disagree",
    isTransient: true,
    when: (snapshot) =>
      reportedLeaders(snapshot).length > 1 ? reportedLeaders(snapshot) : undefined,
    sentence: (rivals) => `${listedInFull(namesOf(rivals))} each report that they are the leader`,
    advice: () =>
      `${WAIT} stop the one that ZooKeeper does not name ` +
      "(`masterd leader`): its lease has ended, or it uses another ZooKeeper",
    explains: ["remarks"],
  }),
  rule({
    name: "merged-clusters",
    // A leader that is being replaced has the new conf/masters before it hands over. That of another cluster lists itself.
    traits: ["needs-operator", "own-handover"],
    severity: "critical",
    when: (snapshot) => unlisted(snapshot).find(({ name }) => name === leaderName(snapshot)),
    sentence: ({ name }, { clusterId, masters }) =>
      `The leader, ${name}, is not in conf/masters: two clusters use the id ${clusterId}, or ` +
      `conf/masters is out of date (here: ${listedInFull(namesOf(masters.filter(isListed)))})`,
    advice: () => SEPARATE_CLUSTERS,
    explains: ["unlisted-masters"],
    leaves: (_, snapshot) => unlisted(snapshot).length > 1 ? ["unlisted-masters"] : [],
  }),
  rule({
    name: "zombie-latch",
    severity: "critical",
    isTransient: true,
    when: blocker,
    sentence: ({ candidate, why }) =>
      `No master can become leader: the first in the queue, ${withPath(candidate)}, ` +
      (why === "persistent"
        ? "is a persistent node that will never disappear"
        : why === "stranger"
        ? `belongs to session ${candidate.session}, which is not masterd and does not lead`
        : `belongs to session ${candidate.session} of a master that ${why}`),
    advice: ({ candidate: { path }, why, isReplaced }) =>
      why === "persistent"
        ? `Delete the node: masterd znode delete ${quoted(path)}`
        : why === "stranger"
        ? `${OWN_CLUSTER_ID}; otherwise, stop it`
        : isReplaced
        ? "Wait until that session ends after the session timeout"
        : REPLACE_DEAD_MASTER,
    explains: ["no-leader", "foreign-candidates"],
  }),
  rule({
    name: "paused-without-leader",
    kind: "no-leader",
    severity: "critical",
    when: (snapshot) =>
      publishedLeader(snapshot) === undefined ? seenElection(snapshot)?.pause : undefined,
    sentence: (pause) =>
      `There is no leader, and no standby takes over: failovers are paused ${
        describePause(pause)
      }` +
      ". `masterd resume` ends the pause, and the program then starts on another host that can lead",
    advice: () => "Run `masterd resume` to let a standby take over",
    explains: ["no-leader"],
  }),
  rule({
    name: "no-leader",
    traits: ["handover"],
    severity: "critical",
    isTransient: true,
    when: (snapshot) => {
      const hasLeader = leaderName(snapshot) !== undefined || reportedLeaders(snapshot).length > 0;
      const former = silentFormerLeader(snapshot);
      return hasLeader
        ? undefined
        : snapshot.masters.filter((master) => isRunning(master) && master.name !== former);
    },
    sentence: (masters, snapshot) => {
      if (masters.length === 0) return "There is no leader";
      const causes = obstaclesOfAll(masters, snapshot)?.map(({ sentence }) => sentence);
      if (causes !== undefined) return `There is no leader: ${causes.join("; ")}`;
      return `There is no leader, although ${counted(masters.length, "master")} ` +
        `${masters.length === 1 ? "is" : "are"} running${nextInQueue(snapshot)}`;
    },
    advice: (masters, snapshot) =>
      eachOnce(obstaclesOfAll(masters, snapshot)?.flatMap(({ advice }) => advice ?? []) ?? []) ||
      startAdvice(snapshot) ||
      (`${WAIT} read the logs of the masters, and run \`masterd doctor HOST:PORT\` to see why ` +
        "that master does not lead"),
    explains: ["remarks"],
  }),
  rule({
    name: "foreign-leader",
    severity: "warning",
    when: (snapshot) => {
      const leader = publishedLeader(snapshot);
      return leader?.isMasterd === false ? leader : undefined;
    },
    sentence: ({ name }) =>
      `A program other than masterd leads, at ${name}: no master can lead, and masterd's ` +
      "program does not run",
    advice: () =>
      `${OWN_CLUSTER_ID}; if masterd replaces it, stop it, and a master becomes leader immediately`,
    // Without masters, their ports may belong to that program. Starting masters would not help.
    explains: ["remarks", "foreign-candidates", "no-masters", "web-ui-port-taken"],
  }),
  rule({
    name: "foreign-candidates",
    severity: "warning",
    isTolerated: true,
    when: (snapshot) => some(foreignCandidates(snapshot)),
    sentence: (found, { clusterId }) =>
      `Another program, for example Flink, uses the cluster ID ${clusterId} and waits for ` +
      `leadership (${
        listedInFull(found.map(({ path }) => path))
      }): it cannot lead while masterd leads, ` +
      "and may lead instead of masterd after a failover",
    advice: () => `${OWN_CLUSTER_ID}; otherwise, stop it`,
  }),
  rule({
    name: "paused",
    traits: ["exits-0", "requested"],
    severity: "warning",
    isTolerated: true,
    when: (snapshot) =>
      publishedLeader(snapshot) === undefined ? undefined : seenElection(snapshot)?.pause,
    sentence: (pause, snapshot) =>
      `Failovers are paused ${describePause(pause)}: no standby takes over if ` +
      `${leaderName(snapshot)} fails`,
    advice: () => "Run `masterd resume` to end the pause",
  }),
  rule({
    name: "unlisted-masters",
    severity: "warning",
    isTolerated: true,
    when: (snapshot) => some(unlisted(snapshot)),
    sentence: (found, { clusterId }) =>
      `${listedInFull(namesOf(found))} ${
        found.length === 1 ? "takes" : "take"
      } part in the election, ` +
      `but ${found.length === 1 ? "is" : "are"} not in conf/masters: another cluster uses the id ` +
      `${clusterId}, or conf/masters is out of date`,
    advice: () => SEPARATE_CLUSTERS,
  }),
  rule({
    name: "zombie-in-queue",
    severity: "warning",
    when: (snapshot) =>
      some((seenElection(snapshot)?.queue ?? []).slice(1).filter(({ session }) => !session)),
    sentence: (found) =>
      `${listedInFull(found.map(({ path }) => path))} in the queue ` +
      `${found.length === 1 ? "is a persistent node" : "are persistent nodes"}: no candidate ` +
      "behind can lead",
    advice: (found) =>
      `Delete the ${found.length === 1 ? "node" : "nodes"}: ` +
      found.map(({ path }) => `masterd znode delete ${quoted(path)}`).join("; "),
  }),
];

/** A master does not ask the others, but sees their registrations. */
function isRunning({ isRegistered, answer: { kind } }: MasterSnapshot): boolean {
  return kind === "master" || kind === "unasked" && isRegistered;
}

function isListed(master: MasterSnapshot): boolean {
  return master.isListed === true;
}

/** Masters that are registered or published, and not in conf/masters. */
function unlisted(snapshot: ClusterSnapshot): MasterSnapshot[] {
  if (!snapshot.masters.some(isListed)) return [];
  const published = publishedMaster(snapshot);
  return snapshot.masters.filter((master) =>
    master.isListed === false && (master.isRegistered || master === published)
  );
}

/** The first in the queue, if it blocks the others; `why` is a kind, or describes its master. */
function blocker(
  snapshot: ClusterSnapshot,
): { candidate: Candidate; why: string; isReplaced?: true } | undefined {
  const candidate = seenElection(snapshot)?.queue?.[0];
  if (candidate === undefined) return undefined;
  const { session, isMaster, isPublished, participant } = candidate;
  if (session === undefined) return { candidate, why: "persistent" };
  if (isPublished) return undefined;
  const answer = snapshot.masters.find(({ name }) => name === participant)?.answer;
  const own = answer?.kind === "master" ? answer.status.connection.sessionId : undefined;
  if (own === session) return undefined;
  if (!isMaster) return { candidate, why: "stranger" };
  if (own !== undefined) return { candidate, why: "died and was restarted", isReplaced: true };
  if (answer?.kind !== "unreachable" || answering(snapshot).length === 0) return undefined;
  return { candidate, why: `does not answer: ${answer.cause}` };
}

/** Why each of the running masters cannot lead, if that is known of all: then it is the cause of having no leader. */
function obstaclesOfAll(
  running: readonly MasterSnapshot[],
  snapshot: ClusterSnapshot,
): readonly Finding[] | undefined {
  const obstacles = answering(snapshot).flatMap((master) =>
    reportedObstacle(snapshot, master) ?? []
  );
  return obstacles.length === running.length ? some(obstacles) : undefined;
}

/** The first in the queue, while it starts its command. It is published when the command is ready. */
export function startingMaster(snapshot: ClusterSnapshot): MasterSnapshot | undefined {
  const { queue = [], leader } = seenElection(snapshot) ?? {};
  const first = answering(snapshot).find(({ name }) => name === queue[0]?.participant);
  const kind = first && commandOf(first.status)?.kind;
  return leader === undefined && (kind === "starting" || kind === "running") ? first : undefined;
}

function startAdvice(snapshot: ClusterSnapshot): string | undefined {
  const { name = "", answer } = startingMaster(snapshot) ?? {};
  if (answer?.kind !== "master") return undefined;
  const { units, unitStep } = answer.status;
  return unitStep
    ? `Wait for the unit, and read ${
      commandLog(name, answer.status)
    }. If its start hangs, \`masterd switchover\` ends it`
    : `Wait until the ${
      units ? "health check passes" : "command is ready"
    }. ${RAISE_READY_TIMEOUT}`;
}

function nextInQueue(snapshot: ClusterSnapshot): string {
  const queue = seenElection(snapshot)?.queue;
  if (queue === undefined) return "";
  if (queue.length === 0) return ", and none of them takes part in the election";
  const { participant } = queue[0]!;
  if (startingMaster(snapshot)) {
    return `: ${participant} was elected, and its ${
      programWords(runsUnits(snapshot)).is
    } not ready yet`;
  }
  if (silentFormerLeader(snapshot)) {
    return `: the former leader, ${participant}, has not left the queue yet`;
  }
  const first = answering(snapshot).find(({ name }) => name === participant);
  if (first === undefined) return `: ${participant} is first in the queue, but has not answered`;
  return first.status.isElected
    ? `: ${participant} was elected, and does not serve yet`
    : `: ${participant} is next in the queue`;
}

/** The place and the registration of a leader that has died can outlast its publication. */
function silentFormerLeader(snapshot: ClusterSnapshot): string | undefined {
  const { queue: [first] = [], history: [last] = [] } = seenElection(snapshot) ?? {};
  const hasLed = first !== undefined && (first.isPublished || String(first.epoch) === last?.epoch);
  return hasLed && !answering(snapshot).some(({ name }) => name === first.participant)
    ? first.participant
    : undefined;
}

function namesOf(masters: readonly MasterSnapshot[]): string[] {
  return masters.map(({ name }) => name);
}
