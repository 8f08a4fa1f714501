import { delay } from "../../../src/base/async/delay.ts";
import type { Expectation } from "../../../src/state/entry.ts";
import { describeError } from "../../../src/base/log/logger.ts";
import type { RandomSource } from "../../support/random_source.ts";
import type { EntryChecker, Write } from "./entry_checker.ts";
import { contentOf } from "./content.ts";
import type { LeaderEndpoint, LeaderSearch } from "./leader_search.ts";
import { sendWrite, type WriteAnswer } from "./state_call.ts";
import type { Tally } from "./tally.ts";

const SMALL_BYTES = 1024;
/** Large enough for several chunks in the network and the storage. */
const LARGE_BYTES = 300_000;
/** Pause after a write that was not accepted. */
const PAUSE_MS = 10;

export interface EntryWriterOptions {
  checker: EntryChecker;
  random: RandomSource;
  leaders: LeaderSearch;
  token: string;
  tally: Tally;
  /** Possible timeouts for an answer, in milliseconds. */
  timeoutsMs: readonly number[];
}

/** Repeatedly writes one entry, as fast as the leader acknowledges it; it has no other writer. */
export class EntryWriter {
  /** If set, it sends nothing to other leaderships. */
  onlyEpoch: bigint | undefined;
  readonly #options: EntryWriterOptions;
  #lastEpoch = -1n;
  #doneCount = 0;

  constructor(options: EntryWriterOptions) {
    this.#options = options;
  }

  /** Epoch of the leadership that acknowledged the last write. */
  get lastEpoch(): bigint {
    return this.#lastEpoch;
  }

  /** Number of acknowledged writes. */
  get doneCount(): number {
    return this.#doneCount;
  }

  /**
   * Starts no further write after `rest` aborts, and stops waiting for responses when `signal`
   * does.
   */
  async run({ rest, signal }: { rest: AbortSignal; signal: AbortSignal }): Promise<void> {
    while (!rest.aborted && !signal.aborted) {
      const leader = await this.#options.leaders.newest({ signal: rest }).catch(() => undefined);
      if (leader === undefined) return;
      const isAllowed = leader.epoch === (this.onlyEpoch ?? leader.epoch);
      const isDone = isAllowed && await this.#write(leader, signal);
      if (!isDone) await delay(PAUSE_MS, { signal: rest }).catch(() => {});
    }
  }

  #recordAnswer(write: Write, answer: WriteAnswer): void {
    const { checker, tally } = this.#options;
    const act = write.kind === "put" ? "put" : "deletion";
    switch (answer.kind) {
      case "written":
        checker.written(write, answer.acknowledgement);
        tally.countDone(`${act} acknowledged`);
        break;
      case "deleted":
        checker.deleted(write);
        tally.countDone(`${act} acknowledged`);
        break;
      case "refused":
        checker.refused(write, answer.found);
        tally.count(`${act} refused (${answer.why})`);
        return;
      case "unknown":
        tally.count(`${act} unknown (${answer.why})`);
        return;
    }
    this.#lastEpoch = write.epoch;
    this.#doneCount += 1;
  }

  async #write({ epoch, url }: LeaderEndpoint, signal: AbortSignal): Promise<boolean> {
    const { checker, random: { below }, token, timeoutsMs } = this.#options;
    const kind = below(20) === 0 ? "delete" : "put";
    const write = checker.begin(kind, epoch, this.#drawExpectation(kind));
    const length = below(16) === 0 ? LARGE_BYTES : SMALL_BYTES;
    const content = contentOf(checker.name, write.number, length);
    const timeoutMs = timeoutsMs[below(timeoutsMs.length)]!;
    try {
      const answer = await sendWrite(checker.name, write, content, {
        url,
        token,
        timeoutMs,
        signal,
      });
      this.#recordAnswer(write, answer);
      return answer.kind === "written" || answer.kind === "deleted";
    } catch (error) {
      checker.require(false, `${kind} ${write.number}: ${describeError(error)}`);
      return false;
    }
  }

  #drawExpectation(kind: Write["kind"]): Expectation | undefined {
    const { checker: { version }, random: { below } } = this.#options;
    if (below(2) === 0) return undefined;
    if (version !== undefined) return below(4) === 0 ? "present" : { version };
    return kind === "put" ? "absent" : undefined;
  }
}
