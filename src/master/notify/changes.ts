import * as v from "valibot";
import { Flag, orNull, Printable, validItems } from "../../base/schema.ts";
import { shortText } from "../../base/text/printable.ts";
import { applyRules, type Finding, RULES } from "../../diagnosis/rules/diagnosis.ts";
import { NOTIFY_FAILING } from "../../diagnosis/rules/notify_rules.ts";
import { type ClusterSnapshot, leaderName } from "../../diagnosis/snapshot.ts";
import type { NotifyEvent } from "./event.ts";
import type { ServiceStatus } from "../../api/cluster_document.ts";
import { withConsequences } from "../../diagnosis/rules/finding.ts";
import { isDrift } from "../../diagnosis/rules/drift_rules.ts";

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
  }),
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
  /** Whether this master reports changes of the verdict. Masters can disagree, so normally only one does. */
  reportsVerdict: boolean;
}

/** The failure of a notification must not cause another. */
const REPORTED_RULES = RULES.filter((rule) => rule !== NOTIFY_FAILING);
const NAMING_FAILED_NODES = new Set([
  "masters-missing",
  "masters-disconnected",
  "servers-missing",
  "command-failing",
  "cannot-lead",
]);

/** Puts tolerated warnings last. They can last for days, and would hide the loss of a standby meanwhile. */
export function judge(snapshot: ClusterSnapshot): Pick<Observation, "findings" | "problems"> {
  const { findings: all, obstacles } = applyRules(snapshot, REPORTED_RULES);
  const critical = all.filter(({ severity }) => severity === "critical");
  const findings = [...new Set([...critical, ...obstacles, ...all])];
  const nodes = [...snapshot.masters, ...snapshot.servers ?? []].map(({ name }) => name);
  // The workers of a lost host are missed later than its master.
  const problems = findings
    .filter((one, index) =>
      index === 0
        ? one.severity !== "ok"
        : isDrift(one) || obstacles.includes(one) && one.name !== "remarks"
    )
    .flatMap((one) => [one, ...one.consequences?.filter(namesFailedNodes) ?? []])
    .flatMap(({ name, sentence }) => {
      // Other findings name whichever master leads, or change the servers that they name during one outage.
      if (!namesFailedNodes({ name })) return [name];
      // That sentence also names a leader that has no standby left.
      const healthy = name === "masters-missing" ? leaderName(snapshot) : undefined;
      const named = nodes.filter((node) => node !== healthy && sentence.includes(node));
      return [name, ...named.map((node) => shortText(`${name} ${node}`))];
    });
  return { findings, problems };
}

function namesFailedNodes({ name }: Pick<Finding, "name">): boolean {
  return NAMING_FAILED_NODES.has(name);
}

/** A service that is not up counts as a problem, so that each lasting change of its state is an event. */
function withService(problems: readonly string[], { state }: ServiceStatus): string[] {
  const others = problems.filter((problem) => !problem.startsWith("service "));
  return (state === "up" ? others : [`service ${state}`, ...others]).slice(0, MAX_PROBLEMS);
}

export type ChangeKind = Exclude<NotifyEvent["event"], "test">;

/** How long a condition must last. Failovers and restarts of a master pass through shorter ones. */
export const SETTLE_MS = 5000;
/** The time for a new leader to report itself. It may have an older version, or no notify command. */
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
  #observedAt: number | undefined;
  #leaderChange: { key: string; since: number } | undefined;
  /** For how long the verdict has been another one that is not better. */
  #worseMs = 0;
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
    const ofLeader = this.#observeLeader(observation, announced, now);
    const isVerdictDue = this.#observeVerdict(observation, announced, { now, stepMs });
    if (this.#restedAt - now > (RATE.burst - 1) * RATE.intervalMs) return undefined;
    return ofLeader ?? (isVerdictDue ? "verdict" : undefined);
  }

  /** Records that this master has created an event. */
  reported(kind: ChangeKind, { verdict: { name } }: Announced, now: number): void {
    this.#restedAt = Math.max(this.#restedAt, now) + RATE.intervalMs;
    if (kind === "leader") return;
    this.#worseMs = this.#betterMs = 0;
    const recent = this.#recentVerdicts.filter(({ at }) => now - at < FLAPPING.withinMs);
    this.#recentVerdicts = [...recent, { name, at: now }];
  }

  #observeLeader(
    { leadership: { kind, leader } }: Observation,
    announced: Announced,
    now: number,
  ): ChangeKind | undefined {
    const key = leader?.sessionId ?? "";
    if (kind === "unknown" || key === (announced.isLeaderless ? "" : announced.leader?.sessionId)) {
      return this.#leaderChange = undefined;
    }
    if (this.#leaderChange?.key !== key) this.#leaderChange = { key, since: now };
    const ageMs = this.leaderChangeAgeMs(now);
    if (kind === "none") return ageMs >= SETTLE_MS ? "no-leader" : undefined;
    return kind === "own" || kind === "other" && ageMs >= OTHER_LEADER_MS ? "leader" : undefined;
  }

  #observeVerdict(
    { findings, problems: found, service, reportsVerdict }: Observation,
    { verdict: before, isLeaderless }: Announced,
    { now, stepMs }: { now: number; stepMs: number },
  ): boolean {
    if (!reportsVerdict) this.#worseMs = this.#betterMs = 0;
    const verdict = findings?.[0];
    if (!reportsVerdict || verdict === undefined) return false;
    const problems = withService(found, service);
    const rise = SEVERITIES.indexOf(verdict.severity) - SEVERITIES.indexOf(before.severity);
    const added = problems.filter((problem) => !before.problems.includes(problem));
    const isWorse = rise > 0 || rise === 0 && added.length > 0;
    const isBetter = !isWorse &&
      (rise < 0 || before.problems.some((one) => !problems.includes(one)));
    this.#worseMs = isWorse
      ? Math.min(SETTLE_MS, this.#worseMs + stepMs)
      : Math.max(0, this.#worseMs - stepMs * RECOVERY_WEIGHT);
    this.#betterMs = isBetter ? this.#betterMs + stepMs : 0;
    // The event no-leader says this.
    if ((verdict.kind ?? verdict.name) === "no-leader" && !isLeaderless) return false;
    // A crash of the command is certain, and its restart would hide it.
    const hasCrashed = added.some((problem) => problem.startsWith("command-failing"));
    if (isWorse) return this.#worseMs >= SETTLE_MS || hasCrashed;
    const repeats = this.#recentVerdicts
      .filter(({ name, at }) => name === before.name && now - at < FLAPPING.withinMs);
    return this.#betterMs >= (repeats.length >= FLAPPING.count ? FLAPPING.settleMs : SETTLE_MS);
  }
}

/** The content of an event, and what is announced after it. `subject` is the same on all masters that notice it. */
export function describeChange(
  kind: ChangeKind,
  { leadership: { leader }, findings = [], problems, service }: Observation,
  before: Announced,
) {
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
    const message = `${service.sentence}. ${name} is the leader${history ?? ""}`;
    const verdict = { ...before.verdict, problems: withService(before.verdict.problems, service) };
    return {
      subject: `leader-${epoch ?? 0}`,
      facts: { ...common, severity: "info" as const, message },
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
