import {
  type Acl,
  joinPath,
  orGone,
  parentPath,
  retryOnConnectionLoss,
  TransactionError,
  type ZooKeeper,
} from "#zookeeper";
import { abandonAfter } from "../../base/async/abortable.ts";
import { monotonicNow } from "../../base/clock.ts";
import type { ElectionLayout } from "../layout.ts";
import type { LeaderInformation } from "../leadership.ts";
import { readPublication } from "../leader_retrieval.ts";
import { readCandidates, readQueue } from "../candidates.ts";
import {
  CONFIRMATION_LIMIT_MS,
  decodeHold,
  decodeReady,
  decodeRequest,
  encodeRequest,
  type Hold,
  type SwitchoverRequest,
} from "./documents.ts";
import { type SwitchoverEnd, switchoverEnd, SwitchoverObserver } from "./observer.ts";
import {
  isOldLeader,
  planSwitchover,
  type SwitchoverCheck,
  type SwitchoverPlan,
  type SwitchoverRefusal,
} from "./plan.ts";
import { abortAfter } from "../../base/async/time_limit.ts";

export interface SwitchoverOptions
  extends Pick<SwitchoverRequest, "isForced" | "isTimeoutExplicit" | "cause"> {
  layout: ElectionLayout;
  acl: readonly Acl[];
  /** How long the target may take to become the leader. */
  timeoutMs: number;
  /** The clock of all timeouts, which stands still while units start or stop. */
  now?: () => number;
  /** How long to wait for a leader if the switchover fails. */
  failureTimeouts: FailureTimeouts;
  /** Called with each new reason for which the leader does not hand over yet. */
  onHold?: (problem: string) => void;
  signal: AbortSignal;
}

export interface FailureTimeouts {
  /** Maximum time for a leader that has started to hand over. */
  handoverMs: number;
  /** Maximum time until there is a leader. */
  leaderMs: number;
}

export type SwitchoverOutcome =
  | { kind: "refused"; refusal: SwitchoverRefusal }
  | {
    kind: "switched";
    leader: LeaderInformation;
    /** For how long no leader was published; undefined if this could not be measured. */
    gapMs: number | undefined;
    totalMs: number;
  }
  | {
    kind: "failed";
    why: FailureReason;
    hold?: Hold;
    /** The current leader, if there is one. */
    leader: LeaderInformation | undefined;
    totalMs: number;
  };

/** `not-ready`: the target did not confirm that it was ready. */
export type FailureReason =
  | "not-ready"
  | "timeout"
  | Extract<SwitchoverEnd, { kind: "failed" }>["why"];

/** Maximum time for deleting the request; closing the session deletes it, too. */
const REMOVAL_LIMIT_MS = 2000;
const REJOIN_MS = 3000;

/** Whether a switchover ran out of time although no master has objected. */
export function isUnanswered({ why, hold }: SwitchoverOutcome & { kind: "failed" }): boolean {
  return hold === undefined && (why === "not-ready" || why === "timeout");
}

/** Checks whether leadership can move to a master, or to the first standby if none is given. */
export async function prepareSwitchover(
  zk: ZooKeeper,
  options: { layout: ElectionLayout; to: string | undefined; epoch?: bigint; signal: AbortSignal },
): Promise<SwitchoverCheck> {
  const ignore = () => {};
  const [publication, queue] = await Promise.all([
    readPublication(zk, { ...options, watch: ignore, onCorrupt: ignore }),
    readCandidates(zk, options.layout, { signal: options.signal }),
  ]);
  return planSwitchover({ ...publication, queue, to: options.to, epoch: options.epoch });
}

/**
 * Deletes the request of another switchover whose target is already first in the queue, unless that is `to`. The start
 * there may hang, and the request prevents the next one and keeps other standbys out. Its requester still sees the end.
 */
export async function removeFulfilledRequest(
  zk: ZooKeeper,
  { layout, to, signal }: { layout: ElectionLayout; to: string | undefined; signal: AbortSignal },
): Promise<void> {
  const node = await orGone(zk.getData(layout.switchover.request, { signal }));
  const request = node?.stat.ephemeralOwner ? decodeRequest(node.data) : undefined;
  if (request === undefined || request.target.participant === to) return;
  const { candidates: [first] } = await readQueue(zk, layout, { signal });
  if (first === request.target.latchName) await removeRequest(zk, layout, request.id);
}

