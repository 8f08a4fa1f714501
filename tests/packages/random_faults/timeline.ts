import type { Entry, Limits, RunRecord } from "./record.ts";
import { FAULTS, has, type Setup, type StepName } from "./situation.ts";

export type Span = readonly [from: number, to: number];

/** Files are saved within this time while writes of the state succeed. */
const SAVE_MS = 8000;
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
  had(names: readonly StepName[], [from, to]: Span, host?: number): boolean {
    return [this.#record.last("conditions", from), ...this.#record.between("conditions", from, to)]
      .some((entry) =>
        has({ setup: this.setup, conditions: entry?.conditions ?? [] }, names, host)
      );
  }

  hadEarlierRelease(span: Span): boolean {
    return this.#record.last("run")!.hasOtherRelease && this.had(["downgrade"], span);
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

  /** The time in which the client was certainly not served at the end of a leadership. */
  outageBetween(former: Entry<"leadership">, nextPublishedAt: number): Span | undefined {
    const answers = this.#record.between("answer", former.publishedAt, nextPublishedAt);
    const last = answers.findLast(({ host, epoch }) =>
      this.setup.hasCommand ? epoch === former.epoch : host === former.host
    );
    if (last === undefined) return undefined;
    const end = answers.find(({ at }) => at > last.at)?.askedAt ?? nextPublishedAt;
    const [miss] = this.#record.between("miss", last.at, end);
    return miss && [miss.at, end];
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
