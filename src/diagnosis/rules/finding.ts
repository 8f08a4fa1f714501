import type { ClusterSnapshot } from "../snapshot.ts";
import { listedInFull } from "../../base/text/phrases.ts";
import { shortText } from "../../base/text/printable.ts";

/** `warning`: the cluster works, but an operator should act. */
export type Severity = "ok" | "warning" | "critical";

/** A detected problem, or that there is none. */
export interface Finding {
  name: string;
  severity: Severity;
  /** The fact, on one line. */
  sentence: string;
  /** What to do; null if nothing. */
  advice: string | null;
  /** Its category in the `problems` of `masterd status --json`, if that is not its name. */
  kind?: string;
  /** The findings that this one causes; absent if there are none. */
  consequences?: readonly Finding[];
}

/**
 * What a finding means for reports and notifications.
 * - `exits-0`: `masterd status` still exits with 0, on which the scripts of planned work rely.
 * - `requested`: an operator has asked for this state, for as long as it lasts.
 * - `rollout`: it occurs while a change reaches the hosts one after the other, also with other tools.
 * - `handover`: it is critical, but normal while an operation replaces a leader or a job.
 * - `own-handover`: like `handover`, but only if the leader itself has found it.
 * - `unplanned`: no operation causes this warning. Others make the operation fail if they last, and are reported then.
 * - `no-zookeeper`, `isolation`: the alarm of a master that reaches nobody, and the critical findings that follow it.
 * - `names-nodes`: its sentence names the failed nodes, so a further one is a change.
 * - `always-notified`: it is a change also behind a more severe finding, although it is tolerated.
 * - `never-notified`: it is left out of notifications.
 * - `needs-operator`: waiting does not end it.
 * - `first-copy`: setup does not wait for its end once the copy of a replica advances.
 */
export type Trait =
  | "exits-0"
  | "requested"
  | "rollout"
  | "handover"
  | "own-handover"
  | "unplanned"
  | "no-zookeeper"
  | "isolation"
  | "names-nodes"
  | "always-notified"
  | "never-notified"
  | "needs-operator"
  | "first-copy";

/** One kind of finding, and how to detect and describe it. */
export interface RuleSpec<Case, Snapshot = ClusterSnapshot> {
  name: string;
  kind?: string;
  severity: Severity;
  /** Whether this case of a critical rule is only a warning. */
  onlyWarns?: (found: Case, snapshot: Snapshot) => boolean;
  /** All views show it, but `--wait`, rolling restarts, upgrades and drills continue. */
  isTolerated?: boolean;
  /** Whether that applies to this case of another rule. */
  isToleratedIn?: (snapshot: Snapshot) => boolean;
  /** Its sentence quotes a remedy, which must not be cut off. */
  isLong?: boolean;
  /** It also gets the masters that are in maintenance, which excuses their absence, but not a second copy. */
  includesMaintenance?: boolean;
  /** It also occurs briefly during a failover, so the facts are collected once more. */
  isTransient?: boolean;
  traits?: readonly Trait[];
  /** Whether it is an obstacle to a rolling restart, if that differs from other operations. */
  obstructsRestart?: (snapshot: ClusterSnapshot) => boolean | undefined;
  /** Returns the data for the sentence; undefined if the problem does not exist. */
  when: (snapshot: Snapshot) => Case | undefined;
  sentence: (found: Case, snapshot: Snapshot) => string;
  advice?: (found: Case, snapshot: Snapshot) => string | undefined;
  /** Names of findings that follow from this one, and are not shown with it. */
  explains?: readonly string[];
  /** Those of them that are shown nevertheless, because they also concern a host that this finding does not name. */
  leaves?: (found: Case, snapshot: Snapshot) => readonly string[];
  /** The name of the finding that causes this case, and below which it is shown. */
  causedBy?: (found: Case, snapshot: Snapshot) => string | undefined;
}

export interface Rule<Snapshot = ClusterSnapshot> extends
  Pick<
    RuleSpec<unknown>,
    | "name"
    | "kind"
    | "severity"
    | "isTolerated"
    | "isTransient"
    | "includesMaintenance"
    | "traits"
    | "obstructsRestart"
  > {
  readonly explains: readonly string[];
  /** Only for a snapshot in which `check` finds something. */
  explainsIn(snapshot: Snapshot): readonly string[];
  isToleratedIn?(snapshot: Snapshot): boolean;
  check(snapshot: Snapshot): Finding | undefined;
  /** Only for a snapshot in which `check` finds something. */
  causeIn(snapshot: Snapshot): string | undefined;
}

export function rule<Case, Snapshot = ClusterSnapshot>(
  spec: RuleSpec<Case, Snapshot>,
): Rule<Snapshot> {
  const { name, kind, severity, explains = [] } = spec;
  return {
    ...spec,
    explains,
    explainsIn(snapshot) {
      const left = spec.leaves?.(spec.when(snapshot)!, snapshot) ?? [];
      return explains.filter((name) => !left.includes(name));
    },
    causeIn: (snapshot) => spec.causedBy?.(spec.when(snapshot)!, snapshot),
    check(snapshot) {
      const found = spec.when(snapshot);
      if (found === undefined) return undefined;
      return printable({
        name,
        severity: spec.onlyWarns?.(found, snapshot) ? "warning" : severity,
        sentence: spec.sentence(found, snapshot),
        advice: spec.advice?.(found, snapshot) ?? null,
        ...(kind && { kind }),
      }, spec.isLong ? MAX_LONG_TEXT : MAX_TEXT);
    },
  };
}

/** By name, because notifications remember only the names of what they have announced. */
export function hasTrait(
  rules: readonly Pick<Rule, "name" | "traits">[],
  name: string,
  trait: Trait,
): boolean {
  return rules.some((rule) => rule.name === name && rule.traits?.includes(trait));
}

/** Starts the advice for a problem that may pass. The web page shows it, too, so it names no command to repeat. */
export const WAIT = "Wait a moment; if nothing changes,";

/** Enough for the reasons of several hosts. */
const MAX_TEXT = 3000;
const MAX_LONG_TEXT = 5000;

/** Makes the texts safe to print: any ZooKeeper client may have written names and causes. */
export function printable(finding: Finding, maxSentence = MAX_TEXT): Finding {
  const { sentence, advice } = finding;
  return {
    ...finding,
    sentence: shortText(sentence, maxSentence),
    advice: advice === null ? null : shortText(advice, MAX_TEXT),
  };
}

/** A list that is not empty, or undefined: for `when` of rules about several items. */
export function some<T>(items: readonly T[]): readonly T[] | undefined {
  return items.length > 0 ? items : undefined;
}

/** The hosts with the same text share one phrase. They are sorted, so that all views have the same sentence. */
export function byText<Item extends { name: string }>(
  items: readonly Item[],
  textOf: (item: Item) => string,
): { names: string; count: number; text: string }[] {
  const sorted = items.toSorted((one, other) => one.name < other.name ? -1 : 1);
  return [...Map.groupBy(sorted, textOf)].map(([text, same]) => (
    { names: listedInFull(same.map(({ name }) => name)), count: same.length, text }
  ));
}

/** The advice for several hosts, each sentence once. */
export function eachOnce(advice: readonly string[]): string {
  return [...new Set(advice)].join(". ");
}

/** Each finding, followed by its consequences. */
export function withConsequences(findings: readonly Finding[]): Finding[] {
  return findings.flatMap((finding) => [finding, ...finding.consequences ?? []]);
}
