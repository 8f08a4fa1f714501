import { getDataIfExists, isFinal, isZkError, type ZooKeeper } from "#zookeeper";
import type { Logger } from "../base/log/logger.ts";
import type { ElectionLayout } from "./layout.ts";
import {
  CorruptLeaderInformationError,
  decodeDetails,
  decodeLeaderInformation,
  type PublishedLeader,
} from "./leader_format.ts";
import type { LeaderInformation } from "./leadership.ts";
import { eachChange, type Watching } from "./watch_loop.ts";

interface LeaderReadOptions extends Watching {
  layout: ElectionLayout;
  onCorrupt: (error: CorruptLeaderInformationError) => void;
}

const NOTHING = new Uint8Array();

/**
 * Yields the current leader, then each new one; undefined while there is none. Without a
 * connection, the last known leader is assumed to continue, unless `tolerateSuspendedConnections`
 * is false. Ends when the signal aborts.
 * @throws {ZkError} SessionExpired, SessionClosed or AuthFailed: the session has ended, try again
 * with another one
 */
export async function* followLeader(
  zk: ZooKeeper,
  options: {
    layout: ElectionLayout;
    logger: Logger;
    tolerateSuspendedConnections?: boolean;
    signal: AbortSignal;
  },
): AsyncGenerator<LeaderInformation | undefined, void, void> {
  const { tolerateSuspendedConnections = true, signal } = options;
  const onCorrupt = corruptionReport(options);
  let last: string | undefined;
  for await (const { watch, hasChanged } of eachChange(zk, { signal })) {
    const leader = await readLeader(zk, { ...options, watch, onCorrupt });
    if (signal.aborted) return;
    // Throws the reason for the end of the session: there will be no more changes to wait for.
    if (isFinal(zk.state)) await zk.connected({ signal });
    // One of the two nodes was read before a change, the other one after it: read both again.
    const isInconsistent = hasChanged() && leader !== undefined &&
      leader.details === undefined;
    if (isInconsistent) continue;
    // Without a connection, this does not mean that there is no leader.
    const isUnknown = leader === undefined && (hasChanged() || zk.state.kind === "suspended");
    if (!isUnknown || !tolerateSuspendedConnections || last === undefined) {
      const key = leaderKey(leader);
      if (key !== last) yield leader;
      last = key;
    }
  }
}

/**
 * Reads the published leader, and watches both nodes; undefined if there is none, or if it cannot
 * be read.
 */
export async function readLeader(
  zk: ZooKeeper,
  options: LeaderReadOptions,
): Promise<LeaderInformation | undefined> {
  return (await readPublication(zk, options))?.leader;
}

/** Like `readLeader()`, with the session that has published it. */
export async function readPublication(
  zk: ZooKeeper,
  options: LeaderReadOptions,
): Promise<{ leader: LeaderInformation; publisher: bigint } | undefined> {
  if (zk.state.kind === "suspended") return undefined;
  const { layout, onCorrupt, signal } = options;
  try {
    const [information, document] = await Promise.all([
      getDataIfExists(zk, layout.connectionInfo, options),
      getDataIfExists(zk, layout.details, options),
    ]);
    if (information === undefined) return undefined;
    const leader = decodeLeaderInformation(information.data);
    if (leader === undefined) return undefined;
    return {
      leader: { ...leader, ...detailsOf(leader, document?.data ?? NOTHING) },
      publisher: information.stat.ephemeralOwner,
    };
  } catch (error) {
    // The lost connection changes the state of the session, after which the leader is read again.
    if (signal.aborted || isZkError(error, "ConnectionLoss")) return undefined;
    if (!(error instanceof CorruptLeaderInformationError)) throw error;
    onCorrupt(error);
    return undefined;
  }
}

/** Logs each kind of corruption only once. */
function corruptionReport(
  { layout, logger }: { layout: ElectionLayout; logger: Logger },
): (error: CorruptLeaderInformationError) => void {
  const reported = new Set<string>();
  return (error) => {
    if (reported.has(error.message)) return;
    reported.add(error.message);
    logger.warn("leader information cannot be read", { path: layout.connectionInfo, error });
  };
}

// Details of another leadership are outdated: the session of that leader has not ended yet.
function detailsOf(
  leader: PublishedLeader,
  document: Uint8Array,
): Pick<LeaderInformation, "details"> {
  const published = decodeDetails(document);
  if (published?.leaderSessionId !== leader.leaderSessionId) return {};
  return { details: published.details };
}

function leaderKey(leader: LeaderInformation | undefined): string {
  if (leader === undefined) return "none";
  return `${leader.leaderSessionId} ${leader.address} ${leader.details?.rpcPort ?? ""}`;
}
