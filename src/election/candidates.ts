import { joinPath, orGone, type Watcher, type ZooKeeper } from "zookeeper";
import { latchQueue } from "./latch_order.ts";
import type { ElectionLayout } from "./layout.ts";
import { leaderAddress, type LeaderDetails } from "./leadership.ts";

/** Starts the name of a candidate that only blocks elections while it changes the state. */
export const STATE_COMMAND = "masterd state ";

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

/** Whether this is the published leader. In failsafe mode it keeps its epoch with a younger node. */
export function isLeader({ czxid, participant }: Candidate, details: LeaderDetails): boolean {
  return czxid === details.epoch ||
    czxid > details.epoch && leaderAddress(details).endsWith(`//${participant}`);
}

/** All candidates in the order in which they will lead; the watch is set on the queue. */
export async function readCandidates(
  zk: ZooKeeper,
  layout: ElectionLayout,
  options: { watch?: Watcher; signal: AbortSignal },
): Promise<Candidate[]> {
  const [children, masters] = await Promise.all([
    readChildren(zk, layout.latch, options),
    readMasterSessions(zk, layout, options.signal),
  ]);
  const nodes = await Promise.all(
    latchQueue(children).candidates.map(async (name) => {
      const node = await orGone(
        zk.getData(joinPath(layout.latch, name), { signal: options.signal }),
      );
      return node && { name, ...node };
    }),
  );
  return nodes.filter((node) => node !== undefined).map(({ name, data, stat }) => ({
    name,
    participant: new TextDecoder().decode(data) || joinPath(layout.latch, name),
    czxid: stat.czxid,
    owner: stat.ephemeralOwner,
    isMaster: masters.has(stat.ephemeralOwner),
  }));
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
