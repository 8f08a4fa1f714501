import assert from "node:assert/strict";
import { AnySignal } from "../../../src/base/async/any_signal.ts";
import { delay } from "../../../src/base/async/delay.ts";
import type { Leadership } from "../../../src/election/leadership.ts";
import { TEST_TIMEOUT_MS } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { ADDRESS, type Candidate } from "./test_election.ts";

interface LoggedLeadership {
  candidate: Candidate;
  leadership: Leadership;
  isPublished: boolean;
}

/** Records the leaderships of all candidates and checks that no two of them overlap. */
export class LeadershipLog {
  readonly all: LoggedLeadership[] = [];
  readonly #overlaps: string[] = [];

  begin(candidate: Candidate, leadership: Leadership): LoggedLeadership {
    const others = this.all.filter((entry) => !entry.leadership.lost.aborted);
    for (const { candidate: other } of others) {
      this.#overlaps.push(`${candidate.participant} leads while ${other.participant} does`);
    }
    const entry = { candidate, leadership, isPublished: false };
    this.all.push(entry);
    return entry;
  }

  /**
   * Asserts that no two leaderships overlapped, and that each has its own ID and a larger epoch.
   */
  assertNoOverlap(seed: string): void {
    assert.deepEqual(this.#overlaps, [], seed);
    const epochs = this.all.map(({ leadership }) => leadership.epoch);
    for (const [index, epoch] of epochs.entries()) {
      assert.ok(index === 0 || epoch > epochs[index - 1]!, `${seed}: ${epochs}`);
    }
    const ids = this.all.map(({ leadership }) => leadership.leaderSessionId);
    assert.equal(new Set(ids).size, ids.length, seed);
  }

  /** Waits for a published leadership with a larger epoch than `after`. */
  async next(after: bigint): Promise<LoggedLeadership> {
    return await until(
      () => this.all.at(-1),
      (entry): entry is LoggedLeadership =>
        entry !== undefined && entry.isPublished && !entry.leadership.lost.aborted &&
        entry.leadership.epoch > after,
      { intervalMs: 1 },
    );
  }
}

/** Campaigns repeatedly until the signal aborts. */
export async function campaignRepeatedly(
  candidate: Candidate,
  leaderships: LeadershipLog,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    const leadership = await candidate.campaign(signal).catch((error) => {
      if (!signal.aborted) throw error;
    });
    if (leadership === undefined) return;
    const entry = leaderships.begin(candidate, leadership);
    using any = new AnySignal([signal, leadership.lost]);
    const ended = any.signal;
    await leadership.publish(ADDRESS, { signal: ended }).then(
      () => entry.isPublished = true,
      (error) => {
        if (!ended.aborted) throw error;
      },
    );
    await delay(TEST_TIMEOUT_MS, { signal: ended }).catch(() => {});
    await leadership.release();
  }
}
