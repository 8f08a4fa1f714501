import { findMaintenance } from "../../election/maintenance.ts";
import {
  type AnsweringMaster,
  type Candidate,
  type ClusterSnapshot,
  isConnected,
  leaderName,
  type MasterSnapshot,
  publishedLeader,
  seenElection,
  withEpoch,
  withPath,
} from "../snapshot.ts";
import { describePause, isSameName } from "../text.ts";
import { commandAdvice } from "./command.ts";
import { type Finding, printable, WAIT } from "./finding.ts";
import {
  obstacleAdvice,
  obstacleSentence,
  VIRTUAL_IP_ADVICE,
  virtualIpFailure,
} from "./master_rules.ts";
import { connectAdvice, isAway } from "./unreachable_masters.ts";
import { listedInFull } from "../../base/text/phrases.ts";
import { CHECK_HOST, isSilent } from "./silent_hosts.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { programWords } from "../../supervisor/program_words.ts";
import { findStartProblem } from "../../supervisor/units/unit_status.ts";

/** Finds out whether one master leads or can take over; if not, the finding contains the reason. */
export function diagnoseCandidate(snapshot: ClusterSnapshot, name: string): Finding {
  const master = snapshot.masters.find((each) => isSameName(each.name, name));
  if (master === undefined) return unknownMaster(snapshot, name);
  const { answer, port } = master;
  const maintenance = findMaintenance(snapshot.election.maintenance, name);
  if (maintenance !== undefined && master.name !== leaderName(snapshot)) {
    const sentence = `${name} cannot lead: it is in maintenance ${describePause(maintenance)}`;
    return no("maintenance", sentence, `Run \`masterd maintenance off ${maintenance.name}\``);
  }
  if (isAway(master)) return absent(snapshot, master);
  const obstacle = answer.kind === "master" && port !== undefined
    ? ownObstacle(snapshot, { ...master, port, status: answer.status })
    : undefined;
  return obstacle ?? placeInQueue(snapshot, master);
}

/** What keeps a master from leading, if it has reported that itself. */
export function reportedObstacle(
  snapshot: ClusterSnapshot,
  { name, status }: AnsweringMaster,
): Finding | undefined {
  return isConnected(status) && status.cannotLead === undefined
    ? undefined
    : diagnoseCandidate(snapshot, name);
}

function unknownMaster({ masters }: ClusterSnapshot, name: string): Finding {
  return no(
    "unknown-master",
    `${name} cannot lead: it is not in conf/masters, and no master is registered by that name`,
    `The masters are ${listedInFull(masters.map((master) => master.name))}`,
  );
}

/** Describes a master whose port does not answer, or is used by another program. */
function absent(snapshot: ClusterSnapshot, master: MasterSnapshot): Finding {
  const { host } = snapshot;
  const { name, answer, isLocal, isRegistered } = master;
  if (answer.kind === "foreign") {
    const sentence = `${name} cannot lead: another program uses its port (${answer.fact})`;
    return no("port-taken", sentence, "Stop that program, or use another port; then start it");
  }
  const taken = host?.takenPorts.find(({ master }) => master === name);
  if (taken !== undefined) {
    const sentence = `${name} cannot lead: another program on this host uses port ${taken.port}`;
    return no("port-taken", sentence, "Run `ss -ltnp` to find that program");
  }
  const [range] = isLocal ? host?.fullRanges ?? [] : [];
  if (range !== undefined) {
    const sentence = `${name} cannot lead: ${range.key} (${range.range}) has no free port for it`;
    return no("range-full", sentence, "Widen the range, or stop the programs that use its ports");
  }
  const cause = answer.kind === "unreachable" ? answer.cause : "it was not asked";
  if (isRegistered) {
    const isLeader = isSameName(leaderName(snapshot) ?? "", name);
    const sentence = `${name} is ${isLeader ? "published as the leader" : "registered"} in ` +
      `ZooKeeper, but does not answer this host (${cause})`;
    return no("silent", sentence, connectAdvice([master]));
  }
  return no(
    "silent",
    `${name} cannot lead: it does not answer (${cause})`,
    isSilent(answer)
      ? CHECK_HOST
      : "If it is running, read its log; otherwise run `masterd start-cluster`",
  );
}

