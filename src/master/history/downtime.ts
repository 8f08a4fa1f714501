/** Measures when the service of one leadership was down, from the state of its command and the tests of the service. */
import { monotonicNow } from "../../base/clock.ts";
import { type Outage, type OutageCause, REPEAT_MS } from "../../election/history.ts";
import { withOutage } from "../../election/history_changes.ts";
import type { CommandState } from "../../supervisor/command_state.ts";

/** A test of the service that fails. `since` is when it last passed. */
export interface FailingTest {
  cause: OutageCause;
  since: number;
}

/** An orderly stop is reported only if it lasts this long, so that a switchover need not wait for that write. */
export const LASTING_STOP_MS = 2000;
/** Without a readiness check, a command that fails at each start counts as ready for a moment. */
const STEADY_MS = 1000;

/** Begins with the publication, because the time before it belongs to the gap. Times are those of monotonicNow(). */
export class Downtime {
  readonly #now: () => number;
  readonly #publishedAt: number;
  /** The publication, or the end of the last outage. */
  #upSince: number;
  #current: { since: number; from: string; cause: OutageCause } | undefined;
  #ended: readonly Outage[] = [];
  #move: Pick<Outage, "failedTarget"> | undefined;
  #renewedAt: number;
  #deadline = -Infinity;
  /** The longest recent time without a renewal of the lease. A stop that it has caused is over at `relevantUntil`. */
  #silence = { since: 0, ms: 0, relevantUntil: -Infinity };

  constructor(now: () => number = () => monotonicNow()) {
    this.#now = now;
    this.#publishedAt = this.#upSince = this.#renewedAt = now();
  }

  /** The length of the current outage; undefined while the leader serves. */
  get ms(): number | undefined {
    return this.#current && Math.round(this.#now() - this.#current.since);
  }

  get servedMs(): number {
    const downMs = this.#ended.reduce((sum, { downMs }) => sum + downMs!, 0);
    const until = this.#current?.since ?? this.#now();
    return Math.max(0, Math.round(until - this.#publishedAt - downMs));
  }

  /** Whether the service is up, and has been for more than a moment. */
  get isSteady(): boolean {
    return this.#current === undefined && this.#now() - this.#upSince >= STEADY_MS;
  }

  /** Whether the current outage belongs in the history. */
  get isDown(): boolean {
    if (this.#current === undefined) return false;
    return this.#current.cause !== "command stopped" || this.ms! >= LASTING_STOP_MS;
  }

  /** Newest first. */
  get outages(): Outage[] {
    if (!this.isDown) return [...this.#ended];
    const { from, cause } = this.#current!;
    return [{ from, until: null, downMs: null, count: 1, cause }, ...this.#ended];
  }

  /** The time since the last evidence of service. A leader that has lost its lease may have lost its clients, too. */
  unprovenMs({ isLost }: { isLost: boolean }): number {
    return Math.max(this.ms ?? 0, isLost ? this.#now() - this.#renewedAt : 0);
  }

  /** If the command runs again in this leadership, the move was cancelled. */
  stopsForMove(target?: string): void {
    this.#move = target === undefined ? {} : { failedTarget: target };
  }

  /** The lease now lasts until this deadline. A leadership also reports an unchanged one, as when its session ends. */
  renewed(deadline: number): void {
    if (deadline <= this.#deadline) return;
    this.#deadline = deadline;
    const now = this.#now();
    if (this.#silentSince() === this.#renewedAt) {
      this.#silence = {
        since: this.#renewedAt,
        ms: now - this.#renewedAt,
        relevantUntil: deadline,
      };
    }
    this.#renewedAt = now;
  }

  observe(command: CommandState | undefined, failing: readonly FailingTest[]): void {
    if (command === undefined || command.kind === "running" && command.isReady) {
      const [first] = failing.toSorted((a, b) => a.since - b.since);
      return first === undefined ? this.#end() : this.#begin(first);
    }
    // A test that starts to fail now only shows the stop of the command, whose time is known exactly.
    const unhealthyMs = command.kind === "stopping" ? command.unhealthyMs ?? 0 : 0;
    const cause = causeOf(command);
    // A leader that gets no renewals may be cut off from its clients, too, long before it stops the command.
    const since = cause === "zookeeper unavailable"
      ? this.#silentSince()
      : this.#now() - unhealthyMs;
    this.#begin({ since, cause });
    // Only the end of the command shows whether its stop was a failure.
    if (this.#current?.cause === "command stopped") this.#current.cause = cause;
  }

  /** The last renewal alone is not enough, because renewals can return while the command is still stopping. */
  #silentSince(): number {
    const { since, ms, relevantUntil } = this.#silence;
    const now = this.#now();
    return now <= relevantUntil && ms > now - this.#renewedAt ? since : this.#renewedAt;
  }

  #begin({ since: lastEvidence, cause }: FailingTest): void {
    const since = Math.max(lastEvidence, this.#upSince);
    this.#current ??= { since, from: timeAgo(this.#now() - since), cause };
  }

  #end(): void {
    if (this.#current === undefined) return;
    const { since, from } = this.#current;
    const cancelled = this.#current.cause === "command stopped" ? this.#move : undefined;
    const cause = cancelled ? "move cancelled" : this.#current.cause;
    const outage = { from, until: timeAgo(0), downMs: this.ms!, count: 1, cause, ...cancelled };
    // Each stop was an operator's decision, and is no repetition.
    const mayRepeat = cause !== "command stopped" && since - this.#upSince < REPEAT_MS;
    this.#ended = withOutage(this.#ended, outage, { mayRepeat });
    [this.#current, this.#upSince, this.#move] = [undefined, this.#now(), undefined];
  }
}

/** By the wall clock, for display only. */
export function timeAgo(ms: number): string {
  return new Date(Date.now() - ms).toISOString();
}

function causeOf(command: CommandState): OutageCause {
  if (command.kind !== "waiting") return "command stopped";
  return command.lastEnd.cause === "deadline" ? "zookeeper unavailable" : "command failed";
}
