import type { ClusterStatus } from "../../../diagnosis/cluster_status.ts";
import type { Failover } from "../../../diagnosis/collect/failovers.ts";
import {
  isDownForMaintenance,
  maintenanceLines,
} from "../../../diagnosis/rules/maintenance_rules.ts";
import { protectionLines } from "../../../diagnosis/rules/protection_rules.ts";
import { sharingNote } from "../../../diagnosis/rules/standby_state.ts";
import { stateName } from "../../../diagnosis/ensemble/server_state.ts";
import {
  actingLeader,
  answering,
  type ClusterSnapshot,
  type MasterAnswer,
  masterRole,
  type MasterSnapshot,
  publishedLeader,
  type ServerSnapshot,
  withEpoch,
} from "../../../diagnosis/snapshot.ts";
import type { WorkerCount } from "../../../diagnosis/collect/worker_count.ts";
import { formatHostPort } from "../../../config/values/host_port.ts";
import { ADD_COMMAND, lacksCommand } from "../../../diagnosis/preflight/missing_command.ts";
import { describeFailedSwitchover } from "../../../election/history.ts";
import { programSuffix } from "../../../supervisor/program_words.ts";
import { gapText } from "../../../election/history_gaps.ts";
import type { FilesStatus } from "../../../state/status.ts";
import {
  type Cell,
  compactTable,
  formatSize,
  type Paint,
  styledTitles,
  table,
} from "../../../base/text/table.ts";
import { PLAIN, type Style } from "../../../base/text/style.ts";
import { shortText } from "../../../base/text/printable.ts";
import { counted, listed } from "../../../base/text/phrases.ts";
import { findMaintenance } from "../../../election/maintenance.ts";
import { judgeFailover } from "../../../diagnosis/failover.ts";
import { judgeService } from "../../../diagnosis/service.ts";
import type { ServiceStatus } from "../../../api/cluster_document.ts";
import { type Finding, hasTrait } from "../../../diagnosis/rules/finding.ts";
import { RULES, ungrouped } from "../../../diagnosis/rules/diagnosis.ts";
import { serverNotes } from "../../../diagnosis/ensemble/versions.ts";
import { fencingSummary } from "../../../diagnosis/rules/fencing_rules.ts";

/** The first line of status and doctor. */
export function serviceLine(snapshot: ClusterSnapshot, style: Style = PLAIN): string {
  const masters = [actingLeader(snapshot), ...answering(snapshot)];
  const program = masters.find(Boolean)?.status.program ?? snapshot.program;
  return paintService(judgeService(snapshot), style) + programSuffix(program);
}

/** The sentence in the color of the state. */
export function paintService({ state, sentence }: ServiceStatus, style: Style): string {
  if (state === "up") return style.good(sentence);
  return state === "down" ? style.bad(sentence) : style.doubtful(sentence);
}

export function failoverLine(snapshot: ClusterSnapshot): string {
  return `failover: ${judgeFailover(snapshot).sentence}`;
}

/** What follows the first line and the findings: the tables, further facts, and the summary. */
export function formatTables({ snapshot }: ClusterStatus, style: Style = PLAIN): string {
  return [...tables(snapshot, style), [...factLines(snapshot), summary(snapshot)].join("\n")].join(
    "\n\n",
  );
}

/** The masters, the units, the workers, the ZooKeeper servers and the last failovers. */
export function tables(snapshot: ClusterSnapshot, style: Style): string[] {
  const { masters, workers, servers, failovers = [] } = snapshot;
  return [
    compactTable(
      MASTER_TITLES,
      masters.map((master) => masterRow(master, snapshot)),
      masterPaint(masters, style),
    ),
    ...unitTable(snapshot, style),
    ...(workers?.hosts.length || workers?.others.size ? [workerTable(workers, style)] : []),
    ...(servers === undefined ? [] : [serverTable(servers, style)]),
    ...(failovers.length === 0 ? [] : [failoverTable(failovers, style)]),
  ];
}

export function factLines(snapshot: ClusterSnapshot): string[] {
  const files = actingLeader(snapshot)?.status.state?.files;
  const isUsual = answering(snapshot).every(({ status }) =>
    status.command?.protection !== "subreaper"
  );
  return [
    ...programLine(snapshot),
    ...maintenanceLines(snapshot),
    ...isUsual ? [] : protectionLines(snapshot),
    ...fencingLine(snapshot),
    ...(files === undefined ? [] : [filesLine(files)]),
  ];
}

/** `masterd history` has the others. */
const SHOWN_LEADERSHIPS = 3;

