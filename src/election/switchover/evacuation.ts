import type { ZooKeeper } from "zookeeper";
import { abandonAfter } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import type { LatestValue } from "../../base/async/latest_value.ts";
import { describeError, type Logger } from "../../base/log/logger.ts";
import { monotonicNow } from "../../base/clock.ts";
import { readCandidates } from "../candidates.ts";
import { FAILING, rankOf, RECOVERING } from "../latch_order.ts";
import { isHeld } from "../leadership.ts";
import type { FailbackOptions } from "../move_record.ts";
import { bestOf } from "./plan.ts";

export interface EvacuationOptions
  extends Pick<FailbackOptions, "layout" | "leadership" | "switchOver"> {
  check: {
    status: Pick<LatestValue<{ kind: string } | undefined>, "value" | "until">;
    failsAgain: (signal: AbortSignal) => Promise<boolean>;
  };
  /** While the command is down, the check may fail for that reason. The restart loop decides then. */
  isCommandDown?: () => boolean;
  logger: Logger;
}

const INTERVAL_MS = 500;
const REQUEST_LIMIT_MS = 10_000;
const FIRST_PAUSE_MS = 2000;
/** After a refusal, and after an attempt, which interrupts the service even if the target hands leadership back. */
const LONGEST_PAUSE_MS = { refused: 30_000, attempted: 600_000 };

/**
 * Moves leadership away from a host that fails its check, to a standby that passes. That is a switchover, so the
 * leader stays during a pause, without ZooKeeper, or if its files are not saved, and returns if the target fails.
 */
export class Evacuation {
  readonly #options: EvacuationOptions;
  /** By standby. Meanwhile, the others get their turn. */
  readonly #pauses = new Map<string, { ms: number; until: number }>();

  constructor(options: EvacuationOptions) {
    this.#options = options;
  }

  /** Rejects only with the signal's reason. */
  async run(signal: AbortSignal): Promise<never> {
    const { check: { status }, logger } = this.#options;
    let lastProblem: string | undefined;
    while (true) {
      if (status.value?.kind !== "failing") {
        this.#pauses.clear();
        lastProblem = undefined;
        await status.until((now) => now?.kind === "failing", { signal });
      }
      const problem = await this.#step(signal).catch(describeError);
      signal.throwIfAborted();
      if (problem !== undefined && problem !== lastProblem) {
        logger.warn("this leader stays although its host check has failed", { problem });
      }
      lastProblem = problem ?? lastProblem;
      await delay(INTERVAL_MS, { signal });
    }
  }

  /** Returns why there is no attempt. */
  async #step(signal: AbortSignal): Promise<string | undefined> {
    const { check, switchOver, isCommandDown, logger } = this.#options;
    const leadership = this.#options.leadership();
    const zk = leadership && isHeld(leadership) ? leadership.fence?.zk : undefined;
    if (leadership === undefined || zk === undefined) return;
    if (isCommandDown?.()) return "its command is not ready";
    if (zk.state.kind !== "connected") return "ZooKeeper is unreachable";
    const limit = { act: "A request to ZooKeeper", timeoutMs: REQUEST_LIMIT_MS, signal };
    const { to, problem } = await abandonAfter((signal) => this.#choose(zk, signal), limit);
    if (to === undefined) return problem;
    logger.info("switching over because the host check fails", { to });
    let longestMs = LONGEST_PAUSE_MS.refused;
    // What all hosts share, such as a gateway, is back for the target first half of the time.
    const onPlan = async () => {
      if (!await check.failsAgain(signal)) throw new Error("The check passes again");
      // After a wait for the target, the plan may be about another leader.
      if (!isHeld(leadership) || leadership.handover.aborted) {
        throw new Error("Its leadership has ended");
      }
      longestMs = LONGEST_PAUSE_MS.attempted;
    };
    try {
      logger.info("the switchover has ended", { result: await switchOver(to, { onPlan, signal }) });
    } finally {
      const lastMs = this.#pauses.get(to)?.ms ?? FIRST_PAUSE_MS / 2;
      const ms = Math.min(2 * lastMs, Math.max(lastMs, longestMs));
      this.#pauses.set(to, { ms, until: monotonicNow() + ms });
    }
  }

  async #choose(zk: ZooKeeper, signal: AbortSignal): Promise<{ to?: string; problem?: string }> {
    const { layout } = this.#options;
    const [[, ...standbys], pause] = await Promise.all([
      readCandidates(zk, layout, { signal }),
      zk.exists(layout.pause, { signal }),
    ]);
    const passing = standbys.filter(({ isMaster, name }) => isMaster && rankOf(name) >= RECOVERING);
    for (const { name, participant } of standbys) {
      if (rankOf(name) === FAILING) this.#pauses.delete(participant);
    }
    if (pause) return { problem: "failovers are paused" };
    if (passing.length === 0) return { problem: "no standby passes" };
    const due = passing.filter(({ participant }) =>
      monotonicNow() >= (this.#pauses.get(participant)?.until ?? -Infinity)
    );
    return { to: bestOf(due)?.participant };
  }
}
