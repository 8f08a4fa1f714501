import { abortable } from "../../../src/base/async/abortable.ts";
import { delay } from "../../../src/base/async/delay.ts";
import { call } from "../../../src/api/client/call.ts";
import { until } from "../../support/until.ts";
import { randomSource } from "../../support/random_source.ts";
import type { Cluster } from "../cluster.ts";
import type { EntryChecker } from "./entry_checker.ts";
import { Counter } from "./counter.ts";
import { EntryWriter } from "./entry_writer.ts";
import { LeaderSearch } from "./leader_search.ts";
import type { Tally } from "./tally.ts";

const SHORT_TIMEOUTS_MS = [1000];
const MIXED_TIMEOUTS_MS = [1000, 60_000];
/** Maximum response time of a healthy leader. */
const ANSWER_LIMIT_MS = 10_000;
const COLLECTION_PAUSE_MS = 300;

export interface WritersOptions {
  /** Entries that are written continuously. */
  busy: readonly EntryChecker[];
  /**
   * Entries whose writers pause from the fault until its end: changes in that time come from late
   * writes.
   */
  resting: readonly EntryChecker[];
  counter: Counter;
  tally: Tally;
  seed: number;
}

interface Work {
  rest: AbortController;
  done: Promise<unknown>;
}

/** Clients of the state API: one writer per entry, and a shared counter. */
export class Writers implements AsyncDisposable {
  readonly leaders: LeaderSearch;
  readonly #options: WritersOptions;
  readonly #token: string;
  readonly #busy: readonly EntryWriter[];
  readonly #resting: readonly EntryWriter[];
  readonly #stop = new AbortController();
  #work = new Map<EntryWriter | "others", Work>();

  constructor(cluster: Cluster, options: WritersOptions) {
    const { busy, resting, tally, seed } = options;
    this.#options = options;
    this.#token = cluster.token;
    this.leaders = new LeaderSearch(cluster.masters);
    const random = randomSource(seed);
    const common = { random, leaders: this.leaders, token: this.#token, tally };
    this.#busy = busy.map((checker) =>
      new EntryWriter({ ...common, checker, timeoutsMs: SHORT_TIMEOUTS_MS })
    );
    this.#resting = resting.map((checker) =>
      new EntryWriter({ ...common, checker, timeoutsMs: MIXED_TIMEOUTS_MS })
    );
  }

  /** Starts or continues all writers. */
  start(): void {
    this.#options.tally.start();
    this.resume();
    this.#begin("others", async (rest) => {
      const { counter } = this.#options;
      const options = {
        leaders: this.leaders,
        token: this.#token,
        rest,
        signal: this.#stop.signal,
      };
      await Promise.all([this.#collect(rest), counter.run(options), counter.run(options)]);
    });
  }

  /** Keeps the resting writers away from the next leader, whose writes would race with the inspection. */
  confine(epoch: bigint): void {
    for (const writer of this.#resting) writer.onlyEpoch = epoch;
  }

  /** Pauses some writers without waiting for their pending writes. */
  rest(): void {
    for (const writer of this.#resting) this.#work.get(writer)?.rest.abort();
  }

  /** Resumes all writers. */
  resume(): void {
    for (const writer of [...this.#busy, ...this.#resting]) {
      writer.onlyEpoch = undefined;
      if (this.#work.get(writer)?.rest.signal.aborted === false) continue;
      const before = this.#work.get(writer)?.done;
      this.#begin(writer, async (rest) => {
        await before;
        await writer.run({ rest, signal: this.#stop.signal });
      });
    }
  }

  /** Waits until every continuous writer has an acknowledged write in this epoch or a later one. */
  async untilDone(epoch: bigint): Promise<void> {
    const isDone = () => this.#busy.every(({ lastEpoch }) => lastEpoch >= epoch);
    await until(isDone, Boolean);
  }

  /** Waits until every writer has one more acknowledged write. */
  async untilAllDone(): Promise<void> {
    const all = [...this.#busy, ...this.#resting];
    const before = all.map(({ doneCount }) => doneCount);
    const isDone = () => all.every(({ doneCount }, index) => doneCount > before[index]!);
    await until(isDone, Boolean);
  }

  /** Stops all writers; waits no longer for responses than a healthy leader takes. */
  async stop(): Promise<void> {
    if (this.#work.size === 0) return;
    const works = [...this.#work.values()];
    for (const { rest } of works) rest.abort();
    const idle = Promise.all(works.map(({ done }) => done));
    await abortable(idle, AbortSignal.timeout(ANSWER_LIMIT_MS)).catch(() => this.#stop.abort());
    await idle;
    this.#work = new Map();
    this.#options.tally.stop();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.stop();
    await this.leaders[Symbol.asyncDispose]();
  }

  #begin(key: EntryWriter | "others", work: (rest: AbortSignal) => Promise<void>): void {
    const rest = new AbortController();
    this.#work.set(key, { rest, done: work(rest.signal) });
  }

  /** Repeatedly collects garbage without a grace period while the others write. */
  async #collect(rest: AbortSignal): Promise<void> {
    while (!rest.aborted) {
      const leader = await this.leaders.newest({ signal: rest }).catch(() => undefined);
      if (leader !== undefined) await this.collect(leader.url);
      await delay(COLLECTION_PAUSE_MS, { signal: rest }).catch(() => {});
    }
  }

  /** Collects garbage without a grace period. */
  async collect(url: string): Promise<void> {
    const signal = AbortSignal.timeout(ANSWER_LIMIT_MS);
    const body = { collect: { graceMs: 0, dryRun: false } };
    const token = this.#token;
    const answer = await call(url, { method: "POST", body, token, signal }).catch(() => undefined);
    const isDone = answer?.status === 200;
    this.#options.tally.count(isDone ? "collection done" : "collection not done");
    if (!isDone) return;
    const { removed } = answer.body as { removed: unknown[] };
    this.#options.tally.count("blob collected", removed.length);
  }
}
