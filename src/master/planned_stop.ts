import { AnySignal } from "../base/async/any_signal.ts";
import { sleep } from "../base/async/delay.ts";
import { TimeLimit } from "../base/async/time_limit.ts";
import type { Logger } from "../base/log/logger.ts";
import type { PlannedMove } from "../election/switchover/planned_move.ts";
import type { Supervisor } from "../supervisor/supervisor.ts";

const RETRY_MS = 1000;

/** Stops the command for a planned move, and starts it again if its cleanup does not succeed in time. */
export class PlannedStop {
  readonly #supervisor: Supervisor;
  readonly #logger: Logger;
  #requested = new AbortController();
  #move: PlannedMove | undefined;

  constructor(supervisor: Supervisor, logger: Logger) {
    this.#supervisor = supervisor;
    this.#logger = logger;
  }

  request(move: PlannedMove): void {
    this.#logger.info("stopping the command for a switchover", { switchover: move.id });
    this.#move = move;
    this.#requested.abort(new Error("A switchover was requested"));
  }

  /** Calls `run`, which stops the command when its signal aborts, and again after each cancelled move. */
  async follow<End>(run: (signal: AbortSignal) => Promise<End>, signal: AbortSignal): Promise<End> {
    while (true) {
      using ended = new AnySignal([signal, this.#requested.signal]);
      const end = await run(ended.signal);
      const move = this.#move;
      if (move === undefined || signal.aborted) return end;
      const problem = await this.#cleanUp(move, signal);
      if (problem === undefined) move.proceed();
      if (problem === undefined || signal.aborted) return end;
      this.#logger.error("cancelling the switchover and restarting the command", { problem });
      await this.#supervisor.keepResources({ isMoveCancelled: true, signal });
      // A leadership with a new latch node can have got another request meanwhile.
      if (this.#move === move) [this.#move, this.#requested] = [undefined, new AbortController()];
      move.hold({ problem, isCancelled: true });
    }
  }

  /** Returns the last problem, unless the move may proceed. A stop that is merely slow does not cancel it. */
  async #cleanUp(move: PlannedMove, signal: AbortSignal): Promise<string | undefined> {
    await this.#supervisor.untilSettled();
    // The guard has just run the hook for the first time. The limit never interrupts a run.
    using limit = new TimeLimit({ ms: move.retryMs, signal });
    using ended = new AnySignal([limit.signal, move.expired]);
    let problem = this.#supervisor.protection?.unfinished;
    if (problem !== undefined) move.hold({ problem, isCancelled: false });
    do {
      const next = await this.#supervisor.cleanUp({ needsProof: true });
      if (next === undefined) return move.expired.aborted ? problem : undefined;
      problem = next;
      move.hold({ problem, isCancelled: false });
      await sleep(RETRY_MS, ended.signal);
    } while (!ended.signal.aborted);
    return problem;
  }
}
