/**
 * Who may be promoted, and what the leader records. All functions are pure. docs/internals/state.md lists the ways in
 * which a replica can fall behind, and why these rules cover them.
 * @module
 */

/** One host's view of the resource, in DRBD's words. It can show a connection that the peer has already given up. */
export interface ReplicaState {
  role: string;
  peerRole: string;
  connection: string;
  disk: string;
  peerDisk: string;
  /** DRBD blocks all I/O of this primary. */
  isSuspended?: boolean;
  /** Present while a resynchronization runs. */
  syncedPercent?: number;
  /** What a resynchronization would have to copy; absent if nothing. */
  outOfSyncKib?: number;
}

/** DRBD's names for the data on a disk. A resynchronization gives the target the generation of the source. */
export interface Generations {
  current: string;
  /** Where it has left its peer behind; absent if it has no writes that its peer lacks. */
  left?: string;
}

/** Which replicas have all acknowledged writes. */
export interface ReplicaRecord {
  /** Grows with each write, so that a record from a backup can be recognized. */
  serial: number;
  /** The host of the only current replica; absent if both are current. */
  only?: string;
  /** When `only` last changed. Wall clock time, for display only. */
  since: string;
  /** An operator has chosen `only`, and accepted the loss. */
  isForced?: boolean;
  /** The generation of `only`, once that can get writes. */
  generation?: string;
  /** The generations that lack writes of `only`, whichever disk has them. */
  stale?: string[];
  /** The listed mounts that rest on the resource. */
  mounts?: string[];
}

/** What a host keeps on its disk. */
export interface HostMemory extends ReplicaRecord {
  /**
   * The serial of the last record of a term that has ended here with an `UpToDate` disk and blocked writes. That replica
   * has all acknowledged writes while the record stays, because each later term writes one before its units start.
   */
  finalSerial?: number;
}

export interface ReplicaFacts {
  host: string;
  state: ReplicaState;
  /** As read from ZooKeeper. */
  record?: ReplicaRecord;
  /** See `newestRecord()`. */
  newest?: ReplicaRecord;
  /** See `keepsProof()`. */
  hasProof: boolean;
  /** See `HostMemory`. */
  finalSerial?: number;
  /** Absent until they have been read after a resynchronization. */
  generations?: Generations;
}

export type Verdict =
  /** DRBD has compared the replicas. This holds only if the promotion finds the peer still connected. */
  | { kind: "connected" }
  /** The leader must record this host alone before the promotion. */
  | { kind: "recorded" }
  /** Not even an operator can promote it. */
  | { kind: "refused"; why: "no-data" }
  | { kind: "refused"; why: "outdated" | "no-record" | "unproven" | "unread" }
  | { kind: "refused"; why: "behind" | "stale"; record: ReplicaRecord };

const COMPLETE = ["UpToDate", "Consistent", "Outdated"];
/** Only interrupted resynchronizations add more, and their target has no data. */
const MAX_STALE = 8;

export function mayPromote(facts: ReplicaFacts): Verdict {
  const { state } = facts;
  if (state.disk !== "UpToDate" || !hasPeer(state)) return mayLeadAlone(facts);
  return refuseGeneration(facts) ?? { kind: "connected" };
}

/** DRBD fills a new disk from any replica, and then calls both `UpToDate`. */
export function refuseGeneration({ newest, generations }: ReplicaFacts): Verdict | undefined {
  if (!newest?.stale?.length) return undefined;
  if (generations === undefined) return { kind: "refused", why: "unread" };
  if (newest.stale.includes(generations.current)) {
    return { kind: "refused", why: "stale", record: newest };
  }
}

/** The verdict if the peer is absent, or were lost now. */
export function mayLeadAlone(facts: ReplicaFacts): Verdict {
  const { host, state, record, newest, hasProof } = facts;
  if (!hasData(state)) return { kind: "refused", why: "no-data" };
  if (record === undefined) return { kind: "refused", why: "no-record" };
  // After a restore, nothing shows which of the two is right.
  const records = [newest ?? record, record];
  const excluding = records.find((one) => excludes(one, host));
  if (excluding) return { kind: "refused", why: "behind", record: excluding };
  if (state.disk === "Outdated" && !records.every(({ isForced }) => isForced)) {
    return { kind: "refused", why: "outdated" };
  }
  // The leader may have died before it could record a disk error of this host.
  const isProven = hasProof && state.disk === "UpToDate" ||
    records.every(({ only, serial }) => only || serial === facts.finalSerial);
  return refuseGeneration(facts) ??
    (isProven ? { kind: "recorded" } : { kind: "refused", why: "unproven" });
}

