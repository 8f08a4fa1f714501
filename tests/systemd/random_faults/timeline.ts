import type { Entry, Limits, RunRecord } from "./record.ts";
import { type Condition, FAULTS, has, OUTAGES, type Setup, type StepName } from "./situation.ts";

export type Span = readonly [from: number, to: number];
/** What a rule has found. */
export type Breaches = Iterable<[at: number, text: string]>;

/** Files are saved within this time while writes of the state succeed. */
export const SAVE_MS = 8000;
/** The client writes once a second. */
const WRITES_PER_SAVE = 7;

/** Answers questions about the times in a record. */
export class Timeline {
  readonly setup: Setup;
  readonly limits: Limits;
  readonly #record: RunRecord;

  constructor(record: RunRecord) {
    this.#record = record;
    ({ setup: this.setup, limits: this.limits } = record.last("run")!);
  }

  /** Whether one of these conditions held at some time of the span, on the host or anywhere. */
  had(names: readonly StepName[], span: Span, host?: number): boolean {
    return has({ setup: this.setup, conditions: this.conditionsIn(span) }, names, host);
  }

  /** For its host, a fencing is a loss of power like any other. */
  conditionsIn([from, to]: Span): Condition[] {
    const fenced = this.#record.all("fenced").filter(({ at, host, isDown }) =>
      isDown && at <= to &&
      !this.#record.between("fenced", at + 1, from).some((each) => each.host === host)
    );
    return [this.#record.last("conditions", from), ...this.#record.between("conditions", from, to)]
      .flatMap((entry) => entry?.conditions ?? []).concat(
        fenced.map(({ host }) => ({ name: "power_off", host })),
      );
  }

  /** The operations that can move or stop the service. */
  operationsIn([from, to]: Span): Entry<"operation">[] {
    return this.#record.all("operation")
      .filter((each) => each.effect !== undefined && each.from <= to && each.to >= from);
  }

  /** Whether the host was a part of a quorum throughout the span. */
  hadZooKeeper(host: number, span: Span): boolean {
    const missing = [1, 2, 3].filter((each) => this.had(OUTAGES, span, each));
    return missing.length < 2 && !missing.includes(host);
  }

  wasForced(span: Span): boolean {
    return this.#record.all("operation").some(({ from, to, command }) =>
      from <= span[1] && to >= span[0] && command.includes("--force")
    );
  }

  /** The times in which the client was certainly not served. A restart between two of its requests has the length 0. */
  outages(): Span[] {
    const answers = this.#record.all("answer");
    return answers.slice(1).flatMap((next, index): Span[] => {
      const last = answers[index]!;
      const [miss] = this.#record.between("miss", last.at, next.at);
      if (miss === undefined && last.instance === next.instance) return [];
      const end = Math.max(last.at, next.askedAt - 1);
      return [[Math.min(miss?.at ?? end, end), end]];
    });
  }

  /** Whether a fault began that can move the service, and so undo an operation. */
  wasStruck(span: Span): boolean {
    return FAULTS.some((name) =>
      name !== "failing_hook" &&
      [1, 2, 3].some((host) =>
        this.had([name], span, host) && !this.had([name], [span[0], span[0]], host)
      )
    );
  }

  answersAround(
    { from, to, at }: Entry<"operation">,
  ): { before?: Entry<"answer">; after?: Entry<"answer"> } {
    return {
      before: this.#record.last("answer", from),
      after: this.#record.between("answer", to, at).find(({ askedAt }) => askedAt >= to),
    };
  }

  /** The host that has served throughout the span, or "none"; undefined if that has changed or is unknown. */
  steadyServer(span: Span): number | "none" | undefined {
    const [from, to] = span;
    const first = this.#record.last("answer", from);
    if (first === undefined) return undefined;
    const answers = this.#record.between("answer", from, to);
    // Behind a slow link, a more patient client may be served.
    if (answers.length === 0) return this.had(["slow_link"], span) ? undefined : "none";
    const isSteady = this.#record.between("miss", first.at, to).length === 0 &&
      answers.every(({ instance }) => instance === first.instance);
    return isSteady ? first.host : undefined;
  }

  /** The latest time before `at` whose files had time to be saved. */
  savedUntil(at: number): number {
    const writes = this.#record.between("write", 0, at);
    return writes.findLast((first, index) => {
      const last = writes[index + WRITES_PER_SAVE];
      return last?.instance === first.instance && last.at - first.at <= SAVE_MS;
    })?.at ?? 0;
  }
}
