import { awaitsNewCommand } from "../../api/configuration_report.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { isTooOld, OLDEST_PEER } from "../../base/version.ts";
import { OLDER_MASTERS_ADVICE } from "../../election/older_masters.ts";
import { isOnlyImpaired, type MasterStatus } from "../collect/master_status.ts";
import {
  answering,
  type AnsweringMaster,
  type ClusterSnapshot,
  isConnected,
  leaderName,
  type MasterSnapshot,
  reportedLeaders,
  standbys,
} from "../snapshot.ts";
import {
  commandAdvice,
  commandFailure,
  commandLog,
  commandOf,
  hasLostCommand,
  RAISE_READY_TIMEOUT,
  sandboxHint,
} from "./command.ts";
import { hasUnusableRunDirectory } from "./host_problem_rules.ts";
import { withoutMaintenance } from "./maintenance_rules.ts";
import { restartCommands } from "./remedies.ts";
import { eachOnce, type Rule, rule, some, WAIT } from "./finding.ts";
import {
  connectAdvice,
  isAway,
  isCutOff,
  missingMasters,
  unreachableReason,
} from "./unreachable_masters.ts";
import { duration, listedInFull } from "../../base/text/phrases.ts";
import { wrongNameOf } from "./network_rules.ts";
import { CHECK_HOST, hostDownOf, isSilent } from "./silent_hosts.ts";
import { notedCleanups, possibleHolder } from "../open_claims.ts";
import { programWords } from "../../supervisor/program_words.ts";