/** What prevents a master that answers from leading, regardless of the other masters. */
function ownObstacle(
  snapshot: ClusterSnapshot,
  { name, status }: AnsweringMaster,
): Finding | undefined {
  const { role, connection, command, stateAccess } = status;
  if (role === "leader" && isSameName(leaderName(snapshot) ?? "", name)) return undefined;
  if (!isConnected(status)) {
    return no(
      "disconnected",
      `${name} cannot lead: it has no connection to ZooKeeper (${connection.kind})`,
      "Check the network between it and the servers, and its log",
    );
  }
  if (role === "starting" || role === "stopping") {
    const advice = `${WAIT} read its log`;
    return no("busy", `${name} does not lead: it is ${role}`, advice);
  }
  if (status.awaitedClaim) {
    const sentence =
      `${name} is elected, but ${status.awaitedClaim.master} may still hold the service`;
    return no("not-ready", sentence, "Fix the other problems first");
  }
  if (command?.kind === "cooling-down") {
    return no(
      "cooling-down",
      `${name} lets the other masters go first: its ${
        programWords(status.units).name
      } failed, and it is cooling down`,
      `${commandAdvice({ name, status })}. \`masterd program start\` ends the cool-down`,
    );
  }
  if (stateAccess?.kind === "unreadable" && stateAccess.isNeeded) {
    return no(
      "state-unreadable",
      `${name} could not use the state as the leader: ${stateAccess.problem}`,
      "Let it read high-availability.storageDir of the leader; it checks that again by itself",
    );
  }
  const ipFailure = virtualIpFailure(status);
  if (ipFailure) return no("virtual-ip-unusable", `${name} ${ipFailure}`, VIRTUAL_IP_ADVICE);
  const problem = findStartProblem(status);
  if (problem) {
    const sentence = `${name} could not start its units: ${problem.unit} ${problem.detail}`;
    return no("not-ready", sentence, "Correct that there. It still tries in a failover");
  }
  const pause = seenElection(snapshot)?.pause;
  if (pause === undefined) return undefined;
  const sentence =
    `${name} does not take over: failovers are paused since ${pause.since} by ${pause.by}`;
  return no("paused", sentence, "Run `masterd resume` to end the pause");
}

function placeInQueue(snapshot: ClusterSnapshot, { name, answer }: MasterSnapshot): Finding {
  if (isSameName(leaderName(snapshot) ?? "", name)) {
    return yes("leads", `${withEpoch({ ...publishedLeader(snapshot), name })} leads`);
  }
  const queue = seenElection(snapshot)?.queue;
  if (queue === undefined) {
    const sentence = `It is not known whether ${name} can lead: the queue cannot be read`;
    return no("unknown-place", sentence, "Fix the other problems first");
  }
  const place = queue.findIndex(({ participant }) => isSameName(participant, name));
  if (answer.kind === "master" && answer.status.cannotLead) {
    const sentence = obstacleSentence({ name, status: answer.status });
    return no(
      place < 0 ? "not-queued" : "not-ready",
      sentence,
      obstacleAdvice(answer.status),
    );
  }
  if (place < 0) {
    const sentence = `${name} cannot lead: it is not in the queue for leadership`;
    const advice = "Read its log; the usual reason is a missing permission in ZooKeeper";
    return no("not-queued", sentence, advice);
  }
  return behind(name, queue.slice(0, place));
}

function behind(name: string, before: readonly Candidate[]): Finding {
  const stuck = before.find(({ session, isMaster, isPublished }) =>
    session === undefined || !isMaster && !isPublished
  );
  if (stuck !== undefined) {
    return no(
      "stuck",
      `${name} cannot lead: ${
        withPath(stuck)
      } is before it in the queue, but is not a running master`,
      // A program whose node is deleted may go on as if it had the lock.
      stuck.session === undefined
        ? `Delete the node: masterd znode delete ${quoted(stuck.path)}`
        : "Stop that program; its node disappears with its session",
    );
  }
  const names = listedInFull(before.map(({ participant }) => participant));
  return before.length === 0
    ? yes("first", `${name} is first in the queue and is about to lead`)
    : yes("in-turn", `${name} can take over; before it in the queue: ${names}`);
}

function yes(name: string, sentence: string): Finding {
  return printable({ name, severity: "ok", sentence, advice: null });
}

function no(name: string, sentence: string, advice: string): Finding {
  return printable({ name, severity: "warning", sentence, advice });
}
