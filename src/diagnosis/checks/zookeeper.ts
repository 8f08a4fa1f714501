import {
  connect,
  isZkError,
  joinPath,
  parentPath,
  RefusedError,
  retryOnConnectionLoss,
  statIfAllowed,
  TransactionError,
  type ZooKeeper,
} from "#zookeeper";
import { abandonAfter } from "../../base/async/abortable.ts";
import type { Configuration } from "../../config/configuration.ts";
import { clientOptions } from "../../coordination/zookeeper_access.ts";
import { readReplacements, type Replacement } from "../../election/added_hosts.ts";
import { type ElectionLayout, electionLayout } from "../../election/layout.ts";
import { withShortAttempts } from "../collect/election_source.ts";
import type { Clock, Refusal, StorageCheck } from "../snapshot.ts";
import { CLOCK_WARNING_MS } from "../rules/clock_rules.ts";
import { failureText } from "../text.ts";
import { checkStorage, type OpenStorage } from "./storage.ts";

/** Results of the checks that `masterd doctor` makes with its own ZooKeeper session. */
export interface ZooKeeperCheck {
  refusals: readonly Refusal[];
  /** Whether ZooKeeper refused the credentials. */
  isRefused: boolean;
  /** Why TLS, SASL or the version of the servers prevent a session. */
  mismatch?: RefusedError;
  clock?: Clock;
  replacements?: readonly Replacement[];
  storage?: StorageCheck;
  /** Why the permissions, the clock and the replacements are unknown. */
  failure?: string;
  omissions?: readonly string[];
}

const CONNECT_LIMIT_MS = 5000;
const READ_LIMIT_MS = 5000;
const MAX_READ = 200;

/** Checks permissions, clock and storage; checks the storage even if ZooKeeper is unreachable. */
export async function checkZooKeeper(
  configuration: Configuration,
  { openStorage, signal }: { openStorage: OpenStorage; signal: AbortSignal },
): Promise<ZooKeeperCheck> {
  const { highAvailability: { mode }, zookeeper } = configuration;
  if (mode.kind !== "zookeeper") return { refusals: [], isRefused: false };
  const storageWith = (zk: ZooKeeper | undefined) =>
    checkStorage(configuration, { zk, openStorage, signal });
  try {
    const open = (signal: AbortSignal) =>
      connect(zookeeper.quorum, { ...clientOptions(withShortAttempts(zookeeper)), signal });
    const limit = { act: "Connecting", timeoutMs: CONNECT_LIMIT_MS, signal };
    await using zk = await abandonAfter(open, limit);
    const check = (signal: AbortSignal) => checkNodes(zk, configuration, signal);
    const [nodes, storage] = await Promise.all([
      abandonAfter(check, { act: "Checking permissions", timeoutMs: READ_LIMIT_MS, signal }),
      storageWith(zk),
    ]);
    return { ...nodes, isRefused: false, storage };
  } catch (error) {
    signal.throwIfAborted();
    const storage = await storageWith(undefined);
    const isRefused = isZkError(error, "AuthFailed");
    const mismatch = isRefused && error.cause instanceof RefusedError && { mismatch: error.cause };
    return { refusals: [], isRefused, ...mismatch, storage, failure: failureText(error) };
  }
}

async function checkNodes(
  zk: ZooKeeper,
  { zookeeper: { namespace, sessionTimeoutMs } }: Configuration,
  signal: AbortSignal,
): Promise<Pick<ZooKeeperCheck, "refusals" | "clock" | "replacements" | "omissions">> {
  const layout = electionLayout(namespace);
  const parents = [layout.latch, layout.masters, parentPath(layout.connectionInfo)];
  const [refusals, stamps, replacements] = await Promise.all([
    Promise.all(parents.map((path) => creationRefusal(zk, path, signal))),
    readStamps(zk, layout, signal),
    readReplacements(zk, { layout, signal }).catch((error) => {
      if (!isZkError(error, "NoAuth")) throw error;
      return undefined;
    }),
  ]);
  const hasLeader = await statIfAllowed(zk, layout.connectionInfo, { signal }) !== undefined;
  const clock = clockOf(stamps, { sessionTimeoutMs, hasHeartbeats: hasLeader });
  const omissions = replacements ? [] : [
    `unfinished replacements of hosts were not checked (no permission for ${layout.addedHosts})`,
  ];
  return {
    refusals: refusals.filter((refusal) => refusal !== undefined),
    clock,
    replacements,
    omissions,
  };
}

