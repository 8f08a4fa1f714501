import { aborted } from "../base/async/abortable.ts";
import type { LatestValue } from "../base/async/latest_value.ts";
import { runTogether } from "../base/async/run_together.ts";
import type { LeaderInformation, Leadership, LeadershipEnd } from "../election/leadership.ts";
import type { ConnectionState, SessionSource } from "../coordination/services.ts";
import type { Logger } from "../base/log/logger.ts";
import type { CommandState } from "../supervisor/command_state.ts";
import type { FenceEvent } from "../supervisor/fencing/status.ts";
import type { WorkerChange } from "./worker_registry.ts";
import type { ServiceEvidence } from "../supervisor/health/service_evidence.ts";

/** Receives the events of a master, for the journal, the history, metrics and the cluster view. */
export interface MasterObserver {
  /** This master won an election, and now prepares to lead. */
  elected?(leadership: Leadership): void;
  /** Its address was published: this master leads. */
  published?(leadership: Leadership): void;
  /** The command is being stopped for a planned move, which may still be cancelled. */
  stopsForMove?(target?: string): void;
  /** The command has stopped; leadership is released next, unless it was lost. */
  leadershipEnded?(leadership: Leadership, end: LeadershipEnd): void;
  /** This master has used a fence device, or starts without the answer of a former leader. */
  fenced?(event: FenceEvent): void;
  /** The role may have changed. */
  roleChanged?(): void;
  workerChanged?(change: WorkerChange): void;
  /** Follows the values that the master observes, until the signal aborts. */
  follow(values: FollowedValues, signal: AbortSignal): Promise<void>;
}

export interface ObservedHeartbeat {
  /**
   * Since when the leader could not act, on the clock of monotonicNow(): since its last heartbeat if the next
   * one is overdue, or since the end of its lease if it sent heartbeats again later. `unknown` if this
   * master has not witnessed its last heartbeat: its nodes may be left over from before a power failure.
   */
  readonly silentSince: number | "unknown" | undefined;
  /** When a leader in failsafe mode last reported service. `silentSince` is not earlier. */
  readonly failsafeServedAt?: number;
  /** The time since its last heartbeat, if it has missed one but does not count as silent yet; otherwise 0. */
  readonly missedMs?: number;
}

export interface FollowedValues {
  /** The published leader. */
  leader: LatestValue<LeaderInformation | undefined>;
  connection: LatestValue<ConnectionState>;
  /** Absent if ZooKeeper is not used. */
  zookeeper?: SessionSource;
  /** The heartbeat of the published leader; absent if ZooKeeper is not used. */
  heartbeat?: ObservedHeartbeat;
  /** The state of the leader's command; absent if none is configured. */
  command?: LatestValue<CommandState>;
  /** The cleanup after that command. Units have one also without a hook. */
  afterStop?: () => { hasHook: boolean; isFailing: boolean };
  /** What the host check and the virtual IP addresses show about the service. */
  evidence?: readonly ServiceEvidence[];
}

/** Combines observers into one that never fails: errors are logged, and must not end a leadership. */
export function observeTogether(
  observers: readonly MasterObserver[],
  logger: Logger,
): MasterObserver {
  const failed = (error: unknown) =>
    logger.error("cannot record an event of this master", { error: error as Error });
  const notify = (call: (observer: MasterObserver) => void) => {
    for (const observer of observers) {
      try {
        call(observer);
      } catch (error) {
        failed(error);
      }
    }
  };
  const follow = async (
    observer: MasterObserver,
    values: FollowedValues,
    signal: AbortSignal,
  ): Promise<void> => {
    try {
      await observer.follow(values, signal);
    } catch (error) {
      if (!signal.aborted) failed(error);
    }
    await aborted(signal);
  };
  return {
    elected: (leadership) => notify((observer) => observer.elected?.(leadership)),
    published: (leadership) => notify((observer) => observer.published?.(leadership)),
    stopsForMove: (target) => notify((observer) => observer.stopsForMove?.(target)),
    leadershipEnded: (leadership, end) =>
      notify((observer) => observer.leadershipEnded?.(leadership, end)),
    fenced: (event) => notify((observer) => observer.fenced?.(event)),
    roleChanged: () => notify((observer) => observer.roleChanged?.()),
    workerChanged: (change) => notify((observer) => observer.workerChanged?.(change)),
    follow: (values, signal) =>
      runTogether(
        observers.map((observer) => (signal: AbortSignal) => follow(observer, values, signal)),
        signal,
      ),
  };
}
