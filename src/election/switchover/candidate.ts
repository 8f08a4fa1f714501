import { type Acl, isFinal, isZkError, type TransactionStep, type ZooKeeper } from "#zookeeper";
import type { Logger } from "../../base/log/logger.ts";
import { monotonicNow } from "../../base/clock.ts";
import type { FailsafeMember } from "../failsafe/member.ts";
import type { Heartbeat } from "../heartbeat.ts";
import type { LatchNode } from "../latch.ts";
import type { ElectionLayout } from "../layout.ts";
import { MaintenanceError } from "../maintenance.ts";
import { type FitnessSource, type LeaveReason, watchPlace } from "../queue_place.ts";
import { DEFECT_RETRY_MS, type Move, PlannedMove } from "./planned_move.ts";
import {
  decideAction,
  isPending,
  isPlanned,
  mustStepAside,
  type SwitchoverState,
} from "./protocol.ts";
import {
  encodeReady,
  hookRetryMs,
  type SwitchoverRequest,
  SwitchoverRequestedError,
} from "./documents.ts";
import type { SwitchoverReader } from "./state_reader.ts";
import { keepWatching, type Round, warnOnce, watchUntil } from "../watch_loop.ts";

const UNIT_CHECK_MS = 1000;
/** The start of a new leader goes first. */
const START_MS = 80;

export interface SwitchoverCandidateOptions {
  layout: ElectionLayout;
  node: LatchNode;
  participant: string;
  acl: readonly Acl[];
  reader: SwitchoverReader;
  /** A candidate is only ready to lead while its session has a lease. */
  heartbeat: Pick<Heartbeat, "confirm">;
  /** Nor is it ready while it is bound: the leader would stop its command only to be elected again. */
  member?: Pick<FailsafeMember, "boundUntil">;
  fitness?: FitnessSource;
  /** Whether it still leads in failsafe mode, although it has a new latch node. */
  isContinued?: boolean;
  /** Returns true if the leader lets the move proceed or cancels it later. Otherwise `handover` aborts immediately. */
  onPlannedMove?: (move: Move) => boolean;
  logger: Logger;
}

/**
 * Follows switchovers, priorities and maintenance on behalf of one candidate, from joining the queue
 * to the end of its leadership. Errors here never end a candidacy or a leadership.
 */
export class SwitchoverCandidate implements AsyncDisposable {
  readonly #zk: ZooKeeper;
  readonly #options: SwitchoverCandidateOptions;
  readonly #stop = new AbortController();
  readonly #stepAside = new AbortController();
  readonly #handover = new AbortController();
  readonly #following: Promise<unknown>;
  #stage: "waiting" | "leading" | "published" = "waiting";
  #confirmed: SwitchoverRequest & { deadline: number } | undefined;
  #move: PlannedMove | undefined;
  #lateTimer: ReturnType<typeof setTimeout> | undefined;
  #wake = (): void => {};

