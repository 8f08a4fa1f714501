const LONGEST_FACTOR = 10;

/**
 * Calculates how long a master does not take part in elections after it gave up. The time grows with each
 * consecutive failure, so that a command that cannot run anywhere does not move between the masters endlessly.
 * One object is used for all leaderships of a master.
 */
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

  /** The command was stable: the next failure counts as the first. */
  reset(): void {
    this.#giveUps = 0;
  }
}
