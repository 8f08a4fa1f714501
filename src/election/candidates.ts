import { joinPath, orGone, type Watcher, type ZooKeeper } from "#zookeeper";
import { type LatchQueue, latchQueue } from "./latch_order.ts";
import type { ElectionLayout } from "./layout.ts";

/** Starts the name of a candidate that only blocks elections while it changes the state. */
export const STATE_COMMAND = "masterd state ";

/**
 * How long a command waits for a standby that is missing from the queue. To change its rank or its place, a standby
 * deletes its latch node and then creates another one.
 */
export const REJOIN_LIMIT_MS = 2000;

type Latch = Pick<ElectionLayout, "latch">;
type QueueOptions = { watch?: Watcher; signal: AbortSignal };

/** A candidate in the queue of the election. */
export interface Candidate {
  /** The name of its latch node. */
  name: string;
  /** The name in its latch node; `host:port` for a master. The path if there is no name. */
  participant: string;
  /** The epoch if this candidate leads. */
  czxid: bigint;
  /** The session of the ephemeral latch node. */
  owner: bigint;
  /** Whether this session belongs to a master. Other programs do not react to switchovers. */
  isMaster: boolean;
}

/**
 * Whether a candidate is another program: Flink leaves its latch node empty, whereas a master of any
 * version writes `host:port`. A missing registration proves nothing, because a master that starts
 * may join the latch first.
 */
export function isForeign(participant: string): boolean {
  return !/:\d+$/.test(participant);
}

/**
 * Whether a candidate is published: the session of its latch node owns the leader's node, too. Unlike the epoch, this
 * also holds for other programs, and for a leader that has continued on a new session in failsafe mode.
 */
export function isPublisher(owner: bigint | undefined, publisher: bigint | undefined): boolean {
  // A persistent node has the owner 0.
  return owner !== undefined && owner !== 0n && owner === publisher;
}

/** All candidates, and the first of them if it is published. The watch is set on both. */
export async function readElection(
  zk: ZooKeeper,
  layout: ElectionLayout,
  options: QueueOptions,
): Promise<{ queue: Candidate[]; leader: Candidate | undefined }> {
  const [queue, published] = await Promise.all([
    readCandidates(zk, layout, options),
    zk.exists(layout.connectionInfo, options),
  ]);
  const [first] = queue;
  return {
    queue,
    leader: isPublisher(first?.owner, published?.ephemeralOwner) ? first : undefined,
  };
}

/** All candidates in the order in which they will lead; the watch is set on the queue. */
export async function readCandidates(
  zk: ZooKeeper,
  layout: ElectionLayout,
  options: QueueOptions,
): Promise<Candidate[]> {
  const [nodes, masters] = await Promise.all([
    readLatchNodes(zk, layout, options),
    readMasterSessions(zk, layout, options.signal),
  ]);
  return nodes.map((node) => ({ ...node, isMaster: masters.has(node.owner) }));
}

/** Like `readCandidates()`, without the requests for the registrations of masters. */
export async function readLatchNodes(
  zk: ZooKeeper,
  layout: Latch,
  options: QueueOptions,
): Promise<Omit<Candidate, "isMaster">[]> {
  const { candidates } = await readQueue(zk, layout, options);
  const nodes = await Promise.all(candidates.map(async (name) => {
    const path = joinPath(layout.latch, name);
    const node = await orGone(zk.getData(path, { signal: options.signal }));
    return node && {
      name,
      participant: new TextDecoder().decode(node.data) || path,
      czxid: node.stat.czxid,
      owner: node.stat.ephemeralOwner,
    };
  }));
  return nodes.filter((node) => node !== undefined);
}

/** The first candidate, without requests for the others; the watch is set on the queue. */
export async function readFirst(
  zk: ZooKeeper,
  layout: Latch,
  options: QueueOptions & { needsSuccessor?: boolean },
): Promise<{ latchPath: string; owner: bigint } | undefined> {
  const { candidates: [first, second] } = await readQueue(zk, layout, options);
  if (first === undefined || options.needsSuccessor && second === undefined) return undefined;
  const latchPath = joinPath(layout.latch, first);
  const stat = await zk.exists(latchPath, { signal: options.signal });
  return stat && { latchPath, owner: stat.ephemeralOwner };
}

/** The names of the latch nodes in their order, in one request. */
export async function readQueue(
  zk: ZooKeeper,
  { latch }: Latch,
  options: QueueOptions,
): Promise<LatchQueue> {
  return latchQueue(await readChildren(zk, latch, options));
}

async function readMasterSessions(
  zk: ZooKeeper,
  { masters }: ElectionLayout,
  signal: AbortSignal,
): Promise<ReadonlySet<bigint>> {
  const names = await readChildren(zk, masters, { signal });
  const stats = await Promise.all(
    names.map((name) => zk.exists(joinPath(masters, name), { signal })),
  );
  return new Set(stats.flatMap((stat) => stat ? [stat.ephemeralOwner] : []));
}

/** The children of a node that may be missing. */
export async function readChildren(
  zk: ZooKeeper,
  path: string,
  options: { watch?: Watcher; signal: AbortSignal },
): Promise<readonly string[]> {
  return (await orGone(zk.getChildren(path, options)))?.children ?? [];
}
