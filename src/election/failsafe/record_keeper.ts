import { type Acl, isZkError, type TransactionStep } from "#zookeeper";
import { sleep } from "../../base/async/delay.ts";
import { asError } from "../../base/log/logger.ts";
import { monotonicNow } from "../../base/clock.ts";
import { readCandidates } from "../candidates.ts";
import type { ElectionLayout } from "../layout.ts";
import type { LatchCheck } from "../leadership.ts";
import { readRegistrations } from "../registration.ts";
import type { Promises } from "./promises.ts";
import {
  encodeRecord,
  type Member,
  type Membership,
  planMembership,
  readRecord,
} from "./record.ts";
import type { LatestValue } from "../../base/async/latest_value.ts";
import { runTogether } from "../../base/async/run_together.ts";
import { keepWatching, type Watching } from "../watch_loop.ts";

export interface RecordKeeperOptions {
  layout: ElectionLayout;
  acl: readonly Acl[];
  /** If false, only the members that a former leader has left are removed. */
  isEnabled: boolean;
  /** The number of configured masters; 0 if it is unknown. A change is one more reason for a write under the same rules. */
  masterCount: LatestValue<number>;
  own: Member;
  promises: Promises;
  /** Stops relying on promises if the lease of the session allows it; returns whether it does. */
  dropPromises: () => boolean;
  /** Called when the record is up to date, or cannot be written. */
  onSettled: () => void;
}

/** A member without a session is removed after this time. Until then it can return and take over. */
export const REMOVAL_DELAY_MS = 30_000;
const RETRY_MS = 1000;
/** ZooKeeper answers a session in order, so the requests that the start of the command waits for go first. */
const START_DELAY_MS = 50;
const NOBODY: Membership = { members: [], incompatible: [], known: [] };

/** Keeps the record equal to the running masters: rules 1 and 2 of the proof in promises.ts. */
export class RecordKeeper {
  readonly #options: RecordKeeperOptions;
  /** When each absent member will be removed. */
  #removals = new Map<string, number>();
  #wake = (): void => {};
  #written = NOBODY;
  #problem: string | undefined;
  #code: "unsupported" | undefined;

  constructor(options: RecordKeeperOptions) {
    this.#options = options;
  }

  /** Why the mode is off, or the record is outdated. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** The kind of the problem, if it needs an operator. */
  get code(): "unsupported" | undefined {
    return this.#code;
  }

  /** Writes a new revision if promises were requested, so that they cannot delay a failover. */
  releaseMembers(): void {
    if (this.#options.promises.wereRequested) this.#wake();
  }

  /** Runs until the signal aborts or the session ends. Never rejects. */
  async run(latchCheck: LatchCheck, signal: AbortSignal): Promise<void> {
    if (this.#options.promises.terms.serial === 0) {
      await sleep(START_DELAY_MS, signal);
    }
    await runTogether([
      (signal) => this.#keepUpdated(latchCheck, signal),
      async (signal) => {
        const { masterCount } = this.#options;
        while (true) {
          const known = masterCount.value;
          await masterCount.until((count) => count !== known, { signal });
          this.#wake();
        }
      },
    ], signal);
  }

  async #keepUpdated(latchCheck: LatchCheck, signal: AbortSignal): Promise<void> {
    const onError = (error: unknown) => {
      if (!isZkError(error, "SessionExpired", "BadVersion")) this.#report(asError(error).message);
    };
    await keepWatching(latchCheck.zk, async (round) => {
      this.#wake = round.watch;
      round.wakeAt(await this.#update(latchCheck, round));
    }, { onError, signal });
  }

  /** Lets any master take over immediately. The command must have stopped. If this fails, members still can. */
  async clear(
    latchCheck: LatchCheck,
    { note, signal }: { note?: string; signal: AbortSignal },
  ): Promise<void> {
    if (this.#written.members.length === 0) return;
    await this.#write(latchCheck, { ...this.#written, members: [] }, { version: -1, note, signal })
      .catch(() => {});
  }

  /** Returns when to update again at the latest. */
  async #update(
    latchCheck: LatchCheck,
    options: Watching,
  ): Promise<number | undefined> {
    const { layout, promises, isEnabled, dropPromises } = this.#options;
    const { record, version } = await readRecord(latchCheck.zk, layout.failsafe, options);
    const stored = record ?? NOBODY;
    if (!isEnabled && stored.members.length === 0) return undefined;
    const { epoch, serial } = promises.terms;
    if (record?.epoch !== epoch) promises.settle([]);
    const { problem, code, ...wanted } = await this.#plan(latchCheck, stored, options);
    const isLatest = record?.epoch === epoch && record.serial === serial;
    if (problem !== undefined) promises.settle([]);
    else if (isLatest) promises.settle(stored.members);
    if (isLatest && isSame(stored, wanted) && !promises.wereRequested) {
      this.#report(problem, code);
      return this.#removals.size > 0 ? Math.min(...this.#removals.values()) : undefined;
    }
    if (!dropPromises()) return monotonicNow() + RETRY_MS;
    await this.#write(latchCheck, wanted, { version, signal: options.signal });
    return monotonicNow();
  }

  async #plan(
    { zk }: LatchCheck,
    { members, incompatible, known }: Membership,
    options: Watching,
  ): Promise<ReturnType<typeof planMembership>> {
    const { layout, isEnabled, own: leader, masterCount: { value: masterCount } } = this.#options;
    if (!isEnabled) return { members: [], incompatible, known };
    const [queue, masters] = await Promise.all([
      readCandidates(zk, layout, options),
      readRegistrations(zk, layout.masters, options),
    ]);
    const now = monotonicNow();
    const absent = members.map(({ participant }) => participant)
      .filter((name) => !masters.some(({ participant }) => participant === name));
    this.#removals = new Map(
      absent.map((name) => [name, this.#removals.get(name) ?? now + REMOVAL_DELAY_MS]),
    );
    // If all configured masters run, an operator has removed the absent ones, and waiting would only keep the mode off.
    const isComplete = masterCount > 0 && masters.length >= masterCount;
    const kept = members.filter((one) =>
      !isComplete && now < (this.#removals.get(one.participant) ?? Infinity)
    );
    return planMembership(
      { members: kept, incompatible, known },
      { leader, masters, queue, masterCount },
    );
  }

  async #write(
    latchCheck: LatchCheck,
    membership: Membership,
    { version, note, signal }: { version: number | undefined; note?: string; signal: AbortSignal },
  ): Promise<void> {
    const { layout: { failsafe: path }, acl, promises } = this.#options;
    const data = encodeRecord({ ...promises.revise(membership.members), ...membership, note });
    const step: TransactionStep = version === undefined
      ? { kind: "create", path, data, acl }
      : { kind: "setData", path, data, version };
    this.#written = membership;
    await latchCheck.zk.multi([{ kind: "check", path: latchCheck.path }, step], { signal });
  }

  #report(problem: string | undefined, code?: "unsupported"): void {
    this.#code = code;
    this.#problem = problem;
    this.#options.onSettled();
  }
}

function isSame(left: Membership, right: Membership): boolean {
  const text = (one: Membership) => JSON.stringify([one.members, one.incompatible, one.known]);
  return text(left) === text(right);
}