const MASTER_TITLES = [
  "MASTER",
  "ROLE",
  "EPOCH",
  "LEASE",
  "SESSION",
  "COMMAND",
  "PID",
  "VERSION",
  "MEMORY",
  "",
];
const ROLE_COLUMN = MASTER_TITLES.indexOf("ROLE");

function masterPaint(masters: readonly MasterSnapshot[], style: Style): Paint {
  return (cell, { column, row }) => {
    if (row < 0) return style.heading(cell);
    if (column !== ROLE_COLUMN) return cell;
    const role = shownRole(masters[row]!.answer);
    if (role === "leader") return style.good(cell);
    if (role === "standby") return cell;
    return role === "unreachable" || role === "foreign" ? style.bad(cell) : style.doubtful(cell);
  };
}

/** Formats host, port and role of each master in conf/masters, in the order of the file. */
export function formatRoles({ snapshot: { masters } }: ClusterStatus): string {
  return masters.flatMap(({ expected, answer }) => {
    if (expected === undefined) return [];
    return [[expected.host, expected.linePort, masterRole(answer)].join("\t")];
  }).join("\n");
}

export function formatJson(status: ClusterStatus): string {
  const { snapshot } = status;
  const findings = ungrouped(status.findings);
  const { clusterId, mode, election: { pause }, masters, workers, failovers } = snapshot;
  return JSON.stringify({
    isWell: isWell(status),
    paused: pause ?? null,
    maintenance: snapshot.election.maintenance,
    programStopped: snapshot.election.programStop,
    failback: actingLeader(snapshot)?.status.failback,
    clusterId,
    highAvailability: mode,
    leader: leaderJson(snapshot),
    masters: masters.map((master) => masterJson(master, snapshot)),
    workers: workers === undefined ? null : {
      registered: workers.registered,
      hosts: workers.hosts,
      others: [...workers.others].map(([host, registered]) => ({ host, registered })),
    },
    failovers: failovers ?? null,
    files: actingLeader(snapshot)?.status.state?.files,
    program: actingLeader(snapshot)?.status.program,
    virtualIps: actingLeader(snapshot)?.status.virtualIps,
    servers: snapshot.servers?.map((server) => ({ ...server, state: stateName(server.state) })),
    fencing: fencingSummary(snapshot),
    service: judgeService(snapshot),
    failover: judgeFailover(snapshot),
    verdict: findings[0],
    findings,
    problems: isWell(status) ? [] : problemsJson(status),
    notes: notesOf(snapshot),
  });
}

export function isWell({ problems }: ClusterStatus): boolean {
  return problems.every(({ name }) => hasTrait(RULES, name, "exits-0"));
}

function problemsJson({ snapshot, problems }: ClusterStatus): { kind: string; message: string }[] {
  const all = problems.map(({ name, kind = name, sentence }) => ({ kind, message: sentence }));
  if (snapshot.workers !== undefined || !snapshot.expectedWorkers) return all;
  const message = "workers: no leader reports which are registered";
  return [...all, { kind: "workers-unknown", message }];
}

/** The findings as `masterd doctor` prints them, without the advice. */
export function problemLines({ findings }: ClusterStatus): string[] {
  return findings.filter(({ severity }) => severity !== "ok")
    .flatMap((
      { severity, sentence, consequences },
    ) => [`${severity}: ${sentence}`, ...consequenceLines(consequences)]);
}

export function consequenceLines(consequences: readonly Finding[] = []): string[] {
  return consequences.map(({ sentence }) => `  - ${sentence}`);
}

/** Facts that operators should know, although they are not problems. */
export function notesOf(snapshot: ClusterSnapshot): string[] {
  const { workers } = snapshot;
  const idle = lacksCommand(actingLeader(snapshot)?.status)
    ? [`the leader runs no command. ${ADD_COMMAND}`]
    : [];
  const assumptions = (workers?.hosts ?? []).filter(({ assumed }) => assumed.length > 0).map(
    ({ host, assumed }) =>
      `worker host ${host}: assumed to be the one that registered as ${assumed.join(", ")}, ` +
      "a name that cannot be resolved here",
  );
  const sharing = sharingNote(snapshot);
  const { failback, failsafe } = actingLeader(snapshot)?.status ?? {};
  const others = [
    sharing,
    failback?.inMs && `failback to ${failback.to} in ${Math.ceil(failback.inMs / 1000)} s`,
    failsafe?.kind === "off" && isDownForMaintenance(snapshot) &&
    `failsafe mode is off: ${failsafe.problem}`,
  ].filter((note) => typeof note === "string");
  return [...idle, ...others, ...assumptions, ...serverNotes(snapshot)];
}

