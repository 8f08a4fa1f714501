import assert from "node:assert/strict";
import { TEST_TIMEOUT_MS } from "../../../support/test_timeout.ts";

/**
 * Timers of these lengths wait for the test. On a busy machine, a real timeout that is short enough to wait for
 * would also end the attempts that the test is about to answer.
 */
export class HeldTimeouts implements Disposable {
  readonly #original = { setTimeout, clearTimeout };
  readonly #held = new Map<unknown, { act: () => void; ms: number }>();

  constructor(...lengthsMs: number[]) {
    const { setTimeout, clearTimeout } = this.#original;
    Object.assign(globalThis, {
      setTimeout: (act: () => void, ms: number) => {
        if (!lengthsMs.includes(ms)) return setTimeout(act, ms);
        const timer = setTimeout(act, TEST_TIMEOUT_MS);
        this.#held.set(timer, { act, ms });
        return timer;
      },
      clearTimeout: (timer: ReturnType<typeof setTimeout>) => {
        this.#held.delete(timer);
        clearTimeout(timer);
      },
    });
  }

  /** Fires the shortest timer; its owner clears it. */
  expire(): void {
    const [first] = [...this.#held.values()].sort((one, other) => one.ms - other.ms);
    assert.ok(first, "no timeout is running");
    first.act();
  }

  [Symbol.dispose](): void {
    Object.assign(globalThis, this.#original);
  }
}