/** Findings about the masters, and about the leader's command. */
export const MASTER_RULES: readonly Rule[] = [
  rule({
    name: "retired",
    // Not `ok`: scripts that wait for this service must not take it for running.
    severity: "warning",
    when: ({ election, masters }) => election.isRetired && masters.every(isAway) || undefined,
    sentence: () => "The service is retired: it was stopped, and its daemon units were removed",
    advice: () => "Nothing, if that is intended. To use it again, run `masterd start-cluster`",
    explains: [
      ...["no-masters", "no-lines", "masters-missing", "no-leader", "paused-without-leader"],
      ...["maintenance-without-leader", "program-stopped", "web-ui-port-taken", "port-range-full"],
    ],
  }),
  rule({
    name: "no-masters",
    severity: "critical",
    when: (snapshot) =>
      areAllAway(snapshot) && !snapshot.masters.some(isCutOff) ? some(snapshot.masters) : undefined,
    sentence: (masters, snapshot) =>
      `No master ${
        snapshot.election.kind === "unreachable" || notedCleanups(snapshot).length > 0
          ? "answers"
          : "is running"
      }: ` +
      listedInFull(masters.map(absence)),
    advice: (masters) =>
      masters.every(({ answer }) => isSilent(answer))
        ? CHECK_HOST
        : masters.length === 1
        ? "Start it with `masterd start-cluster`; if it exited, its log contains the reason"
        : "Start them with `masterd start-cluster`; if they exited, their logs contain the reason",
    explains: ["masters-missing", "leader-silent", "no-leader"],
  }),
  rule({
    name: "masters-unreachable",
    traits: ["isolation"],
    severity: "critical",
    when: (snapshot) => areAllAway(snapshot) ? some(snapshot.masters.filter(isCutOff)) : undefined,
    sentence: (cutOff, { masters }) =>
      `${listedInFull(cutOff.map(({ name }) => name))} ${cutOff.length === 1 ? "is" : "are"} ` +
      `registered in ZooKeeper, but no master answers this host: ${
        listedInFull(masters.map(absence))
      }`,
    advice: connectAdvice,
    explains: ["masters-missing", "leader-silent", "no-leader"],
  }),
  rule({
    name: "no-lines",
    severity: "critical",
    includesMaintenance: true,
    when: ({ masters }) => masters.length === 0 ? true : undefined,
    sentence: () => "No master is known: conf/masters is empty, and none is registered",
    advice: () => "Add the masters to conf/masters, one line host:port for each",
    explains: ["no-leader"],
  }),
  rule({
    name: "slow-start",
    severity: "critical",
    kind: "no-leader",
    when: (snapshot) =>
      answering(snapshot).map(({ name, status }) => ({ name, status, ...commandOf(status) }))
        .find(({ readyTimeoutMs }) => readyTimeoutMs !== undefined),
    // `masterd status` prints no advice.
    sentence: ({ name, status, readyTimeoutMs, checkError = "unknown" }) =>
      `The ${
        programWords(status.units).checked
      } on ${name} is still not ready, and will be stopped when it has used up ` +
      `masterd.jobmanager.ready-timeout (${duration(readyTimeoutMs!)}); last check: ${checkError}`,
    advice: ({ name, status }) =>
      `${RAISE_READY_TIMEOUT}. Otherwise check masterd.jobmanager.ready, and read ${
        commandLog(name, status)
      }` + sandboxHint(status, "ready"),
    explains: ["no-leader"],
  }),
  rule({
    name: "command-failing",
    obstructsRestart: ({ masters }) =>
      masters.some(({ answer, configuration }) =>
          answer.kind === "master" && hasLostCommand(answer.status) &&
          awaitsNewCommand(configuration)
        )
        ? false
        : undefined,
    traits: ["isolation", "names-nodes"],
    severity: "critical",
    when: (snapshot) => some(failing(snapshot)),
    sentence: (masters) =>
      masters[0]!.status.units
        ? `The program units fail on ${unitFailures(masters)}`
        : `The leader's command fails on ${listedInFull(masters.map(failure))}`,
    advice: (masters) => eachOnce(masters.map(commandAdvice)),
    explains: ["cooling-down", "no-leader", "remarks"],
  }),
  rule({
    name: "masters-missing",
    traits: ["names-nodes"],
    severity: "warning",
    kind: "master-unreachable",
    when: (snapshot) => some(missingMasters(snapshot)),
    sentence: (missing, snapshot) => {
      const reasons = missing.map((master) =>
        `${master.name} ${unreachableReason(master, snapshot)}`
      );
      return `Master ${reasons.join("; master ")}${standbyWarning(snapshot)}`;
    },
    advice: (away) => {
      const cutOff = away.filter(isCutOff);
      const others = away.filter((master) => !isCutOff(master));
      return [
        ...(cutOff.length === 0 ? [] : [connectAdvice(cutOff)]),
        ...new Set(others.map(({ answer }) => isSilent(answer) ? CHECK_HOST : START)),
      ].join(". ");
    },
    causedBy: (missing, snapshot) =>
      hostDownOf(missing, snapshot) ?? wrongNameOf(missing, snapshot),
  }),
  rule({
    name: "masters-disconnected",
    traits: ["names-nodes"],
    severity: "warning",
    kind: "master-not-ready",
    when: (snapshot) => some(answering(snapshot).filter(({ status }) => !isConnected(status))),
    sentence: (masters) => listedInFull(masters.map(disconnection)),
    advice: () => "Check the network between that host and the ZooKeeper servers, and its log",
    explains: ["remarks"],
  }),
  rule({
    name: "cooling-down",
    traits: ["unplanned"],
    severity: "warning",
    when: (snapshot) => some(answering(snapshot).filter(isCoolingDown)),
    sentence: (masters) =>
      `${listedInFull(masters.map(failure))}: it lets the other masters go first until its ` +
      "cool-down ends",
    advice: (masters) =>
      `${eachOnce(masters.map(commandAdvice))}. \`masterd program start\` ends the cool-down`,
  }),
  rule({
    name: "virtual-ip-unusable",
    severity: "warning",
    kind: "master-not-ready",
    when: (snapshot) => some(answering(snapshot).filter(({ status }) => status.virtualIpProblem)),
    sentence: (masters) =>
      listedInFull(masters.map(({ name, status }) => `${name} ${virtualIpFailure(status)}`)),
    advice: () => VIRTUAL_IP_ADVICE,
  }),
  rule({
    name: "virtual-ip-conflict",
    severity: "warning",
    when: (snapshot) =>
      some(answering(snapshot).flatMap(({ status }) => status.virtualIpConflicts ?? [])),
    sentence: (conflicts) =>
      "Clients may not reach the leader, because another machine answers for " +
      listedInFull(conflicts.map(({ address, mac }) => `${address} (MAC address ${mac})`)),
    advice: () =>
      "Remove the address from that machine, and stop what adds it there, such as keepalived; " +
      "or set masterd.jobmanager.virtual-ip to an unused address",
  }),
  rule({
    name: "routes-endangered",
    severity: "warning",
    // A running cluster may have this, and a hook may restore the routes.
    isTolerated: true,
    isLong: true,
    when: (snapshot) => answering(snapshot).find(({ status }) => status.endangeredRoutes?.length),
    sentence: ({ host, status: { endangeredRoutes = [] } }) =>
      `When the virtual IP address leaves ${host}, that host will have no route to ${
        listedInFull([...endangeredRoutes])
      }, because the routes that it has now depend on that address`,
    advice: () =>
      "Add the host's own routes again with `ip route append`. Then replace what has changed them, " +
      "such as the agent IPsrcaddr, with the unit in docs/clients.md#source-address",
  }),
  rule({
    name: "routes-lost",
    severity: "warning",
    // A switchover repairs it.
    isTolerated: true,
    isTransient: true,
    when: (snapshot) => answering(snapshot).find(({ status }) => status.lostRoutes?.length),
    sentence: ({ host, status: { lostRoutes = [] } }) =>
      `${host} has lost routes from the virtual IP address, so its connections to ${
        listedInFull(lostRoutes.map((route) => route.split(" ")[0]!))
      } have another source, or fail`,
    advice: ({ host, status: { lostRoutes = [] } }) => {
      const commands = routeCommands(lostRoutes);
      return (commands ? `As root on ${host}, run \`${commands}\`, or repeat` : "Repeat") +
        " what has added them. If they were meant to go, the next switchover ends this warning";
    },
  }),
  rule({
    name: "masters-busy",
    severity: "warning",
    kind: "master-not-ready",
    when: (snapshot) =>
      some(
        answering(snapshot).filter(({ status: { role } }) =>
          role !== "leader" && role !== "standby"
        ),
      ),
    sentence: (masters) =>
      listedInFull(
        masters.map(({ name, status: { role } }) =>
          role === undefined
            ? `${name} has a role that this version of masterd does not know`
            : `${name} is ${role}`
        ),
      ),
    advice: () => `${WAIT} read the log of that master`,
  }),
  rule({
    name: "cannot-lead",
    // Standbys are restarted first, so one that cannot lead with its new command ends the operation before the leader is touched.
    obstructsRestart: (snapshot) =>
      withoutMaintenance(snapshot).masters.every(({ answer, configuration }) =>
          answer.kind !== "master" || answer.status.cannotLead === undefined ||
          awaitsNewCommand(configuration)
        )
        ? false
        : undefined,
    traits: ["names-nodes"],
    kind: "master-not-ready",
    severity: "warning",
    isTransient: true,
    when: (snapshot) =>
      some(
        answering(snapshot).filter(hasOtherObstacle).filter(({ status }) =>
          status.fitness?.code !== "fencing" || !possibleHolder(snapshot)
        ),
      ),
    sentence: (masters) => listedInFull(masters.map(obstacleSentence)),
    advice: (masters) => eachOnce(masters.map(({ status }) => obstacleAdvice(status))),
  }),
  rule({
    name: "version-too-old",
    traits: ["names-nodes"],
    severity: "critical",
    when: ({ election: { kind, registrations = [] } }) =>
      kind === "seen" ? some(registrations.filter(({ version }) => isTooOld(version))) : undefined,
    sentence: (masters) =>
      `masterd on ${listedInFull(masters.map(({ participant }) => participant))} is older than ` +
      `${OLDEST_PEER}, so a takeover can cause two copies`,
    advice: () => OLDER_MASTERS_ADVICE,
    explains: ["different-versions"],
  }),
  rule({
    name: "different-versions",
    traits: ["rollout"],
    severity: "warning",
    isTolerated: true,
    when: (snapshot) => {
      const versions = new Set(answering(snapshot).map(({ status }) => status.node.version));
      return versions.size > 1 ? [...versions].sort() : undefined;
    },
    sentence: (versions, snapshot) => {
      const mastersWith = (version: string) =>
        answering(snapshot).filter(({ status }) => status.node.version === version)
          .map(({ name }) => name);
      const texts = versions.map((version) =>
        `${version} on ${listedInFull(mastersWith(version))}`
      );
      return `Masters of different versions are running: ${texts.join("; ")}`;
    },
    advice: (_, snapshot) =>
      "This is normal during an upgrade. Otherwise install the same version on all hosts, and run " +
      restartCommands(snapshot),
  }),
];

