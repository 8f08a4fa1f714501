import * as v from "valibot";
import { Flag, orAbsent, orNull, Printable, validItems } from "../../base/schema.ts";
import { shortText } from "../../base/text/printable.ts";
import { applyRules, type Finding, RULES } from "../../diagnosis/rules/diagnosis.ts";
import { answering, type ClusterSnapshot, leaderName } from "../../diagnosis/snapshot.ts";
import type { NotifyEvent } from "./event.ts";
import { isIsolated, repeatsAlarm } from "./isolation.ts";
import { isOut, LongOutage, Outage } from "./long_outage.ts";
import { INVALID_CONFIGURATION, PlannedWork, remainingWarnings } from "./planned_work.ts";
import type { ServiceStatus } from "../../api/cluster_document.ts";
import { hasTrait, type Rule, withConsequences } from "../../diagnosis/rules/finding.ts";
import { FILES_LEFT_BEHIND } from "../../diagnosis/rules/files_rules.ts";
import { invalidDaemons } from "../../diagnosis/rules/drift_rules.ts";
import { withoutMaintenance } from "../../diagnosis/rules/maintenance_rules.ts";

const SEVERITIES = ["ok", "warning", "critical"] as const;
const MAX_PROBLEMS = 100;

export type Leader = v.InferOutput<typeof Leader>;
const Leader = v.object({ sessionId: Printable, name: Printable, epoch: orNull(Printable) });

/** What the events so far have said. An event is due when the cluster differs from it. */
export type Announced = v.InferOutput<typeof Announced>;
export const Announced = v.object({
  /** The last leader, also while there is none. */
  leader: orNull(Leader),
  isLeaderless: Flag,
  verdict: v.object({
    name: Printable,
    severity: v.picklist(SEVERITIES),
    problems: validItems(Printable, MAX_PROBLEMS),
    /** Its event had the severity `info`. If the problems outlast the planned work, they are announced again. */
    isPlanned: orAbsent(v.boolean()),
    /** The warnings that were sent with their real severity, and still last. May be absent in a stored record. */
    warned: orAbsent(validItems(Printable, MAX_PROBLEMS)),
  }),
  outage: orAbsent(Outage),
});

export const NOTHING_ANNOUNCED: Announced = {
  leader: null,
  isLeaderless: false,
  verdict: { name: "well", severity: "ok", problems: [] },
};

/** What a master knows at one moment. */
export interface Observation {
  /** `own`: this master leads. `unconfirmed`: the published leader has not answered. */
  leadership:
    | { kind: "own" | "other" | "unconfirmed"; leader: Leader }
    | { kind: "none" | "unknown"; leader?: undefined };
  service: ServiceStatus;
  /** The first is the verdict. Undefined while they are not collected. */
  findings: readonly Finding[] | undefined;
  /** The findings and the nodes that they name, so that a second failure is a change, too. */
  problems: readonly string[];
  /** Of the findings, unless they are those of masters. */
  rules?: readonly Pick<Rule, "name" | "traits">[];
  /** Whether this master reports changes of the verdict. Masters can disagree, so normally only one does. */
  reportsVerdict: boolean;
  /** Whether an operation such as a rolling restart or a switchover is running. */
  isOperating?: boolean;
  /** Whether this master reaches neither ZooKeeper nor another master. */
  isIsolated?: boolean;
}

const REPORTED_RULES = RULES.filter(({ traits }) => !traits?.includes("never-notified"));

/** Puts tolerated warnings last. They can last for days, and would hide the loss of a standby meanwhile. */
export function judge(
  snapshot: ClusterSnapshot,
): Pick<Observation, "findings" | "problems" | "isIsolated"> {
  const { findings: all, obstacles } = applyRules(snapshot, REPORTED_RULES);
  const critical = all.filter(({ severity }) => severity === "critical");
  const findings = [...new Set([...critical, ...obstacles, ...all])];
  const nodes = [...snapshot.masters, ...snapshot.servers ?? []].map(({ name }) => name);
  // The workers of a lost host are missed later than its master.
  const problems = findings
    .filter((one, index) =>
      index === 0 ? one.severity !== "ok" : hasTrait(RULES, one.name, "always-notified") ||
        obstacles.includes(one) && one.name !== "remarks"
    )
    .flatMap((one) => [one, ...one.consequences?.filter(namesFailedNodes) ?? []])
    .flatMap(({ name, sentence }) => {
      if (name === FILES_LEFT_BEHIND.name) return [name, ...lossesOfFiles(snapshot)];
      // Other findings name whichever master leads, or change the servers that they name during one outage.
      if (!namesFailedNodes({ name })) return [name];
      // That sentence also names a leader that has no standby left.
      const healthy = name === "masters-missing" ? leaderName(snapshot) : undefined;
      const named = nodes.filter((node) => node !== healthy && sentence.includes(node));
      return [name, ...named.map((node) => shortText(`${name} ${node}`))];
    });
  if (invalidDaemons(withoutMaintenance(snapshot)).length > 0) problems.push(INVALID_CONFIGURATION);
  return { findings, problems, isIsolated: isIsolated(snapshot) };
}

