/**
 * The rule for automatic moves. Only the elected master applies it. Operators do not ask it, and neither does the
 * replacement of a dead leader: standbys queue by rank, and the first takes over, however impaired it is.
 * @module
 */
import { type Defect, type MoveCause, RANKS, worstOf } from "./fitness.ts";

/** What the elected master knows. */
export interface Facts {
  participant: string;
  priority: number;
  defects: readonly Defect[];
  hasCommand: boolean;
  isPublished: boolean;
  /** Whether it has served without a defect for `stable-after` during this leadership. */
  hasServed: boolean;
  /** Whether its last switchover ran out of time. One master with a slow link can delay them all. */
  isSwitchoverStuck?: boolean;
  /** Undefined if failback is off. */
  failbackDelayMs: number | undefined;
  /** `unreachable`: ZooKeeper does not answer. `hidden`: a module elects the leader, and shows no standbys. */
  cluster: ClusterFacts | "unreachable" | "hidden";
}

export interface ClusterFacts {
  /** In the order of the queue. Barred masters are not in it. */
  standbys: readonly Standby[];
  isPaused: boolean;
  /** A rolling restart or a drill is moving leadership. */
  isFailbackHeld: boolean;
  record: MoveRecord;
  /** Since the election of this master, or its last attempt to move. No clocks of different hosts are compared. */
  sinceMoveMs: number;
}

export interface Standby {
  participant: string;
  rank: number;
  /** Other programs do not react to switchovers. */
  isMaster: boolean;
  /** For how long it has been seen with this rank and session. */
  steadyMs: number;
  /** The time since a switchover to it was refused or has failed; Infinity if none has. */
  sinceFailureMs: number;
}

/** The recent automatic moves, which all masters share. An operator's switchover or `program start` clears it. */
export interface MoveRecord {
  moves: number;
  /** The masters that were left because they served nothing, since one last served. */
  tried: readonly string[];
  /** The target of each failback that has not proved to last. */
  attempts: readonly string[];
  /** Why leadership has moved last. */
  reason?: string;
}

export type Decision =
  /** The leader serves what it can, and keeps retrying the part that fails. */
  | { kind: "stay"; why?: string }
  /** It stays for now. `inMs` is null for a failback that was tried too often. */
  | { kind: "wait"; to: string; cause: MoveCause; inMs: number | null }
  /** It serves until the target is ready to take over, and leads again if the target fails. */
  | { kind: "switch-over"; to: string; cause: MoveCause; record: MoveRecord }
  /** It stops, and the next in the queue takes over. */
  | { kind: "give-up"; defect: Defect; record?: MoveRecord };

/** The time before the next move, by the number of recent ones. */
export const DAMPING_MS = [0, 0, 10_000, 30_000, 90_000, 270_000, 600_000] as const;
/** After this time without a move, the moves are forgotten, and so are the failbacks to the leader. */
export const PROBATION_MS = 3_600_000;
export const MAX_FAILBACKS = 3;
const RETRY_MS = 2000;
/** Standbys sort themselves within this time, except for those of earlier releases. */
const SORTING_MS = 5000;

/** Decides whether the elected master keeps leadership. */
export function decide(facts: Facts): Decision {
  const { participant, cluster, hasServed } = facts;
  const defect = impairmentOf(facts.defects);
  if (defect?.level === "barred") return { kind: "give-up", defect };
  const isDown = defect?.level === "down";
  if (cluster === "hidden") return isDown ? { kind: "give-up", defect } : { kind: "stay" };
  if (cluster === "unreachable") return { kind: "stay", why: "ZooKeeper is unreachable" };
  if (cluster.isPaused) return { kind: "stay", why: "failovers are paused" };
  if (!isDown && !facts.isPublished) return { kind: "stay" };

  // Without a defect, the only reason to move is a failback to a higher priority.
  const failbackDelayMs = cluster.isFailbackHeld ? undefined : facts.failbackDelayMs;
  if (defect === undefined && failbackDelayMs === undefined) return { kind: "stay" };
  const rank = defect ? RANKS[defect.level] : facts.priority;
  const better = cluster.standbys.filter((one) => one.rank > rank && (isDown || one.isMaster));
  const [target] = isDown ? better : better.toSorted(byTurn);
  if (target === undefined) return { kind: "stay", why: "no standby is better" };
  const move = { to: target.participant, cause: defect?.cause ?? "failback" } as const;
  const { moves, attempts } = cluster.record;
  if (!defect && attempts.filter((to) => to === move.to).length >= MAX_FAILBACKS) {
    return { kind: "wait", ...move, inMs: null };
  }

  // During an outage, each master is left once without damping. Without a command, the host check tests the service.
  const isOutage = isDown || defect?.level === "failing" && !facts.hasCommand;
  const tried = hasServed ? [] : cluster.record.tried;
  const isDamped = !isOutage || tried.includes(participant);
  const inMs = Math.max(
    isDamped ? DAMPING_MS[Math.min(moves, DAMPING_MS.length - 1)]! - cluster.sinceMoveMs : 0,
    defect ? 0 : failbackDelayMs! - target.steadyMs,
    isDown && target !== cluster.standbys[0] ? SORTING_MS - target.steadyMs : 0,
    isDown ? 0 : RETRY_MS - target.sinceFailureMs,
  );
  if (inMs > 0) return { kind: "wait", ...move, inMs: Math.ceil(inMs) };

  const record = {
    moves: moves + 1,
    tried: isOutage ? [...new Set([...tried, participant])] : [],
    attempts: defect ? attempts : [...attempts, move.to],
    reason: defect ? `${participant}: ${defect.reason}` : `failback to ${move.to}`,
  };
  const givesUp = defect !== undefined && (isDown || facts.isSwitchoverStuck);
  return givesUp ? { kind: "give-up", defect, record } : { kind: "switch-over", ...move, record };
}

/** The worst defect for which a leader would move. */
export function impairmentOf(defects: readonly Defect[]): Defect | undefined {
  return worstOf(defects.filter(({ isPending, level }) => !isPending && level !== "recovering"));
}

/** The best first, but a target that has failed lets the others have their turn. */
function byTurn(one: Standby, other: Standby): number {
  return one.sinceFailureMs === other.sinceFailureMs
    ? other.rank - one.rank
    : other.sinceFailureMs - one.sinceFailureMs;
}
