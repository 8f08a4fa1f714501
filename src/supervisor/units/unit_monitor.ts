/** Follows the started units of a leader, and tells a failure from a restart or reload by an operator. */

import { abandonAfter } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import { monotonicNow } from "../../base/clock.ts";
import { readProcess } from "../../os/processes.ts";
import type { ServiceEvidence } from "../health/service_evidence.ts";
import { isPresent } from "./presence.ts";
import { showUnits, type UnitProperties } from "./systemctl.ts";

export interface UnitFailure {
  unit: string;
  error: string;
}

const POLL_MS = 200;
/** systemd is asked this often even if the kernel shows no change. */
const QUERY_INTERVAL_MS = 5000;
export const QUERY_TIMEOUT_MS = 10_000;
const PROPERTIES = "ActiveState,Job,Result,MainPID,InvocationID";

/** A unit has a job throughout `systemctl restart`. After a crash or a plain stop, it is inactive without one. */
export function unitCondition(
  { ActiveState: state, Job: job }: UnitProperties,
): "active" | "changing" | "ended" {
  if (
    Number(job) > 0 || state === "activating" || state === "reloading" || state === "refreshing"
  ) return "changing";
  return state === "active" ? "active" : "ended";
}

/** A unit serves during a reload, and until its restart begins. */
function isRestarting(unit: UnitProperties): boolean {
  return unitCondition(unit) === "changing" &&
    !["active", "reloading", "refreshing"].includes(unit.ActiveState ?? "");
}

export class UnitMonitor {
  readonly #units: readonly string[];
  readonly #evidence: ServiceEvidence;
  /** For a restart or reload. */
  readonly #limitMs: () => number;
  #known: readonly UnitProperties[] = [];
  /** The start of a restart or reload after which no health check has passed. */
  #changedAt: number | undefined;

  /** `evidence` fails during a restart, which is an outage although the program does not end. */
  constructor(
    units: readonly string[],
    { limitMs, evidence }: { limitMs: () => number; evidence: ServiceEvidence },
  ) {
    this.#units = units;
    this.#evidence = evidence;
    evidence.record({ hasPassed: true, at: monotonicNow() });
    this.#limitMs = limitMs;
  }

  /** The units that systemd is restarting, reloading or stopping. */
  get changing(): string[] {
    return this.#units.filter((_, index) => unitCondition(this.#known[index] ?? {}) === "changing");
  }

  /** Returns the first unit that has ended. Rejects only with the signal's reason. */
  async untilFailure(signal: AbortSignal): Promise<UnitFailure> {
    let [seen, askedAt, settledAt] = ["", 0, monotonicNow()];
    for (;; await delay(POLL_MS, { signal })) {
      const [traces, now] = [this.#traces(), monotonicNow()];
      if (traces === seen && !this.#known.some(isRestarting)) {
        this.#evidence.record({ hasPassed: true, at: now });
      }
      if (this.changing.length === 0) {
        settledAt = now;
        if (traces === seen && now - askedAt < QUERY_INTERVAL_MS) continue;
      }
      // The kernel can be ahead of systemd, so a change leads to two queries.
      askedAt = traces === seen ? now : 0;
      seen = traces;
      await this.#query(signal);
      const index = this.#known.findIndex((one) => unitCondition(one) === "ended");
      const unit = this.#units[index] ?? this.changing[0];
      if (index >= 0) {
        const { Result: result } = this.#known[index]!;
        return {
          unit: unit!,
          error: `${unit} has ${result === "success" ? "stopped" : `failed (${result})`}`,
        };
      }
      if (unit && now - settledAt > this.#limitMs()) {
        return { unit, error: `${unit} has not restarted within stop-timeout and ready-timeout` };
      }
    }
  }

  /** Runs a health check, and repeats it while a restart or reload explains its failure. */
  async check(attempt: () => Promise<void>, signal: AbortSignal): Promise<void> {
    for (;; await delay(5 * POLL_MS, { signal })) {
      try {
        await attempt();
        if (this.changing.length === 0) this.#changedAt = undefined;
        return;
      } catch (error) {
        await this.#query(signal);
        if (monotonicNow() - (this.#changedAt ?? -Infinity) > this.#limitMs()) throw error;
      }
    }
  }

  /** A systemd that does not answer, as during its own upgrade, is no reason to stop the service. */
  async #query(signal: AbortSignal): Promise<void> {
    const limit = { act: "Asking systemd", timeoutMs: QUERY_TIMEOUT_MS, signal };
    const found = await abandonAfter(
      (signal) => showUnits(this.#units, { names: PROPERTIES, signal }),
      limit,
    ).catch(() => signal.throwIfAborted());
    if (!found) return;
    const isRestarted = this.#known.some((old, index) =>
      old.InvocationID !== found[index]?.InvocationID
    );
    this.#known = found;
    if (isRestarted || found.some(isRestarting)) {
      this.#evidence.record({ hasPassed: false, at: monotonicNow() });
    }
    if (isRestarted || this.changing.length > 0) this.#changedAt ??= monotonicNow();
  }

  #traces(): string {
    try {
      return this.#units.map((unit, index) => {
        const pid = Number(this.#known[index]?.MainPID);
        return pid > 0 ? readProcess(pid)?.isAlive : isPresent(unit);
      }).join();
    } catch {
      // This process may be out of file descriptors for a moment.
      return "";
    }
  }
}
