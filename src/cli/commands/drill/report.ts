import { milliseconds, named, rounded } from "../../../switchover/switchover_text.ts";
import type { LeaderInformation } from "../../../election/leadership.ts";
import type { CommandContext } from "../../command_context.ts";
import { EXIT_FAILED, EXIT_NOT_COMPLETED, EXIT_OK } from "../../../base/exit_codes.ts";
import type { DrillResult, RoundResult } from "./rounds.ts";
import { counted } from "../../../base/text/phrases.ts";

type Printer = Pick<CommandContext, "print" | "printError">;

/** Prints one line per round of a drill, and the result. */
export class DrillReport {
  readonly #rounds: number;
  readonly #isJson: boolean;
  readonly #context: Printer;
  readonly #gaps = new Gaps();
  #done = 0;

  constructor(rounds: number, options: { isJson: boolean; context: Printer }) {
    this.#rounds = rounds;
    this.#isJson = options.isJson;
    this.#context = options.context;
  }

  round(round: number, end: RoundResult & { kind: "done" }): void {
    const { act, from, to, epoch, gapMs } = end;
    if (gapMs !== undefined) this.#gaps.add(gapMs);
    this.#done = round;
    if (this.#isJson) {
      const facts = { round, act, from, to, epoch: epoch === undefined ? null : String(epoch) };
      return this.#document({ ...facts, gapMs: rounded(gapMs) ?? null, ...this.#sums() });
    }
    const what = act === "kill" ? `killed ${from}, ${to} leads` : `${from} handed over to ${to}`;
    const number = epoch === undefined ? "" : ` (epoch ${epoch})`;
    const gap = gapMs === undefined ? "not measured" : milliseconds(gapMs);
    this.#context.print(
      `round ${round} of ${this.#rounds}: ${what}${number}: gap ${gap}; ` +
        this.#sumText(),
    );
  }

  /** Prints the result; returns the exit code. */
  ended(end: DrillResult): number {
    if (this.#isJson) {
      this.#document({ outcome: end.kind, ...end, kind: undefined, ...this.#sums() });
    }
    switch (end.kind) {
      case "done":
        if (!this.#isJson) this.#context.print(`${this.#countText()}: ${this.#sumText()}`);
        return EXIT_OK;
      case "refused":
        this.#context.printError(`masterd: nothing was changed: ${end.reason}`);
        return EXIT_FAILED;
      case "bad":
        this.#context.printError(`masterd: stopped in round ${end.round}: ${end.reason}`);
        return EXIT_NOT_COMPLETED;
    }
  }

  interrupted(leader: LeaderInformation | undefined): void {
    const who = leader === undefined ? "there is no leader" : `${named(leader)} leads`;
    this.#context.printError(`masterd: interrupted after ${this.#countText()}: ${who}`);
  }

  #document(document: Record<string, unknown>): void {
    this.#context.print(JSON.stringify(document));
  }

  #sums() {
    const { medianMs, maxMs } = this.#gaps;
    return { medianMs: rounded(medianMs) ?? null, maxMs: rounded(maxMs) ?? null };
  }

  #countText(): string {
    return counted(this.#done, "round");
  }

  #sumText(): string {
    const { medianMs, maxMs } = this.#gaps;
    if (medianMs === undefined || maxMs === undefined) return "no gap measured";
    return `median ${milliseconds(medianMs)}, max ${milliseconds(maxMs)}`;
  }
}

/** The gaps of all rounds, in milliseconds. */
export class Gaps {
  readonly #sorted: number[] = [];

  add(gapMs: number): void {
    const at = this.#sorted.findIndex((other) => other > gapMs);
    this.#sorted.splice(at < 0 ? this.#sorted.length : at, 0, gapMs);
  }

  /** Undefined if no gap was measured. */
  get medianMs(): number | undefined {
    const { length } = this.#sorted;
    if (length === 0) return undefined;
    const [low, high] = [Math.floor((length - 1) / 2), Math.ceil((length - 1) / 2)];
    return (this.#sorted[low]! + this.#sorted[high]!) / 2;
  }

  get maxMs(): number | undefined {
    return this.#sorted.at(-1);
  }
}