/**
 * Requests a switchover and waits until it ends. The request is deleted afterwards, also after an
 * error.
 * @throws {ZkError} if the session ends
 */
export async function switchOver(
  zk: ZooKeeper,
  plan: SwitchoverPlan,
  options: SwitchoverOptions,
): Promise<SwitchoverOutcome> {
  const request: SwitchoverRequest = {
    id: crypto.randomUUID(),
    target: { participant: plan.target.participant, latchName: plan.target.name },
    from: plan.from.participant,
    timeoutMs: options.timeoutMs,
    isForced: options.isForced,
    isTimeoutExplicit: options.isTimeoutExplicit || undefined,
    waitsForUnits: options.now && true,
    cause: options.cause,
  };
  using observer = new SwitchoverObserver(zk, { ...options, plan, requestId: request.id });
  const startedAt = monotonicNow();
  let end: SwitchoverEnd | undefined;
  try {
    const refusal = await createRequest(zk, request, plan, options);
    if (refusal !== undefined) return { kind: "refused", refusal };
    const endWithin = (limitMs: number) =>
      undefinedAfter(
        limitMs,
        { signal: options.signal },
        (signal) => observer.until((progress) => switchoverEnd(progress, plan), signal),
      );
    end = await endWithin(Math.min(options.timeoutMs, CONFIRMATION_LIMIT_MS));
    const restMs = options.timeoutMs - CONFIRMATION_LIMIT_MS;
    if (observer.wasReady && restMs > 0) {
      end ??= await undefinedAfter(restMs, options, async (signal) => {
        // A unit can take hours to start. The request would prevent automatic moves and a pause.
        const early = options.now &&
          await untilHandover(zk, plan, { ...options, endWithin, signal });
        if (options.now) await removeRequest(zk, options.layout, request.id);
        return early ?? await observer.until((progress) => switchoverEnd(progress, plan), signal);
      });
    }
  } finally {
    await removeRequest(zk, options.layout, request.id);
  }
  const leader = end?.kind === "switched"
    ? end.leader
    : await leaderAfterFailure(observer, plan, options);
  const totalMs = monotonicNow() - startedAt;
  if (leader && switchoverEnd({ leader, isTargetPresent: true }, plan)?.kind === "switched") {
    return { kind: "switched", leader, gapMs: observer.gapMs, totalMs };
  }
  const late = observer.wasReady ? "timeout" : "not-ready";
  const why = end?.kind === "failed" ? end.why : late;
  return { kind: "failed", why, leader, totalMs, ...(observer.hold && { hold: observer.hold }) };
}

/** Returns the end, or undefined once the old leader has left its place, and has had time to queue behind the target. */
async function untilHandover(
  zk: ZooKeeper,
  { from }: SwitchoverPlan,
  { layout, endWithin, signal }: SwitchoverOptions & {
    endWithin: (limitMs: number) => Promise<SwitchoverEnd | undefined>;
  },
): Promise<SwitchoverEnd | undefined> {
  const path = joinPath(layout.latch, from.name);
  while (true) {
    signal.throwIfAborted();
    const place = await retryOnConnectionLoss(() => zk.exists(path, { signal }), { signal });
    const end = await endWithin(REJOIN_MS);
    if (end !== undefined || place === undefined) return end;
  }
}

