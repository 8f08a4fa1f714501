import {
  type Acl,
  isFinal,
  isZkError,
  joinPath,
  retryOnConnectionLoss,
  type Stat,
  type ZooKeeper,
} from "#zookeeper";
import { candidatePrefix } from "./latch_order.ts";
import { ReleaseTimeout } from "./release_timeout.ts";
import { readChildren, readQueue } from "./candidates.ts";
import { eachChange, type Round } from "./watch_loop.ts";

/** A candidate's ephemeral node in the queue. */
export interface LatchNode {
  name: string;
  path: string;
  /** The transaction that created the node: it grows with each node, and so with each leader. */
  czxid: bigint;
}

export interface LatchOptions {
  latch: string;
  acl: readonly Acl[];
  /** Called with children that are not candidates, each time the queue is read. */
  onForeign: (names: readonly string[]) => void;
  /** Whether the session has no other candidate, so that any other node of it is left over. */
  isOnlyCandidate?: boolean;
  signal: AbortSignal;
}

/** The candidate's node does not exist any more: it, or its parent, was deleted. */
export class LatchNodeGoneError extends Error {
  override readonly name = "LatchNodeGoneError";
}

/**
 * Joins the end of the queue. If the outcome of the creation is unknown, searches for the unique
 * name of the node.
 */
export async function joinLatch(
  zk: ZooKeeper,
  participant: string,
  options: LatchOptions & { rank?: number },
): Promise<LatchNode> {
  const { latch, acl, rank, signal } = options;
  const prefix = candidatePrefix(markOf(zk) + crypto.randomUUID().slice(markOf(zk).length), rank);
  const data = new TextEncoder().encode(participant);
  // A sent request cannot be cancelled. Its outcome is awaited even after the signal has aborted,
  // so that the caller can delete the node.
  using limit = new ReleaseTimeout(signal);
  while (true) {
    signal.throwIfAborted();
    try {
      const created = await zk.create(joinPath(latch, prefix), data, {
        mode: "ephemeralSequential",
        acl,
        signal: limit.signal,
      });
      return toNode(created.path, created.stat);
    } catch (error) {
      if (isZkError(error, "NoNode")) {
        // Like Curator, creates the parent as a container, which the server deletes when it is
        // empty.
        await retryOnConnectionLoss(
          () => zk.createPath(latch, { mode: "container", acl, signal }),
          options,
        );
      } else if (isZkError(error, "ConnectionLoss")) {
        const adopted = await findOwn(zk, prefix, { ...options, signal: limit.signal });
        if (adopted !== undefined) return adopted;
      } else {
        throw error;
      }
    }
  }
}

/**
 * Waits until the node is the first of the queue. Reads the queue again after each event: the
 * deletion of the previous node does not mean that this one is first. Returns the result of
 * `readNext`, a read that was sent after the queue was read for the last time.
 * @throws {LatchNodeGoneError}
 */
export async function waitForTurn<T>(
  zk: ZooKeeper,
  node: LatchNode,
  { readNext, ...options }: LatchOptions & { readNext: () => Promise<T> },
): Promise<T> {
  const { latch, signal } = options;
  for await (const round of eachChange(zk, { signal })) {
    // A server answers the requests of a session in order, so that both need only one round trip.
    const [{ candidates, foreign }, next] = await retryOnConnectionLoss(
      () => Promise.all([readQueue(zk, { latch }, { signal }), readNext()]),
      { signal },
    );
    if (foreign.length > 0) options.onForeign(foreign);
    const position = candidates.indexOf(node.name);
    if (position < 0) throw new LatchNodeGoneError(`Latch node ${node.path} was deleted`);
    requireUniquePlace(node, { candidates, latch });
    // A backup of ZooKeeper can bring back a node that this session has deleted. It would block all others.
    const restored = options.isOnlyCandidate &&
      candidates.slice(0, position).find((name) => name.includes(markOf(zk)));
    if (restored) {
      await leaveLatch(zk, { path: joinPath(latch, restored) }, signal);
      round.watch();
      continue;
    }
    const predecessor = candidates[position - 1];
    if (predecessor === undefined) return next;
    await watchData(zk, joinPath(latch, predecessor), round);
  }
  throw signal.reason;
}

/**
 * At the end of its counter, a server repeats the last number, or continues with negative ones. Such a node could be
 * sorted before that of a leader. Of two nodes with any equal number, the later one always sees the other.
 */
function requireUniquePlace(
  { name }: LatchNode,
  { candidates, latch }: { candidates: readonly string[]; latch: string },
): void {
  const ending = name.slice(name.lastIndexOf("latch-"));
  const isShared = candidates.some((other) => other !== name && other.endsWith(ending));
  if (!isShared && !/^latch-(?:-|2147483647)/.test(ending)) return;
  throw new Error(
    `ZooKeeper has run out of unique sequence numbers for ${latch}: stop all masters, ` +
      "delete that node if it still exists, and start them again",
  );
}

/**
 * Leaves the queue: returns only when the node is deleted, or the session, and with it the node,
 * has ended. A remaining node of a live session would prevent all others from leading.
 */
export async function leaveLatch(
  zk: ZooKeeper,
  node: Pick<LatchNode, "path">,
  signal: AbortSignal,
): Promise<void> {
  try {
    await retryOnConnectionLoss(() => zk.delete(node.path, { signal }), { signal });
  } catch (error) {
    // A server may report that the session has expired before the session itself has noticed.
    const isGone = isZkError(error, "NoNode", "SessionExpired") || isFinal(zk.state);
    if (!isGone) throw error;
  }
}

async function findOwn(
  zk: ZooKeeper,
  prefix: string,
  { latch, signal }: LatchOptions,
): Promise<LatchNode | undefined> {
  return await retryOnConnectionLoss(async () => {
    // After a reconnection, the new server may lag behind the one that created the node.
    await zk.sync(latch, { signal });
    const children = await readChildren(zk, latch, { signal });
    const name = children.find((child) => child.startsWith(prefix));
    if (name === undefined) return undefined;
    const path = joinPath(latch, name);
    const stat = await zk.exists(path, { signal });
    return stat?.ephemeralOwner === zk.credentials.id ? toNode(path, stat) : undefined;
  }, { signal });
}

// Watches by reading the data: a watch set by `exists` would remain if the node is gone.
async function watchData(zk: ZooKeeper, path: string, round: Round): Promise<void> {
  try {
    await zk.getData(path, round);
  } catch (error) {
    if (!isZkError(error, "NoNode", "ConnectionLoss")) throw error;
    // No watch is set, so the queue has to be read again immediately.
    round.watch();
  }
}

/** The session's ID as the first half of a UUID. */
function markOf(zk: ZooKeeper): string {
  const digits = BigInt.asUintN(64, zk.credentials.id).toString(16).padStart(16, "0");
  return `${digits.slice(0, 8)}-${digits.slice(8, 12)}-${digits.slice(12)}`;
}

function toNode(path: string, stat: Stat): LatchNode {
  return { path, name: path.slice(path.lastIndexOf("/") + 1), czxid: stat.czxid };
}
