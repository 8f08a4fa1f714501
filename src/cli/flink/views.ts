import { delay } from "../../base/async/delay.ts";
import { duration } from "../../base/text/phrases.ts";
import { type Style, styleFor } from "../../base/text/style.ts";
import { type Cell, styledTitles, table } from "../../base/text/table.ts";
import { formatProblem } from "../../base/config_error.ts";
import type { Finding } from "../../diagnosis/rules/finding.ts";
import { isSameName } from "../../diagnosis/text.ts";
import { copiedKeysHere } from "../../flink/copied_keys.ts";
import { diagnoseFlink, needsOperator } from "../../flink/diagnosis.ts";
import { warningsOf } from "../../flink/review.ts";
import { judgeFlinkService } from "../../flink/service.ts";
import { FlinkCollector, type FlinkSnapshot } from "../../flink/snapshot.ts";
import { isWell, statusDocument } from "../../flink/status_document.ts";
import type { SupervisorReport } from "../../flink/supervisor_report.ts";
import { writeLine } from "../byte_streams.ts";
import type { CommandContext } from "../command_context.ts";
import { targetOf } from "../commands/switchover/switchover.ts";
import { serverNotes } from "../../diagnosis/ensemble/versions.ts";
import { bootNote, findingLines } from "../commands/doctor/report.ts";
import { EXIT_FAILED, EXIT_OK, EXIT_TRY_AGAIN, EXIT_UNREACHABLE } from "../../base/exit_codes.ts";
import { interruptible } from "../interruption.ts";
import { LiveScreen, ProgressLine } from "../screen.ts";
import { paintService } from "../commands/status/report.ts";
import { showWaiting, waitOf } from "../commands/status/waiting.ts";
import { checkServers } from "../doctor_servers.ts";
import { masterdForFlink } from "../../flink/host_control.ts";

const WATCH_INTERVAL_MS = 1000;

/** Prints JobManagers, TaskManagers and jobs. */
export function status(context: CommandContext): Promise<number> {
  const { options } = context;
  const waitMs = waitOf(options);
  return inspect(
    context,
    (cluster, signal) =>
      options.flag("watch")
        ? watch(cluster, { isJson: options.flag("json"), context, signal })
        : showStatus(cluster, { context, waitMs }),
  );
}

/** Prints the status, with `waitMs` as soon as the cluster is healthy; returns the exit code. After a start, it does not wait for a cluster that cannot become healthy. */
export async function showStatus(
  cluster: FlinkCollector,
  { context, waitMs, isStart }: { context: CommandContext; waitMs?: number; isStart?: boolean },
): Promise<number> {
  const { options } = context;
  using line = new ProgressLine(context.terminal);
  const hasCrashed = crashDetector();
  const snapshot = await cluster.until((snapshot) => {
    const diagnosis = diagnoseFlink(snapshot);
    showWaiting(diagnosis, line);
    if (isStart && (hasCrashed(snapshot) || needsOperator(snapshot, diagnosis))) return true;
    return diagnosis.obstacles.length === 0 || snapshot.application?.end !== undefined;
  }, { timeoutMs: waitMs ?? 0 });
  line.show("");
  const { findings, obstacles } = diagnoseFlink(snapshot);
  const style = styleFor(context);
  if (options.flag("json")) context.print(toJson(snapshot, findings));
  else if (options.flag("roles")) context.print(roleLines(snapshot));
  else {
    const isBrief = context.isBrief && isWell(findings);
    context.print(serviceLine(snapshot, style));
    if (isWell(findings)) context.print(findings[0]!.sentence);
    else if (isStart) context.printError(findingLines(findings, style).join("\n"));
    else for (const { sentence } of findings) context.printError(`masterd: ${sentence}`);
    for (const note of serverNotes(snapshot)) context.printError(`masterd: note: ${note}`);
    if (!isBrief) context.print(`\n${tables(snapshot, style)}`);
  }
  if (waitMs !== undefined && !snapshot.application?.end) {
    return obstacles.length === 0 ? EXIT_OK : EXIT_TRY_AGAIN;
  }
  return exitCode(snapshot, options.flag("roles") ? [] : findings);
}

/** Detects a crash loop that continues. Earlier crashes do not count, because their cause may have been fixed. */
function crashDetector(): (snapshot: FlinkSnapshot) => boolean {
  const first = new Map<string, number>();
  return ({ jobManagers, taskManagers }) =>
    [...jobManagers, ...taskManagers].filter(({ name, supervisor }) => {
      if (supervisor === undefined) return false;
      // Unlike the number of restarts, this changes together with the cause.
      const { crashLoop = 0 } = supervisor;
      first.set(name, Math.min(crashLoop, first.get(name) ?? Infinity));
      return crashLoop > first.get(name)!;
    }).length > 0;
}

/** Prints the problems of the cluster and what to do about them. */
export function doctor(context: CommandContext): Promise<number> {
  const { configuration } = context.flink!;
  const name = targetOf(context.options, configuration.rest.port);
  return inspect(context, async (cluster, signal) => {
    const collecting = cluster.collect();
    const call = { context, configuration, commandOf: masterdForFlink, signal };
    const servers = await checkServers(collecting, call);
    const snapshot = { ...await collecting, ...servers };
    const findings = [
      ...diagnoseFlink(snapshot).findings,
      ...name ? [prospect(name, snapshot)] : [],
    ];
    const style = styleFor(context);
    const withoutUnit = [...snapshot.jobManagers, ...snapshot.taskManagers]
      .filter(({ supervisor }) => supervisor?.startsAtBoot === false);
    context.print(
      context.options.flag("json") ? toJson(snapshot, findings) : [
        serviceLine(snapshot, style),
        ...findingLines(findings, style),
        ...bootNote(withoutUnit),
        ...serverNotes(snapshot).map((note) => `note: ${note}`),
      ].join("\n"),
    );
    for (
      const warning of [
        ...context.flink!.refusals,
        ...warningsOf(context.flink!),
        ...await copiedKeysHere(context.flink!),
      ]
    ) {
      context.printError(`masterd: warning: ${formatProblem(warning)}`);
    }
    return exitCode(snapshot, findings);
  });
}

