import { rankOf } from "../latch_order.ts";
import type { LeaderInformation } from "../leadership.ts";
import { type Candidate, isPublisher } from "../candidates.ts";

/** The current and the new leader of a switchover. */
export interface SwitchoverPlan {
  from: Candidate;
  target: Candidate;
  /** The published information about the current leader; absent while it is only elected. */
  leader?: LeaderInformation;
}

/** Whether this is the leadership that the switchover ends, which may have been published since the plan. */
export function isOldLeader(one: LeaderInformation, { from, leader }: SwitchoverPlan): boolean {
  return leader
    ? one.leaderSessionId === leader.leaderSessionId
    : one.details?.epoch === from.czxid;
}

/** Why a switchover cannot start. */
export type SwitchoverRefusal =
  | { kind: "no-leader" }
  /** The leader is changing at the moment. */
  | { kind: "changing" }
  /** The leadership that the requester wanted to end is over. */
  | { kind: "other-leadership"; leader: string }
  /** The request has reached its master too long after the operator's confirmation. */
  | { kind: "late" }
  | { kind: "foreign-leader"; address: string }
  | { kind: "no-standby" }
  | { kind: "unknown-target"; target: string; standbys: readonly string[] }
  /**
   * Another program is before the target in the queue and would lead first; it does not react to
   * switchovers.
   */
  | { kind: "foreign-between"; participant: string; target: string }
  | { kind: "files"; problem: string }
  | { kind: "unable"; target: string; problem: string; isImpaired?: boolean }
  /** masterd.jobmanager.validate fails on the target. */
  | { kind: "invalid"; target: string; problem: string; output?: readonly string[] }
  | { kind: "paused" }
  | { kind: "under-way"; target: string }
  | { kind: "foreign-request"; path: string };

export type SwitchoverCheck =
  | { kind: "plan"; plan: SwitchoverPlan }
  | { kind: "leads-already"; leader: LeaderInformation }
  | { kind: "refused"; refusal: SwitchoverRefusal };

/** Decides whether a switchover is possible, and which standby becomes the leader. */
export function planSwitchover(
  { queue, leader, publisher, to, epoch }: {
    queue: readonly Candidate[];
    leader?: LeaderInformation;
    /** The session that has published the leader. */
    publisher?: bigint;
    to: string | undefined;
    /** Only this leadership may be ended. */
    epoch?: bigint;
  },
): SwitchoverCheck {
  const [from, ...others] = queue;
  if (from === undefined || !leader && !from.isMaster) return refused({ kind: "no-leader" });
  if (leader && leader.details === undefined) {
    return refused({ kind: "foreign-leader", address: leader.address });
  }
  if (leader && !isPublisher(from.owner, publisher)) return refused({ kind: "changing" });
  if (to === from.participant) {
    return leader ? { kind: "leads-already", leader } : refused({ kind: "no-leader" });
  }
  if (epoch !== undefined && epoch !== (leader?.details?.epoch ?? from.czxid)) {
    return refused({ kind: "other-leadership", leader: from.participant });
  }
  const standbys = others.filter(({ isMaster }) => isMaster);
  const target = to === undefined
    ? bestOf(standbys)
    : standbys.find(({ participant }) => participant === to);
  if (target === undefined) return refused(noTarget(to, standbys));
  const foreign = others.slice(0, others.indexOf(target)).find(({ isMaster }) => !isMaster);
  if (foreign !== undefined) {
    const [participant, wanted] = [foreign.participant, target.participant];
    return refused({ kind: "foreign-between", participant, target: wanted });
  }
  return { kind: "plan", plan: { from, target, leader } };
}

/** The first of those with the highest rank. The queue has this order, too, but only after a moment. */
export function bestOf(standbys: readonly Candidate[]): Candidate | undefined {
  return standbys.toSorted((left, right) => rankOf(right.name) - rankOf(left.name))[0];
}

function noTarget(to: string | undefined, standbys: readonly Candidate[]): SwitchoverRefusal {
  if (to === undefined || standbys.length === 0) return { kind: "no-standby" };
  const candidates = standbys.map(({ participant }) => participant);
  return { kind: "unknown-target", target: to, standbys: candidates };
}

function refused(refusal: SwitchoverRefusal): SwitchoverCheck {
  return { kind: "refused", refusal };
}
