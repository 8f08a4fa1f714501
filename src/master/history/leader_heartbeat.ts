import { joinPath, type SessionState, type Watcher, type ZooKeeper } from "zookeeper";
import { electionLayout } from "../../election/layout.ts";
import { leaseBudget } from "../../election/lease.ts";
import type { SessionSource } from "../../election/services/services.ts";
import type { Logger } from "../../base/log/logger.ts";
import { monotonicNow } from "../../os/clock.ts";
import { readAtEachChange } from "../../zookeeper/client/change_listener.ts";
import { followByEachSession } from "../cluster_feed/election_watch.ts";
import type { ObservedHeartbeat } from "../master_observer.ts";

export interface LeaderHeartbeatOptions {
  source: SessionSource;
  /** The path of the cluster in ZooKeeper. */
  namespace: string;
  tickTimeMs: number;
  logger: Logger;
  now?: () => number;
}

interface Heartbeats {
  /** The transaction that published the leader. */
  leadership: bigint;
  /** Its registration, which each heartbeat writes. */
  path: string;
  version: number;
  lastAt: number;
  /** When its lease ended, if later heartbeats show that it was only cut off from ZooKeeper. */
  leaseEndedAt: number | undefined;
}

/**
 * Observes the heartbeat of the published leader. If its host fails, ZooKeeper deletes its nodes only after the
 * session timeout, so their deletion does not show when the leader stopped.
 */
export class LeaderHeartbeat implements ObservedHeartbeat {
  readonly #options: LeaderHeartbeatOptions;
  readonly #now: () => number;
  #heartbeats: Heartbeats | undefined;
  /** The session and connection that the last read used. */
  #read: { zk: ZooKeeper; connection: SessionState & { kind: "connected" } } | undefined;

  constructor(options: LeaderHeartbeatOptions) {
    this.#options = options;
    this.#now = options.now ?? (() => monotonicNow());
  }

  get silentSince(): number | undefined {
    // Heartbeats may have been missed while there was no connection.
    const { zk, connection } = this.#read ?? {};
    if (this.#heartbeats === undefined || zk?.state !== connection) return undefined;
    const { lastAt, leaseEndedAt } = this.#heartbeats;
    // A leader sends a heartbeat after less than a third of the session timeout.
    const isOverdue = this.#now() - lastAt > connection!.negotiatedTimeoutMs / 2;
    return leaseEndedAt ?? (isOverdue ? lastAt : undefined);
  }

  async follow(signal: AbortSignal): Promise<void> {
    const { source, logger } = this.#options;
    await followByEachSession({
      source,
      follow: (zk, signal) => readAtEachChange(zk, (options) => this.#update(zk, options), signal),
      failure: "cannot observe the heartbeat of the leader",
      logger,
    }, signal);
  }

  async #update(zk: ZooKeeper, options: { watch: Watcher; signal: AbortSignal }): Promise<void> {
    const { state: connection } = zk;
    const { connectionInfo, masters } = electionLayout(this.#options.namespace);
    const published = await zk.exists(connectionInfo, options);
    // The last heartbeat of a leader whose nodes are gone is still needed.
    if (published === undefined || connection.kind !== "connected") return;
    const { czxid: leadership, ephemeralOwner: session } = published;
    const before = this.#heartbeats?.leadership === leadership ? this.#heartbeats : undefined;
    const path = before?.path ??
      await findRegistration(zk, { masters, session, signal: options.signal });
    const version = path && (await zk.exists(path, options))?.version;
    if (path === undefined || typeof version !== "number") return;
    this.#read = { zk, connection };
    if (version === before?.version) return;
    const lastAt = this.#now();
    const leaseEndedAt = before && this.#leaseEnd(before, { version, lastAt }, connection);
    this.#heartbeats = { leadership, path, version, lastAt, leaseEndedAt };
  }

  /** The end of the lease, if there were too few heartbeats since the last read to renew it. */
  #leaseEnd(
    before: Heartbeats,
    { version, lastAt }: Pick<Heartbeats, "version" | "lastAt">,
    { negotiatedTimeoutMs: sessionTimeoutMs }: { negotiatedTimeoutMs: number },
  ): number | undefined {
    const passedMs = lastAt - before.lastAt;
    const isRenewed = passedMs <= sessionTimeoutMs ||
      (version - before.version) * sessionTimeoutMs / 4 >= passedMs;
    if (before.leaseEndedAt !== undefined || isRenewed) return before.leaseEndedAt;
    const { tickTimeMs } = this.#options;
    const { heldMs, beatIntervalMs } = leaseBudget({ sessionTimeoutMs, tickTimeMs });
    return before.lastAt + heldMs + beatIntervalMs;
  }
}

async function findRegistration(
  zk: ZooKeeper,
  { masters, session, signal }: { masters: string; session: bigint; signal: AbortSignal },
): Promise<string | undefined> {
  if (await zk.exists(masters, { signal }) === undefined) return undefined;
  const { children } = await zk.getChildren(masters, { signal });
  for (const child of children) {
    const path = joinPath(masters, child);
    if ((await zk.exists(path, { signal }))?.ephemeralOwner === session) return path;
  }
}
