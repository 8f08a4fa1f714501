/**
 * Decides whether all findings are the normal effects of what an operator does. Events about those have the severity
 * `info`, so that nobody is paged for them.
 * @module
 */
import { RULES } from "../../diagnosis/rules/diagnosis.ts";
import {
  type Finding,
  hasTrait,
  type Rule,
  withConsequences,
} from "../../diagnosis/rules/finding.ts";

/** After this time, a rollout was forgotten, or an operation is stuck. */
const PATIENCE_MS = 600_000;

/** The problem of a daemon that could not start with the configuration on its disk. No rollout explains it. */
export const INVALID_CONFIGURATION = "configuration-not-applied invalid";

interface Troubles {
  /** Undefined while this master does not collect them. */
  findings: readonly Finding[] | undefined;
  /** Each is the name of a finding, which a blank and a detail such as a failed node may follow. */
  problems: readonly string[];
  /** Those of masters by default. */
  rules?: readonly Pick<Rule, "name" | "traits">[];
}

interface Circumstances {
  isOperating: boolean;
  /** Whether the master that has the findings leads. */
  isLeading: boolean;
  /** Whether the last event was about planned work. Its end is planned, too. */
  wasPlanned: boolean;
  /** What operators have been warned of. It does not make planned work a warning. */
  warned: readonly string[];
  now: number;
}

export class PlannedWork {
  #rolloutSince: number | undefined;
  #disturbedSince: number | undefined;
  #isRolloutOverdue = false;

  /** Call it for each observation. */
  explains(
    { findings = [], problems, rules = RULES }: Troubles,
    { isOperating, isLeading, wasPlanned, warned, now }: Circumstances,
  ): boolean {
    const all = findings.filter(({ severity }) => severity !== "ok");
    const fresh = all.filter((one) =>
      one.severity === "critical" || namesOf(one, problems).some((name) => !warned.includes(name))
    );
    const others = fresh.filter((one) =>
      !hasTrait(rules, one.name, "requested") && !isRollout(one, problems)
    );
    const hasRollout = fresh.some((one) => isRollout(one, problems));
    this.#rolloutSince = hasRollout ? this.#rolloutSince ?? now : undefined;
    this.#disturbedSince = isOperating && others.length > 0
      ? this.#disturbedSince ?? now
      : undefined;
    const isRecent = (since = now) => now - since < PATIENCE_MS;
    this.#isRolloutOverdue = !isRecent(this.#rolloutSince);
    if (!isOperating) {
      return (wasPlanned ? all : fresh).length > 0 && others.length === 0 &&
        !this.#isRolloutOverdue;
    }
    return isRecent(this.#disturbedSince) &&
      others.every(({ name, severity }) =>
        severity === "critical"
          ? hasTrait(rules, name, "handover") || isLeading && hasTrait(rules, name, "own-handover")
          : !hasTrait(rules, name, "unplanned")
      );
  }

  /** What an event with its real severity warns of. A recent rollout gets its own warning if it lasts. */
  warningsIn({ findings = [], problems }: Troubles, warned: readonly string[]): string[] {
    return findings
      .filter(({ name, severity }) => severity === "warning" && !hasTrait(RULES, name, "requested"))
      .filter((one) =>
        this.#isRolloutOverdue || warned.includes(one.name) || !isRollout(one, problems)
      )
      .flatMap((one) => namesOf(one, problems));
  }
}

/** Forgets the warnings that have ended, so that they are new if they return. */
export function remainingWarnings(warned: string[], { findings, problems }: Troubles): string[] {
  const present = findings?.flatMap((one) => namesOf(one, problems)) ?? warned;
  return warned.filter((name) => present.includes(name));
}

function isRollout(finding: Finding, problems: readonly string[]): boolean {
  return hasTrait(RULES, finding.name, "rollout") &&
    !namesOf(finding, problems).includes(INVALID_CONFIGURATION);
}

/** The names of a finding and of its consequences, and their problems with details. */
function namesOf(finding: Finding, problems: readonly string[]): string[] {
  return withConsequences([finding])
    .flatMap(({ name }) => [name, ...problems.filter((one) => one.startsWith(`${name} `))]);
}
