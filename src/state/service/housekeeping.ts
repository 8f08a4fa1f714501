import { abortable, aborted } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import { runTogether } from "../../base/async/run_together.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { Collection } from "../garbage_collector.ts";
import { type Reading, scrub, type ScrubbedReader } from "./scrub.ts";

/** The state during one leadership, as housekeeping uses it. */
export interface KeptState {
  readonly reader: ScrubbedReader;
  collect(): Promise<Collection>;
  /** Lets standbys check that they use the same storage. */
  mark(): Promise<void>;
  /** Checks the state and writes to the storage; updates the health. */
  examine(): Promise<void>;
  /** Whether the storage has failed and not worked since. */
  hasStorageFailed(): boolean;
  /** Whether there are broken entries. */
  hasBrokenEntries(): boolean;
  /** Resolves when the storage has failed. */
  untilStorageFails(options: { signal: AbortSignal }): Promise<void>;
  /** Call this before reading entries whose damage is to be reported. */
  beginReading(): Reading;
  /** A housekeeping step failed. */
  failed(act: string, error: unknown): void;
}

export interface HousekeepingTimes {
  /** Delay before the first step, because clients that wait for the new leader have priority. */
  startAfterMs: number;
  collectEveryMs: number;
  /** Interval between checks of a failed storage. */
  examineEveryMs: number;
  /** Interval between checks of the storage by a standby. */
  standbyCheckEveryMs: number;
  /** The same while the standby does not know that it can read the storage. */
  standbyRetryEveryMs: number;
}

export const HOUSEKEEPING_TIMES: HousekeepingTimes = {
  startAfterMs: 2000,
  collectEveryMs: 600_000,
  examineEveryMs: 30_000,
  standbyCheckEveryMs: 60_000,
  standbyRetryEveryMs: 5000,
};

interface Housekeeping {
  state: KeptState;
  times: HousekeepingTimes;
  logger: Logger;
  signal: AbortSignal;
}

/**
 * Looks after the state during a leadership: collects garbage, reads all content once, and checks a failed
 * storage again. A failure never ends the leadership.
 */
export async function keepHouse(
  state: KeptState,
  { times, logger }: { times: HousekeepingTimes; logger: Logger },
  signal: AbortSignal,
): Promise<void> {
  const tasks = [markOnce, collectRegularly, readAllOnce, examineAfterFailure];
  await runTogether(
    tasks.map((task) => (signal) => task({ state, times, logger, signal })),
    signal,
  );
}

// A failure is not a problem of the state, because there is none yet: most commands never use it.
async function markOnce({ state, times, logger, signal }: Housekeeping): Promise<void> {
  await delay(times.startAfterMs, { signal });
  while (true) {
    try {
      await abortable(state.mark(), signal);
      return await aborted(signal);
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      logger.debug("cannot mark the storage for the standbys", { error: error as Error });
    }
    await delay(times.collectEveryMs, { signal });
  }
}

async function collectRegularly({ state, times, logger, signal }: Housekeeping): Promise<void> {
  await delay(times.startAfterMs, { signal });
  while (true) {
    await attempt(state, "collect garbage", signal, async () => {
      const { removed, finishedDeletions } = await state.collect();
      if (removed.length + finishedDeletions.length === 0) return;
      const bytes = removed.reduce((sum, { length }) => sum + length, 0);
      logger.info("garbage of the state collected", {
        blobs: removed.length,
        bytes,
        deletions: finishedDeletions.length,
      });
    });
    await delay(times.collectEveryMs, { signal });
    // An operator may have restored a blob in the storage.
    if (!state.hasBrokenEntries()) continue;
    await attempt(state, "check the broken entries", signal, () => state.examine());
  }
}

async function readAllOnce({ state, times, logger, signal }: Housekeeping): Promise<void> {
  await delay(times.startAfterMs, { signal });
  const readAll = async () => {
    const entries = await scrub(state.reader, { beginReading: () => state.beginReading(), signal });
    logger.debug("every content of the state was read", { entries });
  };
  while (!await attempt(state, "read all contents", signal, readAll)) {
    await delay(times.collectEveryMs, { signal });
  }
  // Returning would end the other services.
  await aborted(signal);
}

async function examineAfterFailure({ state, times, signal }: Housekeeping): Promise<void> {
  while (true) {
    await state.untilStorageFails({ signal });
    await delay(times.examineEveryMs, { signal });
    if (!state.hasStorageFailed()) continue;
    await attempt(state, "check the state", signal, () => state.examine());
  }
}

/**
 * Returns whether the step succeeded; reports a failure. When the signal aborts, the step is abandoned, so
 * that a storage that does not answer cannot delay the release of leadership.
 */
async function attempt(
  state: KeptState,
  act: string,
  signal: AbortSignal,
  step: () => Promise<void>,
): Promise<boolean> {
  try {
    await abortable(step(), signal);
    return true;
  } catch (error) {
    if (signal.aborted) throw signal.reason;
    state.failed(act, error);
    return false;
  }
}
