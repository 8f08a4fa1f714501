import type { LeaderInformation } from "../../election/leadership.ts";
import { monotonicNow } from "../../base/clock.ts";
import type { ObservedHeartbeat } from "../master_observer.ts";

/** A change from one leader to the next, as observed from this host. */
export interface LeaderChange {
  leaderSessionId: string;
  /** The previous leader; undefined if none was observed. */
  predecessor: LeaderInformation | undefined;
  /** When the predecessor stopped leading, by the wall clock; null if that was not observed. */
  endedAt: string | null;
  /** How long there was no leader; null if this host has not observed all of that time. */
  gapMs: number | null;
  /** Instead of `gapMs`, if the predecessor was not seen alive: the time without a published leader. */
  vacantMs?: number;
  /** The predecessor disappeared soon after this host could reach ZooKeeper again. */
  followsOutage?: boolean;
}

interface Disappearance {
  leader: LeaderInformation;
  at: number;
  /** The start of the gap. */
  since: number;
  endedAt: string;
  /** `at` is when it happened, or the heartbeats show the start of the gap. */
  isExact: boolean;
  /** Otherwise it may have died at any time before. */
  wasSeenAlive: boolean;
}

type SilentSince = ObservedHeartbeat["silentSince"];

/** A change observed within this time after a reconnect may have happened during the disconnection. */
const RECONNECT_MS = 1000;
/** A leader whose lease has ended needs this long to find a server and withdraw. */
const WITHDRAWAL_MS = 15_000;

/**
 * Measures failovers by the monotonic clock: from the last heartbeat of a leader that fell silent, or from the end
 * of its publication, until the next leader is published.
 */
export class FailoverTimer {
  readonly #now: () => number;
  readonly #wallClock: () => Date;
  #leader: LeaderInformation | undefined;
  #leaderSeenAt = -Infinity;
  #gone: Disappearance | undefined;
  #connectedSince = -Infinity;
  #sawSilence = false;
  #leaderChange: LeaderChange | undefined;

  constructor(
    now: () => number = () => monotonicNow(),
    wallClock: () => Date = () => new Date(),
  ) {
    this.#now = now;
    this.#wallClock = wallClock;
  }

  /** How the current leader followed its predecessor; undefined while there is no leader. */
  get leaderChange(): LeaderChange | undefined {
    return this.#leaderChange;
  }

  /** Whether the last gap began with missing heartbeats, rather than with the end of a publication. */
  get sawSilence(): boolean {
    return this.#sawSilence;
  }

  /** Without a connection, changes of the leader are observed too late to measure them. */
  connected(isConnected: boolean): void {
    if (!isConnected) this.#connectedSince = Infinity;
    else if (this.#connectedSince === Infinity) this.#connectedSince = this.#now();
  }

  /**
   * `silentSince`: since when the previous leader could not act, if that was before its nodes disappeared.
   * `servedAt`: its last report of service in failsafe mode, which can be later than that disappearance.
   */
  observe(
    leader: LeaderInformation | undefined,
    silentSince?: SilentSince,
    servedAt = -Infinity,
  ): void {
    const before = this.#leader;
    if (leader?.leaderSessionId === before?.leaderSessionId) return;
    this.#leader = leader;
    const now = this.#now();
    if (before !== undefined) this.#disappeared(before, now, silentSince);
    if (this.#gone !== undefined && servedAt > this.#gone.since) {
      this.#gone = { ...this.#gone, since: servedAt, endedAt: this.#timeAgo(now - servedAt) };
    }
    if (leader !== undefined) this.#appeared(leader, now);
    else this.#leaderChange = undefined;
  }

  #disappeared(leader: LeaderInformation, at: number, silentSince: SilentSince): void {
    const isSilent = typeof silentSince === "number";
    this.#sawSilence = isSilent;
    const since = isSilent ? silentSince : at;
    const isExact = isSilent || this.#leaderSeenAt > this.#connectedSince ||
      at - this.#connectedSince >= RECONNECT_MS;
    const endedAt = this.#timeAgo(at - since);
    this.#gone = { leader, at, since, endedAt, isExact, wasSeenAlive: silentSince !== "unknown" };
  }

  #timeAgo(ms: number): string {
    return new Date(this.#wallClock().getTime() - ms).toISOString();
  }

  #appeared({ leaderSessionId }: LeaderInformation, now: number): void {
    const gone = this.#gone;
    this.#gone = undefined;
    const followsOutage = gone !== undefined && this.#leaderSeenAt < this.#connectedSince &&
      gone.at - this.#connectedSince < WITHDRAWAL_MS;
    this.#leaderSeenAt = now;
    const isMeasured = gone !== undefined && gone.isExact && this.#connectedSince < gone.at &&
      now > gone.since;
    const measuredMs = isMeasured ? Math.round((now - gone.since) * 10) / 10 : null;
    this.#leaderChange = {
      leaderSessionId,
      predecessor: gone?.leader,
      ...(followsOutage && { followsOutage }),
      endedAt: gone?.isExact && gone.wasSeenAlive ? gone.endedAt : null,
      gapMs: gone?.wasSeenAlive ? measuredMs : null,
      ...(measuredMs !== null && !gone?.wasSeenAlive && { vacantMs: measuredMs }),
    };
  }
}
