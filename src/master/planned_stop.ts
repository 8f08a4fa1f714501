import { AnySignal } from "../base/async/any_signal.ts";
import { sleep } from "../base/async/delay.ts";
import { TimeLimit } from "../base/async/time_limit.ts";
import type { Logger } from "../base/log/logger.ts";
import type { Move } from "../election/switchover/planned_move.ts";
import { cancelsMove } from "../supervisor/holdings.ts";
import type { Supervisor } from "../supervisor/supervisor.ts";
import { monotonicNow } from "../base/clock.ts";

const RETRY_MS = 1000;
/** For how long the command may run after a cancelled move, before its leader tries to give up again. */
const RESPITE_MS = 10_000;

/** Stops the command for a move, and starts it again if its cleanup does not succeed in time. */
export class PlannedStop {
  readonly #supervisor: Supervisor;
  readonly #logger: Logger;
  #requested = new AbortController();
  #move: Move | undefined;
  #cancelledAt = -Infinity;

  constructor(supervisor: Supervisor, logger: Logger) {
    this.#supervisor = supervisor;
    this.#logger = logger;
  }

  /** Whether a move is in progress, or has just been cancelled. */
  get isBusy(): boolean {
    return this.#move !== undefined || monotonicNow() - this.#cancelledAt < RESPITE_MS;
  }

  request(move: Move): void {
    if (move.id === undefined) this.#logger.info("stopping the command to give up leadership");
    else this.#logger.info("stopping the command for a switchover", { switchover: move.id });
    this.#move = move;
    this.#requested.abort(new Error("Leadership is about to move"));
  }

  /** Calls `run`, which stops the command when its signal aborts, and again after each cancelled move. */
  async follow<End>(run: (signal: AbortSignal) => Promise<End>, signal: AbortSignal): Promise<End> {
    while (true) {
      using ended = new AnySignal([signal, this.#requested.signal]);
      const end = await run(ended.signal);
      const move = this.#move;
      if (move === undefined || signal.aborted) return end;
      const problem = await this.#cleanUp(move, signal);
      if (problem === undefined) await move.proceed();
      if (problem === undefined || signal.aborted) return end;
      if (move.isForDefect) {
        this.#logger.error("keeping leadership to prevent a second mount", { problem });
      } else {
        this.#logger.error("cancelling the switchover and restarting the command", { problem });
        await this.#supervisor.keepResources({ isMoveCancelled: true, signal });
      }
      this.#cancelledAt = monotonicNow();
      // A leadership with a new latch node can have got another request meanwhile.
      if (this.#move === move) [this.#move, this.#requested] = [undefined, new AbortController()];
      move.hold?.({ problem, isCancelled: true });
    }
  }

  /** Returns the last problem, unless the move may proceed. A stop that is merely slow does not cancel it. */
  async #cleanUp(move: Move, signal: AbortSignal): Promise<string | undefined> {
    await this.#supervisor.untilSettled();
    // The guard has just run the hook for the first time. The limit never interrupts a run.
    using limit = new TimeLimit({ ms: move.retryMs, signal });
    using ended = new AnySignal([limit.signal, move.expired ?? signal]);
    let problem = this.#supervisor.protection?.unfinished;
    if (problem !== undefined) move.hold?.({ problem, isCancelled: false });
    do {
      const next = await this.#supervisor.cleanUp({
        needsProof: true,
        isForced: move.successor !== undefined,
      });
      if (next === undefined) return move.expired?.aborted ? problem : undefined;
      if (!cancelsMove(this.#supervisor.holdings, move)) return undefined;
      problem = next;
      move.hold?.({ problem, isCancelled: false });
      await sleep(RETRY_MS, ended.signal);
    } while (!ended.signal.aborted);
    if (!await move.successor?.canFence(signal)) return problem;
    this.#logger.error("giving up without a cleanup: the next leader will fence this host", {
      problem,
    });
  }
}