/**
 * Finds out whether a child may be created below a node, or below its nearest ancestor, with a
 * transaction that cannot succeed: its last step checks a node that does not exist.
 */
export async function creationRefusal(
  zk: Pick<ZooKeeper, "multi">,
  path: string,
  signal: AbortSignal,
): Promise<Refusal | undefined> {
  const probe = joinPath(path, `doctor-${crypto.randomUUID()}`);
  try {
    await retryOnConnectionLoss(() =>
      zk.multi([
        { kind: "create", path: probe, mode: "ephemeral" },
        { kind: "check", path: `${probe}/none` },
      ], { signal }), { signal });
  } catch (error) {
    if (!(error instanceof TransactionError)) throw error;
    if (error.code === "NoAuth") return { act: "create in", path };
    if (error.index === 0 && error.code === "NoNode" && path !== "/") {
      return await creationRefusal(zk, parentPath(path), signal);
    }
  }
}

/** Wall clock time of a transaction, and its position in the order of transactions. */
export interface Stamp {
  zxid: bigint;
  atMs: number;
}

async function readStamps(
  zk: ZooKeeper,
  { latch, masters, connectionInfo, details, pause }: ElectionLayout,
  signal: AbortSignal,
): Promise<Stamp[]> {
  const childrenOf = async (path: string) => {
    const names = await zk.getChildren(path, { signal }).catch((error) => {
      if (!isZkError(error, "NoNode", "NoAuth")) throw error;
    });
    return names?.children.slice(0, MAX_READ).map((name) => joinPath(path, name)) ?? [];
  };
  const children = await Promise.all([latch, masters].map(childrenOf));
  const paths = [...children.flat(), connectionInfo, details, pause];
  const stats = await Promise.all(paths.map((path) => statIfAllowed(zk, path, { signal })));
  return stats.flatMap((stat) =>
    stat === undefined || stat === "denied" ? [] : [
      { zxid: stat.czxid, atMs: Number(stat.ctime) },
      { zxid: stat.mzxid, atMs: Number(stat.mtime) },
    ]
  );
}

/**
 * Estimates the wall clock of ZooKeeper's leader. A later transaction with an earlier time shows that the
 * clock was set back. While masters send heartbeats, the newest timestamp is at most about one session
 * timeout old. Returns undefined without timestamps.
 */
export function clockOf(
  stamps: readonly Stamp[],
  { sessionTimeoutMs, hasHeartbeats, now = Date.now() }: {
    sessionTimeoutMs: number;
    hasHeartbeats: boolean;
    now?: number;
  },
): Clock | undefined {
  const ordered = [...stamps].sort((one, other) => one.zxid < other.zxid ? -1 : 1);
  const newest = ordered.at(-1);
  if (newest === undefined) return undefined;
  let latestMs = -Infinity;
  let stepMs = 0;
  for (const { atMs } of ordered) {
    // Nodes keep their timestamps for as long as their masters run.
    const isRecent = newest.atMs - atMs < CLOCK_WARNING_MS;
    if (isRecent) stepMs = Math.min(stepMs, atMs - latestMs);
    latestMs = isRecent ? Math.max(latestMs, atMs) : atMs;
  }
  const ms = newest.atMs - now;
  // A past timestamp may be from an old transaction; a future one proves that the clock is ahead.
  const isExact = ms > 0 || hasHeartbeats;
  const offset = { ms, uncertaintyMs: ms > 0 ? 0 : sessionTimeoutMs };
  return { of: "ZooKeeper's leader", stepMs, ...(isExact ? { offset } : {}) };
}