function programLine(snapshot: ClusterSnapshot): string[] {
  const { program, units, command, virtualIps } = actingLeader(snapshot)?.status ?? {};
  const pid = command?.pid === undefined ? "" : ` (PID ${command.pid})`;
  const { addresses } = judgeService(snapshot);
  const isInFirstLine = virtualIps?.every((address) => addresses.includes(address));
  const parts = [
    !units && program && `program: ${program}${pid}`,
    virtualIps && !isInFirstLine && `virtual IP: ${listed(virtualIps)}`,
  ].filter(Boolean);
  return parts.length === 0 ? [] : [parts.join("; ")];
}

function fencingLine(snapshot: ClusterSnapshot): string[] {
  const fencing = fencingSummary(snapshot);
  return fencing ? [`fencing: ${fencing.agent}${fencing.isComplete ? "" : " (incomplete)"}`] : [];
}

function unitTable(snapshot: ClusterSnapshot, style: Style): string[] {
  const masters = answering(snapshot);
  const units = new Set(
    masters.flatMap(({ status }) => status.units ?? []).map(({ name }) => name),
  );
  const rows = [...units].map((
    unit,
  ) => [
    unit,
    ...masters.map(({ status }) =>
      status.unitStep?.unit === unit
        ? status.unitStep.kind
        : status.units?.find(({ name }) => name === unit)?.state
    ),
  ]);
  const resource = masters.find(({ status }) => status.drbd)?.status.drbd?.resource;
  if (resource !== undefined) {
    const states = masters.map(({ status: { drbd } }) =>
      drbd && `${drbd.role}, ${drbd.disk}` +
        // DRBD keeps calling a replica UpToDate while its peer writes without it.
        (drbd.disk === "UpToDate" && !drbd.isCurrent ? ", may be stale" : "")
    );
    rows.unshift([`DRBD ${resource}`, ...states]);
  }
  return rows.length === 0
    ? []
    : [table(["UNIT", ...masters.map(({ name }) => name)], rows, styledTitles(style))];
}

function serverTable(servers: readonly ServerSnapshot[], style: Style): string {
  const rows = servers.map((
    { name, state, isWitness },
  ) => [name, stateName(state), isWitness ? "witness" : ""]);
  return table(["ZOOKEEPER", "STATE", ""], rows, styledTitles(style));
}

function masterRow(master: MasterSnapshot, snapshot: ClusterSnapshot): Cell[] {
  const { name, answer } = master;
  const { leader, node, role, connection, command } = answer.kind === "master" ? answer.status : {};
  const { epoch, leaseLeftMs = null } = role === "leader" ? leader ?? {} : {};
  const lease = leaseLeftMs === null ? null : `${(leaseLeftMs / 1000).toFixed(1)} s`;
  const bytes = command?.memoryBytes;
  const memory = bytes === undefined ? null : `${Math.round(bytes / 2 ** 20)} MiB`;
  return [
    ...[name, shownRole(answer), epoch, lease, connection?.kind, command?.kind],
    ...[node?.pid, node?.version, memory, remark(master, snapshot)],
  ];
}

function remark(
  { name, expected, host, port, answer }: MasterSnapshot,
  { election }: ClusterSnapshot,
): string {
  const remarks: string[] = [];
  if (findMaintenance(election.maintenance, name)) remarks.push("in maintenance");
  if (findMaintenance(election.removals, name)) remarks.push("removed");
  if (answer.kind === "master" && answer.status.priority) {
    remarks.push(`priority ${answer.status.priority}`);
  }
  if (answer.kind === "master" && answer.status.hostCheck) {
    remarks.push(`host check ${answer.status.hostCheck.kind}`);
  }
  if (answer.kind === "foreign") remarks.push(answer.fact);
  if (answer.kind === "unreachable") remarks.push(answer.cause);
  if (expected === undefined) remarks.push("not in conf/masters");
  else if (port !== undefined && expected.ports.length > 0 && !expected.ports.includes(port)) {
    remarks.push(`port in conf/masters: ${expected.ports[0]}`);
  }
  if (answer.kind === "master" && answer.status.node.host.toLowerCase() !== host.toLowerCase()) {
    remarks.push(`uses the host name ${answer.status.node.host}`);
  }
  return remarks.join("; ");
}

/** Scripts know only the roles of the API, in which an elected master is a standby. */
function shownRole(answer: MasterAnswer): string {
  return answer.kind === "master" && answer.status.isElected ? "elected" : roleOf(answer);
}

function roleOf(answer: MasterAnswer): string {
  return answer.kind === "master" ? answer.status.role ?? "unknown" : answer.kind;
}