const START = "Start the missing masters (`masterd start-cluster`); " +
  "`masterd doctor` on that host checks its ports";

/** Advice has a limited length. */
const MAX_COMMANDS = 400;

export const VIRTUAL_IP_ADVICE = "Run `masterd check-config` on that host, and fix what it reports";

/** Completes a sentence about a master; undefined if it has no problem with the address. */
export function virtualIpFailure({ virtualIpProblem }: MasterStatus): string | undefined {
  return virtualIpProblem && `cannot use the virtual IP address: ${virtualIpProblem}`;
}

/** Says why a standby is not ready, and whether it would take over nevertheless. */
export function obstacleSentence(
  { name, status }: Pick<AnsweringMaster, "name" | "status">,
): string {
  const fact = isOnlyImpaired(status)
    ? "is impaired, and leads only if no better master can"
    : "cannot lead";
  return `${name} ${fact}: ${status.cannotLead}`;
}

/** What to do about a standby that cannot lead. */
export function obstacleAdvice(status: MasterStatus): string {
  if (status.fitness?.code === "fencing") {
    return "Repair that fence device. The master regains its rank after its cool-down";
  }
  const advice = status.cannotLeadAdvice ??
    "Fix that on its host; its log and `masterd check-config` there have details";
  return advice + sandboxHint(status, "host");
}

