import { aborted } from "../base/async/abortable.ts";
import { AnySignal } from "../base/async/any_signal.ts";
import { LatestValue } from "../base/async/latest_value.ts";

/** `unknown`: ZooKeeper has not answered yet, so not even a hot standby may start. */
export type Wanted = "running" | "stopped" | "unknown";

/** Whether operators want the program to run. It ends runs from outside, so their end is never counted as a failure. */
export class ProgramSwitch {
  readonly #stopListeners: (() => void)[] = [];
  readonly #runs = new LatestValue(0);
  #wanted: Wanted;
  #fromUnit: string | undefined;
  #interrupt = new AbortController();

  constructor(wanted: Wanted = "running") {
    this.#wanted = wanted;
  }

  get isStopped(): boolean {
    return this.#wanted === "stopped";
  }

  /** Set if only this unit and those after it are stopped. */
  get fromUnit(): string | undefined {
    return this.#fromUnit;
  }

  /** The listener is called when the program is stopped, before any run is interrupted. */
  onStop(listener: () => void): void {
    this.#stopListeners.push(listener);
  }

  set(wanted: "running" | "stopped", fromUnit?: string): void {
    if (wanted === this.#wanted && fromUnit === this.#fromUnit) return;
    this.#fromUnit = fromUnit;
    this.#wanted = wanted;
    if (this.isStopped) this.#stopListeners.forEach((listener) => listener());
    this.restart();
  }

  /** Ends the current run. Unless the program is stopped, the next one follows immediately. */
  restart(): void {
    const interrupt = this.#interrupt;
    this.#interrupt = new AbortController();
    interrupt.abort(new Error("An operator has stopped or restarted the program"));
  }

  /**
   * Calls `run` whenever the program should run, and `rest` whenever it should not. Returns when the signal aborts
   * or a run ends by itself, with the result of the run that has just ended.
   */
  async follow<End>(
    { run, rest }: {
      run: (signal: AbortSignal) => Promise<End>;
      rest: (signal: AbortSignal) => Promise<void>;
    },
    signal: AbortSignal,
  ): Promise<End | undefined> {
    while (true) {
      using ended = new AnySignal([signal, this.#interrupt.signal]);
      if (this.#wanted === "running") {
        const end = await this.#counted(() => run(ended.signal));
        if (signal.aborted || !ended.signal.aborted) return end;
      } else {
        await rest(ended.signal).catch((error) => {
          if (error !== ended.signal.reason) throw error;
        });
        await aborted(ended.signal);
        if (signal.aborted) return undefined;
      }
    }
  }

  async untilNoRun(signal: AbortSignal): Promise<void> {
    await this.#runs.until((count) => count === 0, { signal });
  }

  async #counted<End>(run: () => Promise<End>): Promise<End> {
    this.#runs.set(this.#runs.value + 1);
    try {
      return await run();
    } finally {
      this.#runs.set(this.#runs.value - 1);
    }
  }
}
