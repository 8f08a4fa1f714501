/** How a supervisor evicts the leading JobManager of a lost host. The proof is in jobmanager_lease.ts. */
import { joinPath, orGone, parentPath, retryOnConnectionLoss, type ZooKeeper } from "#zookeeper";
import { inParallel } from "../base/async/in_parallel.ts";
import type { Logger } from "../base/log/logger.ts";
import { readChildren, readFirst } from "../election/candidates.ts";
import { evictWhenSilent, type LeaseHolder } from "../election/eviction.ts";
import { electionLayout } from "../election/layout.ts";
import type { SessionSource } from "../coordination/services.ts";
import { monotonicNow } from "../base/clock.ts";
import { formatSessionId } from "../zookeeper/relay/session_text.ts";
import { decodeLease, leasesPath } from "./jobmanager_lease.ts";
import { leaseTiming } from "./lease_terms.ts";
import type { Watching } from "../election/watch_loop.ts";

export interface EvictorOptions {
  sessions: SessionSource;
  namespace: string;
  /** Whether a session belongs to the JobManager of this supervisor. */
  isOwn: (session: string) => boolean;
  logger: Logger;
}

/** The longest pause of a supervisor between two attempts to connect. */
const RECONNECT_PAUSE_MS = 500;
/** Where Flink 1 and 2 lock jobs and checkpoints. */
const LOCKS = ["jobgraphs/*/locks/*", "execution-plans/*/locks/*", "jobs/*/checkpoints/*/locks/*"];
const PARALLEL_REQUESTS = 8;

/** Evicts each leader whose supervisor is silent for the lease that it has published, until the signal aborts. */
export async function evictLostLeaders(
  options: EvictorOptions,
  signal: AbortSignal,
): Promise<void> {
  const { sessions, namespace, logger } = options;
  while (!signal.aborted) {
    const zk = await sessions.connected(signal);
    let connectedAt = monotonicNow();
    let leaseMs: number | undefined;
    const unsubscribe = zk.onStateChange(() => connectedAt = monotonicNow());
    await evictWhenSilent(zk, {
      findHolder: (watching) => findLeader(zk, options, watching),
      leaseMsOf: (data, { owner }) => leaseMs = decodeLease(data, formatSessionId(owner))?.leaseMs,
      notBefore: () => {
        // After a stall of ZooKeeper, a living leader may first have to give up an attempt to connect.
        const time = connectedAt + leaseTiming(leaseMs!).answerLimitMs + RECONNECT_PAUSE_MS;
        return Promise.resolve(monotonicNow() < time ? time : undefined);
      },
      onEvicted: ({ owner }) =>
        retryOnConnectionLoss(() => removeLocks(zk, { namespace, owner }, signal), { signal })
          .catch((error) =>
            logger.warn("cannot remove the locks of the evicted JobManager", { error })
          ),
      logger,
    }, signal);
    unsubscribe();
  }
}

/** The first candidate, if it has a lease and another one could take over. */
async function findLeader(
  zk: ZooKeeper,
  { namespace, isOwn }: EvictorOptions,
  watching: Watching,
): Promise<LeaseHolder | undefined> {
  const { signal } = watching;
  const [{ latch }, leases] = [electionLayout(namespace), leasesPath(namespace)];
  // A missing node cannot have a watch on its children.
  await Promise.all([latch, leases].map((path) => zk.exists(path, watching)));
  const first = await readFirst(zk, { latch }, { ...watching, needsSuccessor: true });
  if (first === undefined || isOwn(formatSessionId(first.owner))) return undefined;
  const { latchPath, owner } = first;
  const paths = await childPaths(zk, leases, watching);
  const findLease = async (options: { signal: AbortSignal }) => {
    for (const heartbeatPath of paths) {
      const node = await orGone(zk.getData(heartbeatPath, options));
      const lease = node && decodeLease(node.data, formatSessionId(owner));
      if (lease) return { name: lease.name, heartbeatPath };
    }
  };
  // Each heartbeat fires a watch, so they are set only while a later one may still name the session.
  const found = await findLease({ signal }) ?? await findLease(watching);
  if (found === undefined) return undefined;
  const components = await childPaths(zk, parentPath(latch), watching);
  const ephemerals = components.map((path) => joinPath(path, "connection_info"));
  return { ...found, latchPath, owner, ephemerals: [found.heartbeatPath, ...ephemerals] };
}

/**
 * Until the session expires, its locks would prevent the next leader from removing a finished job. An outdated checkpoint
 * would even stay, because Flink tries only once.
 */
async function removeLocks(
  zk: ZooKeeper,
  { namespace, owner }: { namespace: string; owner: bigint },
  signal: AbortSignal,
): Promise<void> {
  const visit = async (path: string, [name, ...rest]: readonly string[]): Promise<void> => {
    if (name === "*") {
      const children = await childPaths(zk, path, { signal });
      await inParallel(children, PARALLEL_REQUESTS, (child) => visit(child, rest));
    } else if (name !== undefined) {
      await visit(joinPath(path, name), rest);
    } else if ((await zk.exists(path, { signal }))?.ephemeralOwner === owner) {
      await orGone(zk.delete(path, { signal }));
    }
  };
  for (const pattern of LOCKS) await visit(namespace, pattern.split("/"));
}

async function childPaths(
  zk: ZooKeeper,
  parent: string,
  options: Parameters<typeof readChildren>[2],
): Promise<string[]> {
  return (await readChildren(zk, parent, options)).map((name) => joinPath(parent, name));
}