/** Whether a standby cannot take over for a reason that has no rule of its own. */
function hasOtherObstacle(master: AnsweringMaster): boolean {
  const { cannotLead, virtualIpProblem, fitness, command } = master.status;
  return isConnected(master.status) && !isCoolingDown(master) && command?.reason === undefined &&
    !hasUnusableRunDirectory(master.status.hostProblems) &&
    cannotLead !== undefined &&
    !["state-access", "replica", "election", "lost-state", "first-files"].includes(
      fitness?.code ?? "",
    ) &&
    !(fitness?.code === "address" && virtualIpProblem !== undefined);
}

function areAllAway({ masters, hasRunningBarredMaster }: ClusterSnapshot): boolean {
  return masters.every(isAway) && !hasRunningBarredMaster;
}

function absence({ name, answer }: MasterSnapshot): string {
  switch (answer.kind) {
    case "unreachable":
      return `${name} does not answer (${answer.cause})`;
    case "foreign":
      return `${name} is not there (${answer.fact})`;
    default:
      return name;
  }
}

function standbyWarning(snapshot: ClusterSnapshot): string {
  const leader = leaderName(snapshot);
  return leader !== undefined && standbys(snapshot).length === 0
    ? `; no standby can take over if ${leader} fails`
    : "";
}

/** Masters whose command fails repeatedly; without a leader, also masters in their cool-down. */
function failing(snapshot: ClusterSnapshot): AnsweringMaster[] {
  const hasLeader = leaderName(snapshot) !== undefined || reportedLeaders(snapshot).length > 0;
  const isRetrying = ({ status }: AnsweringMaster) => {
    const command = commandOf(status);
    return command?.kind === "waiting" ||
      command?.kind !== "cooling-down" && command?.reason !== undefined ||
      (command?.kind === "starting" || command?.isReady === false) && (command.restarts ?? 0) > 0;
  };
  const masters = answering(snapshot);
  return [
    ...masters.filter((master) => isRetrying(master) || hasLostCommand(master.status)),
    ...(hasLeader ? [] : masters.filter(isCoolingDown)),
  ];
}

function isCoolingDown({ status }: AnsweringMaster): boolean {
  return status.command?.kind === "cooling-down";
}

function failure({ name, status }: AnsweringMaster): string {
  if (hasLostCommand(status)) return `${name} (${status.fitness?.reason})`;
  return `${name} (${commandFailure(commandOf(status) ?? { kind: "unknown" })})`;
}

/** States an error that several hosts share once, although they are at different points of their attempts. */
function unitFailures(masters: readonly AnsweringMaster[]): string {
  const byError = Map.groupBy(masters, ({ name, status }) => {
    const { checkError, lastEnd } = commandOf(status) ?? {};
    return checkError ? `last check: ${checkError}` : lastEnd ?? name;
  });
  return listedInFull(
    [...byError].map(([error, same]) =>
      same.length > 1
        ? `${listedInFull(same.map(({ name }) => name))} (${error})`
        : failure(same[0]!)
    ),
  );
}

function disconnection({ name, status: { role, connection } }: AnsweringMaster): string {
  const fact = `${name} has no connection to ZooKeeper (${connection.kind})`;
  return role === "leader"
    ? `${fact} and leads only until its lease ends`
    : `${fact} and cannot lead`;
}

/** A route with several next hops has no interface, and gets no command. The next report has those that do not fit. */
function routeCommands(routes: readonly string[]): string {
  // An IPv6 route can have lost only its source. An IPv4 route must stay in front of the host's own.
  return routes.filter((route) => route.includes(" dev ")).map((route) =>
    `ip route ${route.split(" ")[0]!.includes(":") ? "replace" : "prepend"} ${
      route.split(" ").map(quoted).join(" ")
    }`
  ).reduce(
    (all, one) => all.length + one.length > MAX_COMMANDS ? all : all ? `${all}; ${one}` : one,
    "",
  );
}