/** That warning can stand for days, and must not hide the next loss. The paths of backups differ at their end. */
function lossesOfFiles(snapshot: ClusterSnapshot): string[] {
  return answering(snapshot).flatMap(({ name, status: { filesLeftBehind = [] } }) =>
    filesLeftBehind.map((path) =>
      shortText(`${FILES_LEFT_BEHIND.name} ${name} ${path.slice(-100)}`)
    )
  );
}

function namesFailedNodes({ name }: Pick<Finding, "name">): boolean {
  return hasTrait(RULES, name, "names-nodes");
}

/** A service that is not up counts as a problem, so that each lasting change of its state is an event. */
function withService(problems: readonly string[], { state }: ServiceStatus): string[] {
  const others = problems.filter((problem) => !problem.startsWith("service "));
  return (state === "up" ? others : [`service ${state}`, ...others]).slice(0, MAX_PROBLEMS);
}

/** The rules may find nothing although the service is not known to work, for example before a leader has answered. */
function findingsOf({ findings, service }: Observation): readonly Finding[] | undefined {
  if (findings?.[0]?.severity !== "ok" || !isOut(service)) return findings;
  return [{
    name: `service-${service.state}`,
    severity: service.state === "down" ? "critical" : "warning",
    sentence: "The cause is not known",
    advice: "Run `masterd doctor`",
  }];
}

/** The critical finding that an event would be about. */
function criticalCause(kind: ChangeKind, observation: Observation): string | undefined {
  const verdict = kind === "leader" ? undefined : findingsOf(observation)?.[0];
  return verdict?.severity === "critical" ? verdict.name : undefined;
}

function isAnnouncedState(
  { verdict: { problems } }: Announced,
  state: ServiceStatus["state"],
): boolean {
  return (problems.find((one) => one.startsWith("service ")) ?? "service up") ===
    `service ${state}`;
}

function warnedOf({ warned, isPlanned, severity, problems }: Announced["verdict"]): string[] {
  return warned ?? (severity === "warning" && !isPlanned ? problems : []);
}

export type ChangeKind = Exclude<NotifyEvent["event"], "fence" | "test">;

/** How long a condition must last. Failovers and restarts of a master pass through shorter ones. */
export const SETTLE_MS = 5000;
/** The time for a new leader to report itself. It may have no notify command. */
const OTHER_LEADER_MS = 2000;
/** A problem that comes and goes is reported if it exists for more than a fifth of the time. */
const RECOVERY_WEIGHT = 0.25;
/** Limits the weight of one observation, for example after a freeze. */
const MAX_STEP_MS = 1000;
/** The end of a problem that was reported this often must last longer. */
const FLAPPING = { count: 3, withinMs: 600_000, settleMs: 60_000 };
const RATE = { burst: 20, intervalMs: 30_000 };

/** Decides when an event is due. A change that has to wait is not lost: the next event describes the state by then. */
export class ChangeDetector {
  readonly #work = new PlannedWork();
  readonly #outage = new LongOutage();
  /** Whether planned work explains the last observation. */
  #isPlanned = false;
  #serviceState: ServiceStatus["state"] | undefined;
  #observedAt: number | undefined;
  #leaderChange: { key: string; since: number } | undefined;
  /** For how long the verdict has been another one that is not better. */
  #worseMs = 0;
  /** The same, but only while no planned work explains it. The reboot of a host also makes others reconnect. */
  #unplannedMs = 0;
  #betterMs = 0;
  #recentVerdicts: { name: string; at: number }[] = [];
  /** When the whole burst of the rate limit is available again. */
  #restedAt = -Infinity;

