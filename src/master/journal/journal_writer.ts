import { aborted } from "../../base/async/abortable.ts";
import { repeat } from "../../base/async/delay.ts";
import type { LatestValue } from "../../base/async/latest_value.ts";
import { runTogether } from "../../base/async/run_together.ts";
import type { Leadership } from "../../election/leadership.ts";
import type { Pause } from "../../election/pause.ts";
import type { JournalKind } from "../../api/cluster_document.ts";
import type { Role } from "../../api/status.ts";
import type { StateStatus } from "../../state/status.ts";
import { describeError } from "../../base/log/logger.ts";
import type { FollowedValues, MasterObserver } from "../master_observer.ts";
import type { WorkerChange } from "../worker_registry.ts";
import type { Journal, JournalDetails } from "./journal.ts";
import {
  commandNote,
  connectionNote,
  leaderNote,
  type Note,
  pauseNote,
  roleNote,
} from "./messages.ts";

export interface JournalWriterOptions {
  journal: Journal;
  role: () => Role;
  hasUnits?: boolean;
  /** The pause of failovers, if they are paused. */
  pause: LatestValue<Pause | undefined>;
}

/** Records the actions and observations of this master in the journal. */
export class JournalWriter implements MasterObserver {
  readonly #options: JournalWriterOptions;
  readonly #workers: WorkerEntries;
  #role: Role = "starting";
  #epoch = "";
  #state: StateStatus["kind"] | undefined;

  constructor(options: JournalWriterOptions) {
    this.#options = options;
    this.#workers = new WorkerEntries(options.journal);
  }

  elected({ epoch, lost, handover }: Leadership): void {
    this.#epoch = String(epoch);
    this.#note("role", { message: "won leadership", details: { epoch: this.#epoch } });
    handover.addEventListener("abort", () => {
      const message = `releases leadership on request: ${describeError(handover.reason)}`;
      this.#note("switchover", { message });
    }, { once: true });
    lost.addEventListener("abort", () => {
      // A release aborts this signal as well, but then this master is no longer the leader.
      if (this.#role === "leader") {
        this.#note("role", { message: `lost leadership: ${describeError(lost.reason)}` });
      }
      this.roleChanged();
    }, { once: true });
  }

  published(): void {
    this.roleChanged();
  }

  roleChanged(): void {
    const role = this.#options.role();
    if (role === this.#role) return;
    this.#role = role;
    this.#note("role", roleNote(role, this.#epoch));
  }

  workerChanged(change: WorkerChange): void {
    this.#workers.changed(change);
  }

  /** The health of the state that this leader maintains has changed. */
  stateChanged({ kind, lastError }: StateStatus): void {
    if (kind === this.#state) return;
    this.#state = kind;
    const details: JournalDetails = lastError === undefined ? {} : { error: lastError };
    this.#note("state", { message: `the state is ${kind}`, details });
  }

  async follow(values: FollowedValues, signal: AbortSignal): Promise<void> {
    const { leader, connection, command } = values;
    const { pause } = this.#options;
    await runTogether([
      (signal) => this.#follow("leader", leader, leaderNote, signal),
      (signal) => this.#follow("connection", connection, connectionNote, signal),
      (signal) =>
        command
          ? this.#follow(
            "command",
            command,
            (now, before) => commandNote(now, before, this.#options),
            signal,
          )
          : aborted(signal),
      (signal) => this.#follow("pause", pause, pauseNote, signal),
      (signal) => this.#workers.run(signal),
    ], signal);
  }

  async #follow<T>(
    kind: JournalKind,
    value: LatestValue<T>,
    describe: (now: T, before: T | undefined) => Note | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    let before: T | undefined;
    for await (const now of value.changes({ signal })) {
      const note = describe(now, before);
      if (note !== undefined) this.#note(kind, note);
      before = now;
    }
  }

  #note(kind: JournalKind, { message, details }: Note): void {
    this.#options.journal.note(kind, message, details);
  }
}

/** The number of changes per kind and period that get their own entry; others are only counted. */
const SINGLE_ENTRIES = 10;
const PERIOD_MS = 1000;

const CHANGES: Readonly<Record<WorkerChange["kind"], string>> = {
  registered: "registered",
  unregistered: "unregistered",
  lost: "lost: no heartbeat",
};

/** Records changes of workers. Summarizes thousands of registrations after a failover in a few entries. */
export class WorkerEntries {
  readonly #journal: Pick<Journal, "note">;
  readonly #counts = new Map<WorkerChange["kind"], number>();

  constructor(journal: Pick<Journal, "note">) {
    this.#journal = journal;
  }

  changed({ kind, workerId, host }: WorkerChange): void {
    const count = (this.#counts.get(kind) ?? 0) + 1;
    this.#counts.set(kind, count);
    if (count > SINGLE_ENTRIES) return;
    this.#journal.note("worker", `worker ${workerId} ${CHANGES[kind]}`, { workerId, host });
  }

  /** Summarizes each period at its end, until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    await repeat(PERIOD_MS, () => this.summarize(), signal);
  }

  summarize(): void {
    for (const [kind, count] of this.#counts) {
      const more = count - SINGLE_ENTRIES;
      if (more <= 0) continue;
      const noun = more === 1 ? "worker" : "workers";
      this.#journal.note("worker", `${more} more ${noun} ${CHANGES[kind]}`, { workers: more });
    }
    this.#counts.clear();
  }
}
