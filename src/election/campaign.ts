import timers from "node:timers";
import { type Acl, joinPath, OPEN_ACL, type ZooKeeper } from "#zookeeper";
import { AnySignal } from "../base/async/any_signal.ts";
import { delay } from "../base/async/delay.ts";
import type { Logger } from "../base/log/logger.ts";
import { monotonicNow } from "../base/clock.ts";
import type { FailsafeMember } from "./failsafe/member.ts";
import type { Heartbeat } from "./heartbeat.ts";
import {
  joinLatch,
  type LatchNode,
  LatchNodeGoneError,
  type LatchOptions,
  leaveLatch,
  waitForTurn,
} from "./latch.ts";
import { LatchLeadership } from "./latch_leadership.ts";
import type { ElectionLayout } from "./layout.ts";
import type { LatchCheck, Leadership } from "./leadership.ts";
import { MaintenanceError, waitForEndOfMaintenance } from "./maintenance.ts";
import type { FitnessSource } from "./queue_place.ts";
import { ReleaseTimeout } from "./release_timeout.ts";
import {
  SwitchoverCandidate,
  type SwitchoverCandidateOptions,
  waitForSwitchover,
} from "./switchover/candidate.ts";
import { SwitchoverReader } from "./switchover/state_reader.ts";
import { type TakeoverOptions, waitForTakeover, YieldError } from "./takeover.ts";
import type { Terms } from "./terms.ts";
import { RANKS } from "./fitness.ts";

export interface CampaignOptions extends Pick<SwitchoverCandidateOptions, "onPlannedMove"> {
  layout: ElectionLayout;
  /** The name of this candidate, which is stored in its latch node. */
  participant: string;
  /** The version of masterd, published with the leader. */
  version: string;
  /** The ACL of all created nodes; everyone has access by default. */
  acl?: readonly Acl[];
  /** The heartbeat of the session; it continues after this campaign. */
  heartbeat: Heartbeat;
  /**
   * If true, which is the default, a lost connection ends leadership only at the end of the lease,
   * not immediately.
   */
  tolerateSuspendedConnections?: boolean;
  /** The promises that this candidate has to keep. */
  member?: FailsafeMember;
  /** Gets the record of a leadership that is won. The caller releases it, and waits for earlier terms. */
  terms?: Pick<Terms, "begin" | "release">;
  /** Without it, this candidate ignores priorities and maintenance. */
  fitness?: FitnessSource;
  findFormerLeader?: TakeoverOptions["findFormerLeader"];
  /** A leadership that has outlasted its latch node. The campaign wins it a new one, or ends with it. */
  continued?: Leadership;
  /** Called whenever this candidate has joined the queue. */
  onQueued?: () => void;
  /** May be called while a new leadership is being confirmed, to prepare for it; must not throw. */
  onTurn?: (latch: LatchCheck) => void;
  logger: Logger;
  /**
   * Ends the campaign and leaves the queue. A leadership that was won continues, but after this
   * signal its release has a timeout, because the session is about to be closed.
   */
  signal: AbortSignal;
}

const YIELD_PAUSE_MS = 500;
const BARRED_PAUSE_MS = 500;

/**
 * Waits until this candidate leads. The result is valid until its `lost` signal.
 * @throws {ZkError} SessionExpired, SessionClosed or AuthFailed: the session has ended, try again
 * with another one
 */
