import { repeat } from "../../base/async/delay.ts";
import type { Actor } from "../../api/access/audit_records.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { Journal } from "../journal/journal.ts";
import { shortText } from "../../base/text/printable.ts";

type Details = Actor & Readonly<Record<string, string | number | undefined>>;
/** Frequent events have other kinds than `audit`, so that they do not displace it from the journal. */
type RepeatedKind = "rejection" | "state";

interface Repetition {
  readonly kind: RepeatedKind;
  readonly event: string;
  readonly actor: Actor;
  count: number;
}

const PERIOD_MS = 60_000;
/** Further clients of a period are counted together, which limits memory and the growth of the log. */
const MAX_CLIENTS = 50;
const OTHERS: Actor = { by: "other clients", from: "other addresses" };

/** Writes who did what, and from where, to the log and the journal. */
export class AuditLog implements Disposable {
  readonly #journal: Pick<Journal, "note">;
  readonly #logger: Logger;
  readonly #repetitions = new Map<string, Repetition>();

  constructor(journal: Pick<Journal, "note">, logger: Logger) {
    this.#journal = journal;
    this.#logger = logger.named("audit");
  }

  record(event: string, details: Details): void {
    this.#write("audit", event, details);
  }

  /** Records the first such event of a client immediately, and counts the others until the end of the period. */
  recordRepeated(kind: RepeatedKind, event: string, details: Details): void {
    const keyOf = ({ by, from }: Actor) => `${event}\n${by}\n${from}`;
    const hasRoom = this.#repetitions.size < MAX_CLIENTS || this.#repetitions.has(keyOf(details));
    const actor = hasRoom ? { by: details.by, from: details.from } : OTHERS;
    const repetition = this.#repetitions.get(keyOf(actor));
    if (repetition !== undefined) return void repetition.count++;
    this.#repetitions.set(keyOf(actor), { kind, event, actor, count: 0 });
    this.#write(kind, event, details);
  }

  /** Summarizes each period at its end, until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    await repeat(PERIOD_MS, () => this.summarize(), signal);
  }

  summarize(): void {
    for (const [key, repetition] of this.#repetitions) {
      const { kind, event, actor, count } = repetition;
      if (count === 0) this.#repetitions.delete(key);
      else this.#write(kind, `${event} again`, { ...actor, count });
      repetition.count = 0;
    }
  }

  [Symbol.dispose](): void {
    this.summarize();
  }

  #write(kind: "audit" | RepeatedKind, event: string, details: Details): void {
    const fields: Record<string, string | number> = {};
    for (const [name, value] of Object.entries(details)) {
      if (value !== undefined) fields[name] = typeof value === "string" ? shortText(value) : value;
    }
    this.#logger[kind === "rejection" ? "warn" : "info"](event, fields);
    // The web page shows only the message.
    const times = fields.count === undefined ? "" : ` (${fields.count}×)`;
    this.#journal.note(kind, `${event}${times}: ${fields.by} from ${fields.from}`, fields);
  }
}
