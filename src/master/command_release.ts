/** Repeats the cleanup of a stopped program, and holds back its master for as long as supervisor/holdings.ts demands. */

import { backoff } from "../base/async/backoff.ts";
import { delay, sleep } from "../base/async/delay.ts";
import type { Logger } from "../base/log/logger.ts";
import { ElectedError } from "../election/failsafe/forced_leadership.ts";
import type { Leadership } from "../election/leadership.ts";
import { type GuardSystem, HOST } from "../supervisor/guard/guard_system.ts";
import { isCleanupFailing, unreleasedOf } from "../supervisor/holdings.ts";
import type { Supervisor } from "../supervisor/supervisor.ts";

const KILL_INTERVAL_MS = 1000;
const CLEANUP_PAUSES = { initialMs: 1000, maxMs: 10_000 };

export class CommandRelease {
  readonly #supervisor: Supervisor;
  readonly #logger: Logger;
  readonly #system: GuardSystem;

  constructor(
    supervisor: Supervisor,
    { logger, system = HOST }: { logger: Logger; system?: GuardSystem },
  ) {
    this.#supervisor = supervisor;
    this.#logger = logger;
    this.#system = system;
  }

  /** Repeats the cleanup once if necessary; returns why the program may still be active. */
  cleanUp(): Promise<string | undefined> {
    return this.#supervisor.cleanUp({ needsProof: true });
  }

  /** Repeats the cleanup until it succeeds. Until then, this master could not start the program again. */
  async untilClean(signal: AbortSignal): Promise<void> {
    const supervisor = this.#supervisor;
    const pauses = backoff(CLEANUP_PAUSES);
    while (await supervisor.cleanUp() !== undefined) {
      await delay(pauses.next().value, { signal });
      // The term that was to get the resources has not started a command.
      if (supervisor.holdings.term.kind === "between") supervisor.note({ kind: "term-ended" });
    }
  }

  /** Repeats the cleanup if it keeps this leader from giving up. Returns false if it still does. */
  async tryRelease(): Promise<boolean> {
    await this.#supervisor.untilSettled();
    if (unreleasedOf(this.#supervisor.holdings) !== undefined) await this.cleanUp();
    return unreleasedOf(this.#supervisor.holdings) === undefined;
  }

  /** For a leader that cannot restart its stopped program: returns when it may give up, or the signal aborts. */
  async untilReleased(signal: AbortSignal): Promise<void> {
    const pauses = backoff(CLEANUP_PAUSES);
    while (!signal.aborted && !await this.tryRelease()) await sleep(pauses.next().value, signal);
  }

  /** Returns when leadership may be released after the stop of the program. The signal is that of the term. */
  async endTerm(
    leadership: Leadership,
    { hasWatchdog, signal }: { hasWatchdog: boolean; signal: AbortSignal },
  ): Promise<void> {
    // Waits only if an error has ended the steps of the leader, and nothing has ended its term.
    await this.untilReleased(signal);
    if (!hasWatchdog && await this.#keepForElection(leadership)) return;
    this.#supervisor.note({ kind: "term-ended" });
    if (!hasWatchdog) await this.#untilDead(leadership);
  }

  /** Returns true if ZooKeeper has elected this forced leader, and the next term takes over what its program has left. */
  async #keepForElection({ handover, lost: signal }: Leadership): Promise<boolean> {
    if (!(handover.reason instanceof ElectedError)) return false;
    const supervisor = this.#supervisor;
    supervisor.note({ kind: "term-continues" });
    if (await this.cleanUp() === undefined) return false;
    return await supervisor.keepResources({ signal }) || isCleanupFailing(supervisor.holdings);
  }

  /**
   * Leadership must not be released while a process of the command is alive. If a process survives even
   * SIGKILL, or the search for processes or the after-stop hook fails, this waits until the current deadline of
   * the lease, as long as other masters would wait if this one had died. (The lease itself is still renewed.)
   */
  async #untilDead(leadership: Leadership): Promise<void> {
    const logger = this.#logger;
    const { lost } = leadership;
    const deadline = leadership.deadline();
    while (!lost.aborted) {
      const reason = await this.cleanUp();
      if (reason === undefined) return;
      const leftMs = deadline - this.#system.now();
      if (leftMs <= 0) {
        return logger.error("releasing leadership although the command may be alive", { reason });
      }
      logger.error("keeping leadership because the command may be alive", { reason });
      await sleep(Math.min(KILL_INTERVAL_MS, leftMs), lost);
    }
  }
}
