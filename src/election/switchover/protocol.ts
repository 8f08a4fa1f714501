import type { Candidate } from "../candidates.ts";
import { isDefectCause } from "../fitness.ts";
import type { SwitchoverRequest } from "./documents.ts";

/** The state of a requested switchover in ZooKeeper. */
export interface SwitchoverState {
  request: SwitchoverRequest;
  /** The confirmation that the target is ready, and the session that has written it. */
  ready: { id: string; owner: bigint } | undefined;
  queue: readonly Candidate[];
}

/** What a candidate has to do for a switchover. */
export type SwitchoverAction = "nothing" | "confirm" | "step-aside" | "hand-over";

/** The deciding candidate. */
export interface OwnCandidacy {
  participant: string;
  latchName: string;
  isLeading: boolean;
}

/**
 * Decides what a candidate has to do for a switchover. This only changes the order of the queue:
 * the latch and the lease decide who leads, whatever the request says.
 */
export function decideAction(own: OwnCandidacy, state: SwitchoverState): SwitchoverAction {
  const isTarget = own.latchName === state.request.target.latchName;
  if (own.isLeading) return !isTarget && canHandOver(own, state) ? "hand-over" : "nothing";
  if (isTarget) return isConfirmed(state) ? "nothing" : "confirm";
  return mustStepAside(own.participant, state) ? "step-aside" : "nothing";
}

/**
 * Whether a candidate has to stay out of the queue. This does not apply to the old leader, which
 * should stand right after the target, nor once the target is gone, because then nobody might be
 * left to lead.
 */
export function mustStepAside(participant: string, { request, queue }: SwitchoverState): boolean {
  return participant !== request.from && findTarget({ request, queue }) !== undefined;
}

/** Whether neither a fault nor an operator insists on this switchover. */
export function isPlanned({ cause, isForced }: SwitchoverRequest): boolean {
  return !isForced && !isDefectCause(cause);
}

/** Whether this switchover is still requested, and its target still in the queue. */
export function isPending(id: string, state: SwitchoverState | undefined): boolean {
  return state?.request.id === id && findTarget(state) !== undefined;
}

// The leader hands over when the target has confirmed that it is ready and is next in the queue,
// and no other master follows it: the old leader must be next if the target fails.
function canHandOver(own: OwnCandidacy, state: SwitchoverState): boolean {
  const [first, next, ...others] = state.queue;
  return isConfirmed(state) && first?.name === own.latchName &&
    next?.name === state.request.target.latchName && !others.some(({ isMaster }) => isMaster);
}

// Only the target's own session can confirm that it is ready.
function isConfirmed({ request, ready, queue }: SwitchoverState): boolean {
  const target = findTarget({ request, queue });
  return ready !== undefined && ready.id === request.id && ready.owner === target?.owner;
}

function findTarget({ request, queue }: Pick<SwitchoverState, "request" | "queue">) {
  return queue.find(({ name }) => name === request.target.latchName);
}