function workerTable({ hosts, others }: WorkerCount, style: Style): string {
  const rows = hosts.map(({ host, expected, registered, assumed }) => [
    host,
    registered,
    expected,
    assumed.length === 0 ? "" : `as ${assumed.join(", ")}`,
  ]);
  const more = [...others].map((
    [host, registered],
  ) => [host, registered, null, "not in conf/workers"]);
  const paint: Paint = (cell, { column, row }) => {
    if (row < 0) return style.heading(cell);
    const { registered, expected } = hosts[row] ?? { registered: 0, expected: 0 };
    return column === 1 && registered < expected ? style.bad(cell) : cell;
  };
  return compactTable(["WORKERS ON", "REGISTERED", "OF", ""], [...rows, ...more], paint);
}

function failoverTable(failovers: readonly Failover[], style: Style): string {
  const rows = failovers.slice(0, SHOWN_LEADERSHIPS).map((
    { host, port, epoch, publishedAt, gapMs, maxGapMs, cause, failedTarget },
  ) => [
    port === null ? host : formatHostPort({ host, port }),
    epoch,
    publishedAt,
    gapText({ gapMs, maxGapMs }),
    cause,
    describeFailedSwitchover({ failedTarget }),
  ]);
  return compactTable(
    ["LED BY", "EPOCH", "FROM", "GAP BEFORE", "CAUSE", ""],
    rows,
    styledTitles(style),
  );
}

/** The leader and the number of workers, in one line. */
export function summary(snapshot: ClusterSnapshot): string {
  const { clusterId, expectedWorkers, workers } = snapshot;
  const leader = actingLeader(snapshot);
  const cluster = `cluster ${shortText(clusterId)}`;
  if (leader === undefined) {
    const published = publishedLeader(snapshot);
    if (published === undefined) return `${cluster}: no leader was found`;
    return published.isMasterd
      ? `${cluster}: ${withEpoch(published)} is published as the leader, but does not confirm it`
      : `${cluster}: a program other than masterd leads, at ${published.name}`;
  }
  const { name, status } = leader;
  const registered = `${workers?.registered ?? 0} registered, ${expectedWorkers ?? 0} expected`;
  const leads = status.leader?.epoch ? `leads (epoch ${status.leader.epoch})` : "leads";
  const hasWorkers = Boolean(workers?.registered || expectedWorkers);
  return `${cluster}: ${name} ${leads}${hasWorkers ? `; workers: ${registered}` : ""}`;
}

function filesLine({ count, bytes, saveAgeMs }: FilesStatus): string {
  return `${counted(count, "file")} (${formatSize(bytes)}) saved ${
    (saveAgeMs / 1000).toFixed(1)
  } s ago`;
}

function leaderJson(snapshot: ClusterSnapshot) {
  const acting = actingLeader(snapshot);
  const published = snapshot.election.leader;
  if (acting === undefined && published === undefined) return null;
  const known = acting?.status.leader;
  const { host, webuiPort, epoch } = published?.details ?? {};
  return {
    host: acting?.host ?? host ?? null,
    port: acting?.port ?? webuiPort ?? null,
    address: published?.address ?? known?.address ?? "",
    leaderSessionId: published?.leaderSessionId ?? known?.leaderSessionId ?? null,
    epoch: known?.epoch ?? (epoch === undefined ? null : String(epoch)),
    leaseLeftMs: known?.leaseLeftMs ?? null,
    isAnswering: acting !== undefined,
  };
}

function masterJson(master: MasterSnapshot, snapshot: ClusterSnapshot) {
  const { host, port, isListed, isRegistered, answer } = master;
  const place = { host, port: port ?? null, role: roleOf(answer) };
  const facts = { isListed, isRegistered, remark: remark(master, snapshot) || null };
  if (answer.kind !== "master") return { ...place, epoch: null, ...facts };
  const { role, leader, node, connection, command } = answer.status;
  const { pid, version, startedAt, rpcPort } = node;
  const isLeader = role === "leader";
  return {
    ...place,
    epoch: isLeader ? leader?.epoch ?? null : null,
    leaseLeftMs: isLeader ? leader?.leaseLeftMs ?? null : null,
    pid,
    version,
    startedAt,
    rpcPort,
    priority: answer.status.priority,
    hostCheck: answer.status.hostCheck,
    fitness: answer.status.fitness,
    isElected: answer.status.isElected,
    connection: connection.kind,
    command: command?.kind ?? null,
    commandPid: command?.pid,
    units: answer.status.units,
    unitStep: answer.status.unitStep,
    drbd: answer.status.drbd,
    protection: command?.protection,
    commandMemoryBytes: command?.memoryBytes,
    ...facts,
  };
}
