import { LatestValue } from "../../base/async/latest_value.ts";
import type { OutageCause } from "../../election/history.ts";

/** The results of a repeated test of the service. An outage may have begun right after the last test that passed. */
export class ServiceEvidence {
  /** While the test fails: when it last passed, on the clock of monotonicNow(); -Infinity if it never has. */
  readonly missingSince = new LatestValue<number | undefined>(undefined);
  #passedAt = -Infinity;

  constructor(readonly cause: OutageCause) {}

  record({ hasPassed, at }: { hasPassed: boolean; at: number }): void {
    if (hasPassed) this.#passedAt = at;
    this.missingSince.set(hasPassed ? undefined : this.#passedAt);
  }
}