export async function campaign(zk: ZooKeeper, options: CampaignOptions): Promise<LatchLeadership> {
  const { participant, fitness, continued } = options;
  const latchOptions = toLatchOptions(options);
  const reader = new SwitchoverReader(zk, options);
  let yieldedAt = -Infinity;
  while (true) {
    continued?.lost.throwIfAborted();
    if (fitness && !continued) {
      await waitForEndOfMaintenance(zk, { ...options, ...fitness });
      if (fitness.rank() === RANKS.barred) {
        await delay(BARRED_PAUSE_MS, options);
        continue;
      }
    }
    const node = await joinLatch(zk, participant, { ...latchOptions, rank: fitness?.rank() });
    options.onQueued?.();
    const switchover = new SwitchoverCandidate(zk, {
      ...options,
      acl: latchOptions.acl,
      node,
      reader,
      isContinued: continued !== undefined,
    });
    try {
      return await awaitTurnAndConfirm(zk, { node, switchover }, options, latchOptions);
    } catch (error) {
      if (continued === undefined) options.member?.standBy();
      await switchover[Symbol.asyncDispose]();
      using limit = new ReleaseTimeout(options.signal);
      await Promise.all([
        continued ? undefined : options.terms?.release(limit.signal),
        leaveLatch(zk, node, limit.signal).catch((failure) => {
          if (!limit.signal.aborted) throw failure;
        }),
      ]);
      if (switchover.stepAside.aborted && error === switchover.stepAside.reason) {
        await waitForSwitchover(zk, { ...options, reader });
      } else if (error instanceof YieldError) {
        options.logger.info("going to the end of the queue", { yieldsTo: error.message });
        // Two masters can wait for each other, until their promises end.
        if (monotonicNow() - yieldedAt < 2 * YIELD_PAUSE_MS) await delay(YIELD_PAUSE_MS, options);
        yieldedAt = monotonicNow();
      } else if (error instanceof LatchNodeGoneError) {
        options.logger.warn("latch node was deleted, joining the election again", {
          path: node.path,
        });
      } else if (!(error instanceof MaintenanceError)) {
        throw error;
      }
    }
  }
}

/** Waits until this latch node is first and may take over, and then confirms the lease with a write. */
async function awaitTurnAndConfirm(
  zk: ZooKeeper,
  { node, switchover }: { node: LatchNode; switchover: SwitchoverCandidate },
  options: CampaignOptions,
  latchOptions: LatchOptions,
): Promise<LatchLeadership> {
  const { layout, heartbeat, terms, version, continued, onTurn, logger } = options;
  const late = new AbortController();
  const ends = [options.signal, switchover.stepAside, late.signal];
  using either = new AnySignal(continued ? [...ends, continued.lost] : ends);
  const { signal } = either;
  if (continued === undefined) {
    await waitForTakeover(zk, node, { ...options, ...latchOptions, signal });
  } else {
    await waitForTurn(zk, node, { ...latchOptions, readNext: () => Promise.resolve(), signal });
  }
  const leadership = new LatchLeadership({
    publisher: { zk, layout, acl: latchOptions.acl, latchPath: node.path },
    node,
    heartbeat,
    record: terms && ((leaderSessionId, signal) => {
      const leaseMs = heartbeat.terms.sessionTimeoutMs;
      return terms.begin(zk, { latchPath: node.path, leaderSessionId, leaseMs }, signal);
    }),
    switchover,
    tolerateSuspendedConnections: options.tolerateSuspendedConnections ?? true,
    continued,
    version,
    logger,
    stopping: options.signal,
  });
  // Not immediately, because the write that confirms the leadership must be sent first.
  const turn = onTurn && !continued
    ? timers.setImmediate(() => onTurn(leadership.latchCheck))
    : undefined;
  // On a slow link, a session survives although its lease is never long enough.
  const limit = continued ? undefined : setTimeout(() => {
    logger.warn("cannot confirm a lease within the session timeout");
    late.abort(new YieldError("all other candidates"));
  }, heartbeat.terms.sessionTimeoutMs);
  try {
    await leadership.confirm(signal);
  } finally {
    clearTimeout(limit);
    timers.clearImmediate(turn);
  }
  return leadership;
}

function toLatchOptions(options: CampaignOptions): LatchOptions {
  const { layout: { latch }, acl = OPEN_ACL, logger, signal } = options;
  const reported = new Set<string>();
  const onForeign = (names: readonly string[]) => {
    for (const name of names.filter((name) => !reported.has(name))) {
      reported.add(name);
      logger.warn("the latch has a child that is not a candidate", { path: joinPath(latch, name) });
    }
  };
  return { latch, acl, onForeign, isOnlyCandidate: options.member !== undefined, signal };
}