/** What a leader that was promoted must record; undefined if the record can stay. */
export function currentReplicas(
  state: ReplicaState,
  hosts: { host: string; peer?: string },
): Pick<ReplicaRecord, "only"> | undefined {
  if (isInSync(state)) return {};
  // Without writes, nothing falls behind.
  if (state.role !== "Primary") return undefined;
  if (state.disk === "UpToDate") return { only: hosts.host };
  return state.peerDisk === "UpToDate" && hosts.peer ? { only: hosts.peer } : undefined;
}

/** For a record of one replica, by a leader whose own generation is, or last was, current. */
export function staleGenerations(
  earlier: readonly (string | undefined)[],
  own: Generations,
): string[] {
  return [...new Set([...earlier, own.left])]
    .filter((one) => one !== undefined).filter((one) => one !== own.current).slice(-MAX_STALE);
}

/**
 * A replica has a proof if both hosts have seen it in sync, and it has stayed `UpToDate` since. A new connection to a
 * primary ends the proof, because a short resynchronization can pass between two observations.
 */
export function keepsProof(before: ReplicaState | undefined, state: ReplicaState): boolean {
  const hasReconnected = before !== undefined && !isConnected(before) && isConnected(state);
  return state.disk === "UpToDate" && !(hasReconnected && state.peerRole === "Primary");
}

/** What a host remembers, also through a reboot. It only ever forbids what the record in ZooKeeper would allow. */
export function newestRecord(
  { host, state, record, newest, generations }: Omit<ReplicaFacts, "hasProof">,
  seen = record,
): ReplicaRecord | undefined {
  const lead = (seen?.serial ?? -1) - (newest?.serial ?? 0);
  let next = lead > 0 || lead === 0 && excludes(seen!, host) ? seen : newest;
  if (next === undefined) return undefined;
  const stale = new Set((lead === 0 ? [newest, seen] : [next]).flatMap((one) => one?.stale ?? []));
  // A leader without a disk cannot tell whether its peer has begun a new generation.
  if (next.only === host && generations?.left) stale.add(generations.left);
  // Its leader may have died before it could record that it has left this generation.
  const diskOfOnly = next.only === host ? state.disk : isConnected(state) && state.peerDisk;
  if (next.generation && diskOfOnly === "Inconsistent") stale.add(next.generation);
  if (stale.size > 0) next = { ...next, stale: [...stale] };
  // The disk can fail so soon after a resynchronization that no observation shows both in sync.
  const writesThroughPeer = next.only === host && state.role === "Primary" && !hasData(state) &&
    state.peerDisk === "UpToDate";
  if (next.only === undefined || !isInSync(state) && !writesThroughPeer) return next;
  // From now on, this replica can fall behind before the leader has recorded both.
  const isObsolete = next.only === host || record !== undefined && record.only === undefined;
  const { only: _only, isForced: _isForced, generation: _generation, ...ofBoth } = next;
  return isObsolete ? ofBoth : next;
}

export function hasData({ disk }: ReplicaState): boolean {
  return COMPLETE.includes(disk);
}

export function isConnected({ peerRole }: ReplicaState): boolean {
  return peerRole !== "Unknown";
}

/** A connection to a peer without a disk makes even a stale replica `UpToDate`. */
export function hasPeer(state: ReplicaState): boolean {
  return isConnected(state) && [...COMPLETE, "Inconsistent"].includes(state.peerDisk);
}

export function isInSync({ disk, peerDisk }: ReplicaState): boolean {
  return disk === "UpToDate" && peerDisk === "UpToDate";
}

function excludes({ only }: ReplicaRecord, host: string): boolean {
  return only !== undefined && only !== host;
}
