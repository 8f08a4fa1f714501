import { TestProcess } from "../process.ts";

/** A command that records when it runs. */
export const RECORDER = new URL("recorder.pl", import.meta.url).pathname;
const QUESTIONS = 20;

/** Converts `performance.now()` of this process to the clock of the recorders. */
export class RecorderClock {
  readonly #offsetMs: number;

  /** Reads the clock of a recorder several times and uses the fastest answer. */
  static async calibrate(): Promise<RecorderClock> {
    await using process = TestProcess.start("perl", { args: [RECORDER, "--clock"] });
    let best = { tookMs: Infinity, offsetMs: 0 };
    for (let question = 0; question < QUESTIONS; question++) {
      const askedMs = performance.now();
      await process.writeLine("now");
      const { text } = await process.waitForLine(() => true, { from: question });
      const tookMs = performance.now() - askedMs;
      if (tookMs < best.tookMs) best = { tookMs, offsetMs: Number(text) - askedMs - tookMs / 2 };
    }
    return new RecorderClock(best.offsetMs);
  }

  private constructor(offsetMs: number) {
    this.#offsetMs = offsetMs;
  }

  now(): number {
    return performance.now() + this.#offsetMs;
  }
}
