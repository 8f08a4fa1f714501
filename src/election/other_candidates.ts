import type { ZooKeeper } from "zookeeper";
import { abandonAfter } from "../base/async/abortable.ts";
import { readCandidates, STATE_COMMAND } from "./candidates.ts";
import { rankOf, UNFIT } from "./latch_order.ts";
import type { ElectionLayout } from "./layout.ts";
import { readPausedLeader } from "./pause.ts";

/** A restart of the command waits for the answer. */
const ANSWER_LIMIT_MS = 2000;

/**
 * Whether another session leads or could take over; undefined if ZooKeeper does not answer. Masters in maintenance
 * or in a cool-down are not in the queue. The answer only decides who tries next, so it may be outdated.
 */
export async function canAnotherLead(
  zk: ZooKeeper,
  layout: ElectionLayout,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  if (zk.state.kind !== "connected") return undefined;
  const limit = { act: "Reading the queue", timeoutMs: ANSWER_LIMIT_MS, signal };
  // The campaign reads the same nodes, and reports what is wrong with them.
  return await abandonAfter((signal) => hasOtherCandidate(zk, layout, signal), limit)
    .catch(() => undefined);
}

/** Whether no other master is registered, not even one that cools down; false if ZooKeeper does not answer. */
export async function isOnlyMaster(
  zk: ZooKeeper,
  layout: ElectionLayout,
  signal: AbortSignal,
): Promise<boolean> {
  if (zk.state.kind !== "connected") return false;
  const limit = { act: "Reading the masters", timeoutMs: ANSWER_LIMIT_MS, signal };
  return await abandonAfter((signal) => zk.getChildren(layout.masters, { signal }), limit)
    .then(({ children }) => children.length === 1, () => false);
}

async function hasOtherCandidate(
  zk: ZooKeeper,
  layout: ElectionLayout,
  signal: AbortSignal,
): Promise<boolean> {
  const [candidates, pause, published] = await Promise.all([
    readCandidates(zk, layout, { signal }),
    readPausedLeader(zk, layout.pause, { signal }),
    zk.exists(layout.connectionInfo, { signal }),
  ]);
  return candidates.some(({ name, participant, owner }) => {
    if (owner === zk.credentials.id || participant.startsWith(STATE_COMMAND)) return false;
    // A leader keeps the rank with which it has joined.
    if (owner === published?.ephemeralOwner) return true;
    return rankOf(name) !== UNFIT && (pause === undefined || pause.leader === participant);
  });
}