function prospect(name: string, { jobManagers }: FlinkSnapshot): Finding {
  const role = jobManagers.find((other) => isSameName(other.name, name))?.role;
  return {
    name: "candidate",
    severity: role === "leader" || role === "standby" ? "ok" : "warning",
    sentence: role ? `The role of ${name} is: ${role}` : `conf/masters does not list ${name}`,
    advice: null,
  };
}

async function inspect(
  context: CommandContext,
  show: (cluster: FlinkCollector, signal: AbortSignal) => Promise<number>,
): Promise<number> {
  return await interruptible(context, async (signal) => {
    await using cluster = new FlinkCollector(context.flink!, { signal });
    return await show(cluster, signal);
  }, () => undefined);
}

async function watch(
  cluster: FlinkCollector,
  { isJson, context, signal }: { isJson: boolean; context: CommandContext; signal: AbortSignal },
): Promise<number> {
  using screen = context.screen && !isJson ? new LiveScreen(context.screen) : undefined;
  for (let last = "";; await delay(WATCH_INTERVAL_MS, { signal })) {
    const snapshot = await cluster.collect();
    const { findings } = diagnoseFlink(snapshot);
    const sentences = [judgeFlinkService(snapshot), ...findings].map(({ sentence }) => sentence);
    screen?.show([...sentences, "", ...tables(snapshot, styleFor(context)).split("\n")]);
    const line = isJson ? toJson(snapshot, findings) : sentences.join("; ");
    if (screen || line === last) continue;
    last = line;
    if (!await writeLine(context.output, isJson ? line : `${new Date().toISOString()} ${line}`)) {
      return EXIT_OK;
    }
  }
}

function serviceLine(snapshot: FlinkSnapshot, style: Style): string {
  return paintService(judgeFlinkService(snapshot), style);
}

function tables({ jobManagers, taskManagers, jobs = [] }: FlinkSnapshot, style: Style): string {
  const section = (titles: string[], rows: Cell[][]) =>
    rows.length === 0 ? [] : [table(titles, rows, styledTitles(style))];
  const runs = (report?: SupervisorReport) => [report?.pid, report?.restarts, report?.lastExit];
  const hasPorts = jobManagers.some(({ supervisor }) => supervisor?.statusPort);
  const hasLeases = jobManagers.some(({ supervisor }) => supervisor?.leaseMs);
  // A kill is the last exit.
  const freezeOf = (report?: SupervisorReport) =>
    report?.interruption?.isFreeze ? report.interruption.what : undefined;
  const hasFreezes = jobManagers.some(({ supervisor }) => freezeOf(supervisor));
  const runTitles = ["PID", "RESTARTS", "LAST EXIT"];
  return [
    ...section(
      [
        "JOBMANAGER",
        "ROLE",
        "FAST FAILOVER",
        ...hasLeases ? ["LEASE"] : [],
        ...hasPorts ? ["STATUS PORT"] : [],
        ...runTitles,
        ...hasFreezes ? ["LAST FREEZE"] : [],
      ],
      jobManagers.map((
        { name, role, hasFastFailover: isFast, supervisor },
      ) => [
        name,
        role,
        isFast === undefined ? undefined : isFast ? "yes" : "no",
        ...hasLeases ? [supervisor?.leaseMs && duration(supervisor.leaseMs)] : [],
        ...hasPorts ? [supervisor?.statusPort] : [],
        ...runs(supervisor),
        ...hasFreezes ? [freezeOf(supervisor)] : [],
      ]),
    ),
    ...section(
      ["TASKMANAGER", "STATE", "SLOTS", "FREE", ...runTitles],
      taskManagers.map((
        { name, state, slots, freeSlots, supervisor },
      ) => [name, state, slots, freeSlots, ...runs(supervisor)]),
    ),
    ...section(
      ["JOB", "STATE", "TASKS", "LAST CHECKPOINT", "ID"],
      jobs.map((
        { name, state, tasks, checkpoint, id },
      ) => [name, state, `${tasks.running}/${tasks.total}`, checkpoint, id]),
    ),
  ].join("\n\n");
}

function roleLines({ jobManagers }: FlinkSnapshot): string {
  return jobManagers.map(({ host, port, role }) =>
    [host, port, role === "starting" || role === "unknown" ? "other" : role].join("\t")
  ).join("\n");
}

function toJson(snapshot: FlinkSnapshot, findings: readonly Finding[]): string {
  return JSON.stringify(statusDocument(snapshot, findings));
}

function exitCode({ election, jobManagers }: FlinkSnapshot, findings: readonly Finding[]): number {
  if (election.kind !== "seen" && jobManagers.every(({ failure }) => failure)) {
    return EXIT_UNREACHABLE;
  }
  return isWell(findings) ? EXIT_OK : EXIT_FAILED;
}
