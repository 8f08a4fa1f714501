import { delay } from "../../base/async/delay.ts";
import { monotonicNow } from "../../base/clock.ts";
import type { BrokenEntry } from "../entry.ts";
import { isStateError } from "../errors.ts";
import type { StateReader } from "../state_reader.ts";

export type ScrubbedReader = Pick<StateReader, "list" | "get">;

/** An entry can be repaired while its damage is being read, and must not count as broken again then. */
export interface Reading extends Disposable {
  /** The entries that were written, deleted or found broken since the reading began. */
  readonly outdated: ReadonlySet<string>;
  /** Reports the entry, unless it is outdated. */
  readonly foundBroken: (broken: BrokenEntry) => void;
}

export interface ScrubOptions {
  beginReading: () => Reading;
  signal: AbortSignal;
  /** A monotonic clock in milliseconds. */
  now?: () => number;
}

/** Reading pauses after this time, for the same time, to leave half of the storage's capacity to others. */
const TURN_MS = 20;

/**
 * Reads the newest version of every entry, to find damaged blobs before they are needed. Returns the number
 * of entries.
 * @throws {StateError} if the storage or ZooKeeper is unreachable
 */
export async function scrub(reader: ScrubbedReader, options: ScrubOptions): Promise<number> {
  const { beginReading, signal, now = () => monotonicNow() } = options;
  const { entries } = await reader.list({ signal });
  const pace = new Pace(now, signal);
  for (const { name } of entries) {
    const options = { pace, signal };
    // An entry that is replaced while it is read looks broken, so a problem is checked twice.
    if (await problemOf(reader, name, options) !== undefined) {
      // Not earlier: a version that was written before this check can be damaged, too.
      using reading = beginReading();
      const problem = await problemOf(reader, name, options);
      if (problem !== undefined) reading.foundBroken({ name, problem });
    }
    await pace.turn();
  }
  return entries.length;
}

async function problemOf(
  reader: ScrubbedReader,
  name: string,
  { pace, signal }: { pace: Pace; signal: AbortSignal },
): Promise<string | undefined> {
  try {
    const { content } = await reader.get(name, { signal });
    for await (const _piece of content) await pace.turn();
    return undefined;
  } catch (error) {
    // It was deleted after the listing.
    if (isStateError(error, "not-found")) return undefined;
    if (isStateError(error, "broken")) return error.message;
    throw error;
  }
}

class Pace {
  readonly #now: () => number;
  readonly #signal: AbortSignal;
  #turnBegan: number;

  constructor(now: () => number, signal: AbortSignal) {
    this.#now = now;
    this.#signal = signal;
    this.#turnBegan = now();
  }

  async turn(): Promise<void> {
    const workedMs = this.#now() - this.#turnBegan;
    if (workedMs < TURN_MS) return;
    await delay(workedMs, { signal: this.#signal });
    this.#turnBegan = this.#now();
  }
}
