/** Writes each fencing to the audit log and the journal. */
import { monotonicNow } from "../../base/clock.ts";
import { describeFenceEvent, type FenceEvent } from "../../supervisor/fencing/status.ts";
import type { FollowedValues, MasterObserver } from "../master_observer.ts";
import type { AuditLog } from "./audit_log.ts";
import { aborted } from "../../base/async/abortable.ts";

/** An agent can fail every few seconds for hours, and must not push other records out of the journal. */
const REPEAT_MS = 3_600_000;

export class FenceAudit implements MasterObserver {
  readonly #audit: Pick<AuditLog, "record">;
  readonly #master: () => string;
  /** By host: the last recorded failure, and the attempts since. */
  readonly #failures = new Map<string, { at: number; omitted: number }>();

  constructor(audit: Pick<AuditLog, "record">, master: () => string) {
    this.#audit = audit;
    this.#master = master;
  }

  follow(_: FollowedValues, signal: AbortSignal): Promise<void> {
    return aborted(signal);
  }

  fenced(event: FenceEvent, now: number = monotonicNow()): void {
    const { kind, host } = event;
    const last = this.#failures.get(host);
    if (kind !== "off-failed") this.#failures.delete(host);
    else if (last && now - last.at < REPEAT_MS) return void last.omitted++;
    else this.#failures.set(host, { at: now, omitted: 0 });
    const fact = describeFenceEvent(event);
    if (fact === undefined) return;
    this.#audit.record(fact, {
      by: "masterd",
      from: this.#master(),
      host,
      problem: "problem" in event ? event.problem : undefined,
      omittedFailures: last?.omitted || undefined,
    });
  }
}
