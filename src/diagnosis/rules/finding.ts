import type { ClusterSnapshot } from "../snapshot.ts";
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
  /** Returns the data for the sentence; undefined if the problem does not exist. */
  when: (snapshot: Snapshot) => Case | undefined;
  sentence: (found: Case, snapshot: Snapshot) => string;
  advice?: (found: Case, snapshot: Snapshot) => string | undefined;
  /** Names of findings that follow from this one, and are not shown with it. */
  explains?: readonly string[];
  /** The name of the finding that causes this case, and below which it is shown. */
  causedBy?: (found: Case, snapshot: Snapshot) => string | undefined;
}

export interface Rule<Snapshot = ClusterSnapshot> extends
  Pick<
    RuleSpec<unknown>,
    "name" | "kind" | "severity" | "isTolerated" | "isTransient" | "includesMaintenance"
  > {
  readonly explains: readonly string[];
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

/** Starts the advice for a problem that may pass. The web page shows it, too, so it names no command to repeat. */
export const WAIT = "Wait a moment; if nothing changes,";

const MAX_TEXT = 600;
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

/** Each finding, followed by its consequences. */
export function withConsequences(findings: readonly Finding[]): Finding[] {
  return findings.flatMap((finding) => [finding, ...finding.consequences ?? []]);
}