  /** For how long the leader, or the lack of one, has differed from what was announced. */
  leaderChangeAgeMs(now: number): number {
    return now - (this.#leaderChange?.since ?? now);
  }

  /** Call it at short intervals, with the time of a monotonic clock. */
  observe(observation: Observation, announced: Announced, now: number): ChangeKind | undefined {
    const stepMs = Math.min(now - (this.#observedAt ?? now), MAX_STEP_MS);
    this.#observedAt = now;
    const { service, leadership: { leader } } = observation;
    const { outage } = announced;
    const isAnnouncedUp = isAnnouncedState(announced, "up");
    this.#outage.observe({ service, leader: leader?.sessionId, outage, isAnnouncedUp }, now);
    this.#isPlanned = this.#observeWork(observation, announced, now);
    const ofLeader = this.#observeLeader(observation, announced, now);
    const isVerdictDue = this.#observeVerdict(observation, announced, { now, stepMs });
    if (this.#restedAt - now > (RATE.burst - 1) * RATE.intervalMs) return undefined;
    return [ofLeader, isVerdictDue ? "verdict" as const : undefined]
      .find((kind) => kind && !this.#outage.delays(criticalCause(kind, observation)));
  }

  /** Like `describeChange()`, for the change that `observe()` has just returned. */
  describe(kind: ChangeKind, observation: Observation, before: Announced): Change {
    const { subject, facts, announced } = describeChange(kind, observation, before);
    if (this.#isPlanned && (facts.severity === "warning" || facts.severity === "critical")) {
      // A master that is being restarted does not report its warnings.
      const warned = observation.isOperating
        ? warnedOf(before.verdict)
        : remainingWarnings(warnedOf(before.verdict), observation);
      return {
        subject: kind === "verdict" ? `info-${facts.finding}` : subject,
        facts: { ...facts, severity: "info" },
        announced: {
          ...announced,
          verdict: { ...announced.verdict, isPlanned: true, warned },
          outage: undefined,
        },
      };
    }
    const outage = this.#outage.afterEvent(criticalCause(kind, observation));
    const warned = this.#work.warningsIn(observation, warnedOf(before.verdict)).slice(
      0,
      MAX_PROBLEMS,
    );
    const verdict = kind === "leader" ? announced.verdict : { ...announced.verdict, warned };
    return { subject, facts, announced: { ...announced, verdict, outage } };
  }

  /** Records that this master has created an event. */
  reported(kind: ChangeKind, { verdict: { name } }: Announced, now: number): void {
    this.#restedAt = Math.max(this.#restedAt, now) + RATE.intervalMs;
    if (kind === "leader") return;
    this.#worseMs = this.#unplannedMs = this.#betterMs = 0;
    const recent = this.#recentVerdicts.filter(({ at }) => now - at < FLAPPING.withinMs);
    this.#recentVerdicts = [...recent, { name, at: now }];
  }

  #observeWork(
    { findings, problems, rules, service, leadership, isOperating = false }: Observation,
    { verdict }: Announced,
    now: number,
  ): boolean {
    // An attempt to repair an outage does not make it a planned one.
    const isRepair = verdict.severity === "critical" && !verdict.isPlanned && isOut(service);
    const isMoving = isOperating && !isRepair;
    const before = { wasPlanned: verdict.isPlanned ?? false, warned: warnedOf(verdict) };
    const isLeading = leadership.kind === "own";
    const circumstances = { ...before, isOperating: isMoving, isLeading, now };
    if (!this.#work.explains({ findings, problems, rules }, circumstances)) return false;
    const isStopped = findings?.some(({ name }) => name === "program-stopped") ?? false;
    return isMoving || leadership.kind !== "none" && (isStopped || !isOut(service));
  }

  #observeLeader(
    { leadership: { kind, leader } }: Observation,
    announced: Announced,
    now: number,
  ): ChangeKind | undefined {
    const key = leader?.sessionId ?? "";
    const isAnnounced = key === (announced.isLeaderless ? "" : announced.leader?.sessionId);
    const hasMoveFailed = kind === "none" && announced.verdict.isPlanned && !this.#isPlanned;
    if (kind === "unknown" || isAnnounced && !hasMoveFailed) {
      return this.#leaderChange = undefined;
    }
    if (this.#leaderChange?.key !== key) this.#leaderChange = { key, since: now };
    const ageMs = this.leaderChangeAgeMs(now);
    if (kind === "none") return ageMs >= SETTLE_MS ? "no-leader" : undefined;
    return kind === "own" || kind === "other" && ageMs >= OTHER_LEADER_MS ? "leader" : undefined;
  }

  #observeVerdict(
    observation: Observation,
    announced: Announced,
    { now, stepMs }: { now: number; stepMs: number },
  ): boolean {
    const { problems: found, service, reportsVerdict, isOperating } = observation;
    const { verdict: before, isLeaderless } = announced;
    const isRepetition = observation.isIsolated && before.severity === "critical" &&
      !before.isPlanned && repeatsAlarm(observation.findings ?? [], before.problems);
    // The steps of an operation are no events, unless they change what clients get.
    const isSilent = !reportsVerdict || isRepetition ||
      isOperating && this.#isPlanned && isAnnouncedState(announced, service.state);
    if (isSilent) this.#worseMs = this.#unplannedMs = this.#betterMs = 0;
    const verdict = findingsOf(observation)?.[0];
    if (isSilent || verdict === undefined) return false;
    if (service.state !== this.#serviceState) this.#betterMs = 0;
    this.#serviceState = service.state;
    const problems = withService(found, service);
    const rise = SEVERITIES.indexOf(verdict.severity) - SEVERITIES.indexOf(before.severity);
    const added = problems.filter((problem) => !before.problems.includes(problem));
    const outlastsWork = before.isPlanned && !this.#isPlanned && verdict.severity !== "ok";
    const isWorse = outlastsWork || rise > 0 || rise === 0 && added.length > 0;
    const isBetter = !isWorse &&
      (rise < 0 || before.problems.some((one) => !problems.includes(one)));
    const advance = (ms: number, holds: boolean) =>
      holds ? Math.min(SETTLE_MS, ms + stepMs) : Math.max(0, ms - stepMs * RECOVERY_WEIGHT);
    this.#worseMs = advance(this.#worseMs, isWorse);
    this.#unplannedMs = advance(this.#unplannedMs, isWorse && !this.#isPlanned);
    this.#betterMs = isBetter ? this.#betterMs + stepMs : 0;
    // The event no-leader says this.
    if ((verdict.kind ?? verdict.name) === "no-leader" && (!isLeaderless || outlastsWork)) {
      return false;
    }
    // A crash of the command is certain, and its restart would hide it.
    const hasCrashed = added.some((problem) => problem.startsWith("command-failing"));
    if (isWorse) {
      return (this.#isPlanned ? this.#worseMs : this.#unplannedMs) >= SETTLE_MS || hasCrashed;
    }
    const repeats = this.#recentVerdicts
      .filter(({ name, at }) => name === before.name && now - at < FLAPPING.withinMs);
    return this.#betterMs >= (repeats.length >= FLAPPING.count ? FLAPPING.settleMs : SETTLE_MS);
  }
}

/** The content of an event, and what is announced after it. */
export interface Change {
  /** The same on all masters that notice it. */
  subject: string;
  facts: Pick<NotifyEvent, "event" | "severity" | "summary" | "message"> & Partial<NotifyEvent>;
  announced: Announced;
}

/** Leaves out the details of the service, so that the cause is not cut off. */
function summarize({ state, master }: ServiceStatus, cause: string): string {
  const subject = state === "unknown" ? "The state of the service" : "The service";
  return `${subject} is ${state}${master ? ` on ${master}` : ""}. ${cause}`;
}

export function describeChange(
  kind: ChangeKind,
  observation: Observation,
  before: Announced,
): Change {
  const { leadership: { leader }, problems, service } = observation;
  const findings = (kind === "verdict" ? findingsOf(observation) : observation.findings) ?? [];
  const previousLeader = kind === "verdict" ? undefined : before.leader?.name;
  const common = {
    event: kind,
    leader: leader?.name,
    epoch: leader?.epoch,
    previousLeader,
    service,
  };
  if (kind === "leader") {
    const { name, epoch } = leader!;
    const history = previousLeader === name
      ? " again"
      : previousLeader && `, after ${previousLeader}`;
    const fact = `${name} is the leader${history ?? ""}`;
    const message = `${service.sentence}. ${fact}`;
    const summary = service.state === "up" ? summarize(service, fact) : message;
    const verdict = { ...before.verdict, problems: withService(before.verdict.problems, service) };
    return {
      subject: `leader-${epoch ?? 0}`,
      facts: { ...common, severity: "info", summary, message },
      announced: { ...before, leader: leader!, isLeaderless: false, verdict },
    };
  }
  const shown = kind === "verdict" ? findings : findings.filter((one) => one.severity !== "ok");
  const { severity = "critical", advice, consequences } = shown[0] ?? {};
  // Receivers route by the name, so it does not depend on whether the whole host has failed.
  const name = (consequences ?? shown)[0]?.name ?? "no-leader";
  const sentences = withConsequences(shown).map(({ sentence }) => sentence);
  return {
    subject: kind === "verdict" ? `${severity}-${name}` : kind,
    facts: {
      ...common,
      severity: kind === "verdict" ? severity : "critical",
      summary: shown[0] && observation.findings?.includes(shown[0])
        ? summarize(service, shown[0].sentence)
        : service.sentence,
      message: [service.sentence, ...sentences].join(". "),
      finding: name,
      advice,
    },
    announced: {
      ...before,
      isLeaderless: before.isLeaderless || kind === "no-leader",
      verdict: { name, severity, problems: withService(problems, service) },
    },
  };
}
