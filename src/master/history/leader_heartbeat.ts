import { joinPath, type SessionState, type Watcher, type ZooKeeper } from "#zookeeper";
import { electionLayout } from "../../election/layout.ts";
import type { SessionSource } from "../../coordination/services.ts";
import { delay } from "../../base/async/delay.ts";
import type { Logger } from "../../base/log/logger.ts";
import { monotonicNow } from "../../base/clock.ts";
import { leaseBudget } from "../../election/lease.ts";
import type { ObservedHeartbeat } from "../master_observer.ts";
import { followByEachSession, type Watching, watchUntil } from "../../election/watch_loop.ts";

export interface LeaderHeartbeatOptions {
  source: SessionSource;
  /** The path of the cluster in ZooKeeper. */
  namespace: string;
  tickTimeMs: number;
  logger: Logger;
  now?: () => number;
}

/** ZooKeeper answers a session in order, so the requests of a failover go first. */
const AFTER_DELETION_MS = 50;
/** The time for the writes of a heartbeat, and for reading them. */
const BEAT_LATENCY_MS = 100;

interface Heartbeats {
  /** The transaction that published the leader. */
  leadership: bigint;
  /** Its registration, which each heartbeat writes. */
  path: string;
  version: number;
  /** The last heartbeat that this master saw when it happened. */
  witnessed: Beat | undefined;
  /** The last heartbeat before its lease ended, if later ones show that it was only cut off. */
  lapse: { since: number; resumedAt: number } | undefined;
}

interface Beat {
  version: number;
  at: number;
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
  /** The own leadership after which the last read has paused. */
  #pausedFor: bigint | undefined;

  constructor(options: LeaderHeartbeatOptions) {
    this.#options = options;
    this.#now = options.now ?? (() => monotonicNow());
  }

  get silentSince(): number | "unknown" | undefined {
    const { zk, connection } = this.#read ?? {};
    const { version, witnessed, lapse } = this.#heartbeats ?? {};
    // Heartbeats may have been missed while there was no connection.
    if (witnessed === undefined || witnessed.version !== version || zk?.state !== connection) {
      return "unknown";
    }
    // A leader sends a heartbeat after less than a third of the session timeout.
    const isOverdue = this.#now() - witnessed.at > connection!.negotiatedTimeoutMs / 2;
    const since = lapse?.since ?? (isOverdue ? witnessed.at : undefined);
    return since === undefined ? undefined : Math.max(since, this.failsafeServedAt);
  }

  get missedMs(): number {
    if (this.silentSince !== undefined) return 0;
    const { negotiatedTimeoutMs: sessionTimeoutMs, extensionMs } = this.#read!.connection;
    const { beatIntervalMs, singleIntervalMs } = leaseBudget({
      sessionTimeoutMs,
      tickTimeMs: this.#options.tickTimeMs,
    });
    // The servers grant the leader the same session as this master.
    const intervalMs = extensionMs ? singleIntervalMs : beatIntervalMs;
    const ageMs = this.#now() - Math.max(this.#heartbeats!.witnessed!.at, this.failsafeServedAt);
    return ageMs > intervalMs + BEAT_LATENCY_MS ? Math.round(ageMs) : 0;
  }

  get failsafeServedAt(): number {
    return this.#options.source.failsafeServedAt?.() ?? -Infinity;
  }

  async follow(signal: AbortSignal): Promise<void> {
    const { source, logger } = this.#options;
    source.heartbeatListeners?.add(this.#witness);
    await followByEachSession({
      source,
      follow: (zk, signal) => this.#follow(zk, signal),
      failure: "cannot observe the heartbeat of the leader",
      logger,
    }, signal);
    source.heartbeatListeners?.delete(this.#witness);
  }

  /** Eviction reads each heartbeat of another master anyway. */
  readonly #witness = (path: string, version: number): void => {
    const [before, read] = [this.#heartbeats, this.#read];
    if (read === undefined || read.zk.state !== read.connection) return;
    if (before?.path !== path || before.version === version) return;
    const witnessed = { version, at: this.#now() };
    const lapse = this.#lapse(before, witnessed, read.connection);
    this.#heartbeats = { ...before, version, witnessed, lapse };
  };

  async #follow(zk: ZooKeeper, signal: AbortSignal): Promise<void> {
    let isDeleted = false;
    let ownWatch: Watcher | undefined;
    await watchUntil(zk, async ({ watch }) => {
      ownWatch ??= (event) => {
        isDeleted ||= event.kind === "deleted";
        watch();
      };
      isDeleted = false;
      await this.#update(zk, { watch: ownWatch, signal });
    }, { settleMs: () => isDeleted ? AFTER_DELETION_MS : 0, signal });
  }

  async #update(zk: ZooKeeper, options: Watching): Promise<void> {
    const { state: connection } = zk;
    const pausedFor = this.#pausedFor;
    this.#pausedFor = undefined;
    const { connectionInfo, masters } = electionLayout(this.#options.namespace);
    const published = await zk.exists(connectionInfo, options);
    if (connection.kind !== "connected") return;
    // The first read of a connection shows changes, but not when they happened.
    const isWatched = this.#read?.connection === connection;
    if (published === undefined) {
      // The last heartbeat of a leader whose nodes are gone is still needed.
      if (!isWatched) this.#heartbeats = undefined;
      this.#read = { zk, connection };
      return;
    }
    const { czxid: leadership, ephemeralOwner: session } = published;
    const before = this.#heartbeats?.leadership === leadership ? this.#heartbeats : undefined;
    const path = before?.path ??
      await findRegistration(zk, { masters, session, signal: options.signal });
    const isOwn = session === zk.credentials.id;
    const reading = isOwn ? options : { signal: options.signal };
    const version = path && (await zk.exists(path, reading))?.version;
    if (path === undefined || typeof version !== "number") {
      // Other programs have no heartbeat.
      if (before === undefined) this.#heartbeats = undefined;
      return;
    }
    this.#read = { zk, connection };
    if (version === before?.version) return;
    // Nor does the first read after a pause, if the leader has changed meanwhile.
    const beat = isWatched && (pausedFor ?? leadership) === leadership
      ? { version, at: this.#now() }
      : undefined;
    const lapse = before && beat ? this.#lapse(before, beat, connection) : before?.lapse;
    this.#heartbeats = { leadership, path, version, witnessed: beat ?? before?.witnessed, lapse };
    // A leader that followed each of its own heartbeats would double their cost.
    if (!isOwn) return;
    await delay(connection.negotiatedTimeoutMs / 4, options);
    this.#pausedFor = leadership;
  }

  /** A lapse of the lease, if there were too few heartbeats since the last witnessed one to renew it. */
  #lapse(
    { witnessed, lapse }: Heartbeats,
    { version, at }: Beat,
    { negotiatedTimeoutMs: sessionTimeoutMs }: { negotiatedTimeoutMs: number },
  ): Heartbeats["lapse"] {
    if (witnessed === undefined) return undefined;
    const passedMs = at - witnessed.at;
    const isRenewed = passedMs <= sessionTimeoutMs ||
      (version - witnessed.version) * sessionTimeoutMs / 4 >= passedMs;
    // A leader that stays published for so long has continued in failsafe mode.
    if (isRenewed) return lapse && at - lapse.resumedAt <= sessionTimeoutMs ? lapse : undefined;
    // It has served until its lease ended, but clients may have been cut off from it, too.
    return { since: lapse?.since ?? witnessed.at, resumedAt: at };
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