  constructor(zk: ZooKeeper, options: SwitchoverCandidateOptions) {
    this.#zk = zk;
    this.#options = options;
    const { fitness } = options;
    const onLeave = (reason: LeaveReason) => this.#leave(reason);
    this.#following = Promise.all([
      this.#follow(this.#stop.signal),
      fitness && watchPlace(zk, { ...options, fitness, onLeave }, this.#stop.signal),
    ]);
  }

  /** Aborts when a standby has to leave the queue. */
  get stepAside(): AbortSignal {
    return this.#stepAside.signal;
  }

  /** Aborts with the reason when the leader has to release leadership. */
  get handover(): AbortSignal {
    return this.#handover.signal;
  }

  /** The candidate has become the leader. */
  onLeading(): void {
    this.#stage = "leading";
    this.#startTimeout();
    this.#wake();
  }

  /** The leader is published: a switchover to it has succeeded. */
  onPublished(): void {
    this.#stage = "published";
    clearTimeout(this.#lateTimer);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort(new Error("The candidate has left the queue"));
    clearTimeout(this.#lateTimer);
    this.#move?.expire();
    await this.#following;
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const warn = warnOnce(this.#options.logger, "switchovers cannot be followed");
    const onError = (error: unknown) => {
      // A conflict triggers the watch, which starts another attempt.
      if (!isZkError(error, "NoNode", "BadVersion", "NodeExists")) warn(error);
    };
    const settleMs = () => this.#stage === "leading" ? START_MS : 0;
    await keepWatching(this.#zk, (round) => this.#update(round), { onError, settleMs, signal });
  }

  /** Reads the request and acts on it. */
  async #update({ watch, wakeAt, signal }: Round): Promise<void> {
    this.#wake = watch;
    const { reader, node, participant, layout, acl } = this.#options;
    const state = await reader.read({ watch, signal });
    // The deadline of such a request is far away, and must not apply to a later election.
    if (this.#confirmed?.waitsForUnits && this.#confirmed.id !== state?.request.id) {
      this.#confirmed = undefined;
    }
    if (this.#move !== undefined) {
      if (!isPending(this.#move.id, state)) this.#move.expire();
      await this.#move.report(this.#zk, { path: layout.switchover.ready, acl, watch, signal });
    }
    if (state === undefined) return;
    const isLeading = this.#stage !== "waiting";
    switch (decideAction({ participant, latchName: node.name, isLeading }, state)) {
      case "confirm": {
        const boundUntil = this.#options.member?.boundUntil;
        if (boundUntil === undefined) await this.#confirm(state, signal);
        else wakeAt(boundUntil);
        break;
      }
      case "step-aside":
        this.#abort(this.#stepAside, state.request, "leaving the queue for a switchover");
        break;
      case "hand-over":
        this.#handOver(state.request);
    }
    wakeAt(reader.deadlineOf(state.request));
  }

  #handOver(request: SwitchoverRequest): void {
    const { onPlannedMove, reader } = this.#options;
    const onRelease = () =>
      this.#abort(this.#handover, request, "releasing leadership for a switchover");
    if (onPlannedMove === undefined || request.isForced) return onRelease();
    const { id } = request;
    if (this.#move !== undefined && (this.#move.id === id || !this.#move.isCancelled)) return;
    this.#stop.signal.throwIfAborted();
    const deadline = reader.deadlineOf(request);
    this.#move = new PlannedMove({
      id,
      target: request.target.participant,
      deadline,
      isForDefect: !isPlanned(request),
      retryMs: isPlanned(request) ? hookRetryMs(request) : DEFECT_RETRY_MS,
      onRelease,
      onChange: () => this.#wake(),
    });
    if (!onPlannedMove(this.#move)) onRelease();
  }

  #abort(controller: AbortController, request: SwitchoverRequest, event: string): void {
    if (controller.signal.aborted) return;
    this.#options.logger.info(event, {
      target: request.target.participant,
      switchover: request.id,
    });
    controller.abort(new SwitchoverRequestedError(request));
  }

  #leave(reason: LeaveReason): void {
    if (this.#stage !== "waiting" || this.#options.isContinued) {
      if (reason === "maintenance") this.#handover.abort(new MaintenanceError());
    } else if (!this.stepAside.aborted) {
      this.#options.logger.info("leaving the place in the queue", { reason });
      this.#stepAside.abort(new Error(`The place in the queue was given up: ${reason}`));
    }
  }

  /** Confirms that this candidate is ready, once its session has a lease. */
  async #confirm({ request }: SwitchoverState, signal: AbortSignal): Promise<void> {
    const { heartbeat, layout: { switchover: { ready: path } }, node, acl, logger } = this.#options;
    await heartbeat.confirm(signal);
    this.#confirmed = { ...request, deadline: this.#options.reader.deadlineOf(request) };
    const stat = await this.#zk.exists(path, { signal });
    // An existing node belongs to an earlier switchover.
    const stale: TransactionStep[] = stat ? [{ kind: "delete", path, version: stat.version }] : [];
    const data = encodeReady(request.id);
    await this.#zk.multi([
      { kind: "check", path: node.path },
      ...stale,
      { kind: "create", path, data, mode: "ephemeral", acl },
    ], { signal });
    logger.info("ready for a switchover", { from: request.from, switchover: request.id });
  }

  /**
   * The target must be published within the timeout. It counts from the election, so that a slow
   * stop of the old command does not interrupt the start of the new one.
   */
  #startTimeout(): void {
    if (this.#confirmed === undefined || monotonicNow() >= this.#confirmed.deadline) return;
    const { timeoutMs, waitsForUnits } = this.#confirmed;
    const stepMs = waitsForUnits ? Math.min(UNIT_CHECK_MS, timeoutMs) : timeoutMs;
    const countDown = (leftMs: number): void => {
      if (leftMs <= 0) return this.#releaseLate();
      this.#lateTimer = setTimeout(() => {
        const isExcused = waitsForUnits && this.#options.fitness?.waitsForUnit?.();
        countDown(isExcused ? leftMs : leftMs - stepMs);
      }, stepMs);
    };
    countDown(timeoutMs);
  }

  #releaseLate(): void {
    if (this.#stage !== "leading" || this.#move?.isCancelled === false) return;
    this.#options.logger.warn("the switchover was not completed in time, releasing leadership");
    const proceed = () =>
      this.#handover.abort(new Error("The switchover was not completed in time"));
    const move = { isForDefect: true, retryMs: DEFECT_RETRY_MS, proceed };
    if (!this.#options.onPlannedMove?.(move)) proceed();
  }
}

/**
 * Waits until a switchover no longer requires this candidate to stay out of the queue: the request
 * is gone, its timeout has passed, or its target is gone.
 * @throws {ZkError} if the session has ended; nothing else keeps a candidate from joining
 */
export async function waitForSwitchover(
  zk: ZooKeeper,
  options: { participant: string; reader: SwitchoverReader; logger: Logger; signal: AbortSignal },
): Promise<void> {
  const { participant, reader, logger, signal } = options;
  await watchUntil(zk, async (round) => {
    const state = await reader.read(round);
    if (state === undefined || !mustStepAside(participant, state)) return "may join";
    round.wakeAt(reader.deadlineOf(state.request));
  }, { signal }).catch((error) => {
    if (signal.aborted || isFinal(zk.state)) throw error;
    logger.warn("switchovers cannot be followed", { error });
  });
}
