/**
 * Decides whether all findings are the normal effects of what an operator does. Events about those have the severity
 * `info`, so that nobody is paged for them.
 * @module
 */
import type { Finding } from "../../diagnosis/rules/finding.ts";

/** An operator has asked for these states, for as long as they last. */
const REQUESTED = ["paused", "program-stopped", "maintenance-without-reserve"];
/** A change reaches the hosts one after the other, also with other tools, and is applied afterwards. */
const OF_ROLLOUT = [
  "configuration-differs",
  "configuration-not-applied",
  "different-versions",
  "unit-mismatch",
];
/** The critical findings of a leader that is being replaced. All but the first are those of Flink. */
const OF_HANDOVER = ["no-leader", "flink-stopped", "jobmanagers-unreachable", "rest-unreadable"];
/** No operation causes these warnings. Others make the operation fail if they last, and are reported then. */
const FAILURES = ["host-down", "cooling-down"];
/** After this time, a rollout was forgotten, or an operation is stuck. */
const PATIENCE_MS = 600_000;

export class PlannedWork {
  #rolloutSince: number | undefined;
  #disturbedSince: number | undefined;

  /** Call it for each observation. `findings` are undefined while this master does not collect them. */
  explains(
    findings: readonly Finding[] | undefined,
    { isOperating, now }: { isOperating: boolean; now: number },
  ): boolean {
    const problems = (findings ?? []).filter(({ severity }) => severity !== "ok");
    const hasRollout = problems.some(({ name }) => OF_ROLLOUT.includes(name));
    const others = problems.filter(({ name }) =>
      !REQUESTED.includes(name) && !OF_ROLLOUT.includes(name)
    );
    this.#rolloutSince = hasRollout ? this.#rolloutSince ?? now : undefined;
    this.#disturbedSince = isOperating && others.length > 0
      ? this.#disturbedSince ?? now
      : undefined;
    const isRecent = (since = now) => now - since < PATIENCE_MS;
    if (!isOperating) {
      return problems.length > 0 && others.length === 0 && isRecent(this.#rolloutSince);
    }
    return isRecent(this.#disturbedSince) &&
      others.every(({ name, severity }) =>
        severity === "critical" ? OF_HANDOVER.includes(name) : !FAILURES.includes(name)
      );
  }
}