/** Creates the request if nothing has changed since the plan; otherwise returns the reason. */
async function createRequest(
  zk: ZooKeeper,
  request: SwitchoverRequest,
  { from, target }: SwitchoverPlan,
  { layout, acl, signal }: SwitchoverOptions,
): Promise<SwitchoverRefusal | undefined> {
  const { request: path } = layout.switchover;
  // A creation waits for the disks of the servers even if the node exists.
  const parent = parentPath(path);
  await retryOnConnectionLoss(
    async () => await zk.exists(parent, { signal }) ?? await zk.createPath(parent, { acl, signal }),
    { signal },
  );
  try {
    await retryOnConnectionLoss(() =>
      zk.multi([
        { kind: "check", path: joinPath(layout.latch, from.name) },
        { kind: "check", path: joinPath(layout.latch, target.name) },
        // Creating and deleting the pause node checks that it does not exist: during a pause the
        // target would not take over.
        { kind: "create", path: layout.pause, acl },
        { kind: "delete", path: layout.pause },
        { kind: "create", path, data: encodeRequest(request), mode: "ephemeral", acl },
      ], { signal }), { signal });
  } catch (error) {
    if (!(error instanceof TransactionError)) throw error;
    if (error.step.kind === "check") return { kind: "changing" };
    if (error.code !== "NodeExists") throw error;
    if (error.step.path === layout.pause) return { kind: "paused" };
    return await findConflict(zk, path, request, signal);
  }
}

async function findConflict(
  zk: ZooKeeper,
  path: string,
  own: SwitchoverRequest,
  signal: AbortSignal,
): Promise<SwitchoverRefusal | undefined> {
  const node = await orGone(zk.getData(path, { signal }));
  // The other switchover has ended in the meantime.
  if (node === undefined) return { kind: "changing" };
  const other = node.stat.ephemeralOwner === 0n ? undefined : decodeRequest(node.data);
  if (other === undefined) return { kind: "foreign-request", path };
  // An earlier attempt, whose reply was lost, has created it.
  if (other.id === own.id) return undefined;
  return { kind: "under-way", target: other.target.participant };
}

/** The leader after a failed switchover; undefined if there is none within the timeouts. */
async function leaderAfterFailure(
  observer: SwitchoverObserver,
  plan: SwitchoverPlan,
  { failureTimeouts, now, signal }: SwitchoverOptions,
): Promise<LeaderInformation | undefined> {
  // The master that stays has not been published so far, and may never be.
  if (!plan.leader && (!observer.wasReady || observer.hold?.isCancelled)) return undefined;
  if (observer.wasReady) {
    // The old leader may still be handing over, and remains published until it has.
    const isSettled = (leader?: LeaderInformation) =>
      observer.hold?.isCancelled || leader && !isOldLeader(leader, plan);
    const next = await undefinedAfter(
      failureTimeouts.handoverMs,
      { now, signal },
      (limited) =>
        observer.until(({ leader }) => isSettled(leader) ? { leader } : undefined, limited),
    );
    // After a timeout, the cancellation arrives only now.
    if (next !== undefined && (next.leader || !plan.leader)) return next.leader;
  }
  return await undefinedAfter(
    failureTimeouts.leaderMs,
    { now, signal },
    (limited) => observer.until(({ leader }) => leader, limited),
  );
}

/** The result of `act`, or undefined after the time limit. */
async function undefinedAfter<T>(
  limitMs: number,
  options: Pick<SwitchoverOptions, "now" | "signal">,
  act: (signal: AbortSignal) => Promise<T>,
): Promise<T | undefined> {
  const reason = new DOMException("The time is over", "AbortError");
  try {
    return await abortAfter({ ms: limitMs, reason, ...options }, act);
  } catch (error) {
    if (error !== reason) throw error;
  }
}

// Errors are ignored, because the request also ends with its session.
async function removeRequest(zk: ZooKeeper, layout: ElectionLayout, id: string): Promise<void> {
  const { request, ready } = layout.switchover;
  await abandonAfter(async (signal) => {
    await retryOnConnectionLoss(async () => {
      const [requestNode, readyNode] = await Promise.all(
        [request, ready].map((path) => orGone(zk.getData(path, { signal }))),
      );
      // ZooKeeper executes them in this order.
      await Promise.all([
        requestNode && decodeRequest(requestNode.data)?.id === id && zk.delete(request, { signal }),
        // A report of the leader may not have been read yet. The next target replaces it.
        readyNode && decodeReady(readyNode.data) === id && !decodeHold(readyNode.data) &&
        zk.delete(ready, { version: readyNode.stat.version, signal }),
      ]);
    }, { signal });
  }, { act: "Removing the request", timeoutMs: REMOVAL_LIMIT_MS }).catch(() => {});
}
