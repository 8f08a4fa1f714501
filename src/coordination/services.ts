import type { ClientOptions, SessionCredentials, ZooKeeper } from "#zookeeper";
import type { HeartbeatListener } from "../election/eviction.ts";
import type { LatestValue } from "../base/async/latest_value.ts";
import type { CampaignOptions } from "../election/campaign.ts";
import type { ForcedTakeover } from "../election/failsafe/forced_takeover.ts";
import type { FailsafeMember } from "../election/failsafe/member.ts";
import type { HeartbeatObserver, HeartbeatOptions } from "../election/heartbeat.ts";
import type { LeaderInformation, Leadership } from "../election/leadership.ts";
import type { Sightings } from "../election/sightings.ts";
import type { OwnStop, StoppingLeader } from "../election/stopping_leader.ts";
import type { Terms, TermsOptions } from "../election/terms.ts";
import type { Logger } from "../base/log/logger.ts";

/** The connection to ZooKeeper; `none` if ZooKeeper is not used. */
export type ConnectionState =
  | { kind: "none" }
  | { kind: "connecting"; lastError?: string }
  | { kind: "connected"; sessionId: string; server: string; sessionTimeoutMs: number }
  | { kind: "suspended"; sessionId: string; lastError?: string; lastZxid?: string }
  | { kind: "lost"; lastError?: string };

/** Receives the events of a session; must not throw. */
export interface SessionObserver extends HeartbeatObserver {
  /** The connection was lost. The session may survive. */
  connectionLost(): void;
}

/** Provides the current session as soon as it is connected. */
export interface SessionSource {
  connected(signal: AbortSignal): Promise<ZooKeeper>;
  /** In a master, these get the heartbeats of another master that leads. */
  readonly heartbeatListeners?: Set<HeartbeatListener>;
  /** The last evidence that another master served in failsafe mode, on the clock of monotonicNow(). */
  readonly failsafeServedAt?: () => number;
  /** Why the last attempt to connect has failed. The state of the connection has only its text. */
  readonly lastError?: () => Error | undefined;
}

/** Keeps a master out of an election that is not known to be that of its cluster. */
export interface ElectionGate {
  /** Runs until the signal aborts or the session ends. Never rejects. */
  follow(zk: ZooKeeper, signal: AbortSignal): Promise<void>;
  /** Returns when this master may register on this session. Rejects if that ends, or `follow()` cannot find out. */
  untilJoined(zk: ZooKeeper, signal: AbortSignal): Promise<void>;
}

export type Candidacy =
  & Pick<
    CampaignOptions,
    "participant" | "onQueued" | "onTurn" | "onPlannedMove" | "findFormerLeader" | "signal"
  >
  & {
    /** How long before the end of its lease a leader begins to stop its command. */
    stopMs?: HeartbeatOptions["stopMs"];
  };

/** Elects and finds the leader, with ZooKeeper, without high availability, or with a module. */
export interface HighAvailabilityServices extends AsyncDisposable {
  /** The connection to ZooKeeper, for status and logs. */
  readonly connection: LatestValue<ConnectionState>;
  /** The current session, for other data in ZooKeeper; absent if ZooKeeper is not used. */
  readonly zookeeper?: SessionSource;
  /** Absent unless this is a master in failsafe mode. */
  readonly takeover?: ForcedTakeover;
  /** Absent unless this is a master with ZooKeeper. An elected one waits for those that are open. */
  readonly terms?: Terms;
  /** Absent unless this is a master with ZooKeeper. */
  readonly sightings?: Pick<Sightings, "of">;
  /** Absent unless this is a master with ZooKeeper. The disposal of these services waits for it. */
  readonly stoppingLeader?: Pick<StoppingLeader, "isAwaited">;
  /** Why the heartbeats give no lease. */
  readonly leaseProblem?: string;
  /** Waits until this candidate is elected. `participant` is its public name, `host:port`. */
  campaign(options: Candidacy): Promise<Leadership>;
  /** The current leader and each change; undefined while there is none. */
  followLeader(options: { signal: AbortSignal }): AsyncIterable<LeaderInformation | undefined>;
}

/** Options for opening the services. */
export interface OpenOptions {
  logger: Logger;
  signal: AbortSignal;
  /** Called with each new session, before it can take part in an election; must not throw. */
  onSession?: (credentials: SessionCredentials) => void;
  onTerms?: TermsOptions["onOwn"];
  observer?: SessionObserver;
  /** What a master needs for failsafe mode. */
  master?: { member: FailsafeMember; masterCount: LatestValue<number> };
  /** Keeps a master that starts out of the election while others are too old, and gets their names. */
  onOlderMasters?: (names: readonly string[]) => void;
  gate?: ElectionGate;
  /** Lets a master outlast a leader that stops, too. */
  stop?: OwnStop;
  /** Lets a master follow its priority and maintenance. */
  fitness?: CampaignOptions["fitness"];
  /** For its registration, where it tells a host from a copy. */
  bootId?: string;
  startId?: string;
  /** Shortens the attempts to connect, for a lease other than that of a leadership. */
  urgentTimeoutMs?: ClientOptions["urgentTimeoutMs"];
  /** Replaces the configured TCP or TLS connections to ZooKeeper. */
  openSocket?: ClientOptions["openSocket"];
  /** The start time that this process reports; now by default. */
  startedAt?: Date;
}
