const LONGEST_FACTOR = 10;

/** Calculates for how long a master lets the others go first after a failure. The time grows with each relapse. */
export class CoolDown {
  initialMs: number;
  #giveUps = 0;

  constructor(initialMs: number) {
    this.initialMs = initialMs;
  }

  /** The length of the cool-down that starts now: doubled each time, up to ten times the first. */
  giveUp(): number {
    const factor = Math.min(2 ** this.#giveUps, LONGEST_FACTOR);
    this.#giveUps++;
    return this.initialMs * factor;
  }

  /** The master was stable: the next failure counts as the first. */
  reset(): void {
    this.#giveUps = 0;
  }
}
