import {
  type ClusterStatus,
  collectStatus,
  type SnapshotSource,
  waitUntilHealthy,
} from "../../../diagnosis/cluster_status.ts";
import { actingLeader, answering, masterName } from "../../../diagnosis/snapshot.ts";
import type { Configuration } from "../../../config/configuration.ts";
import { openHighAvailabilityServices } from "../../../coordination/open.ts";
import { localHostTest } from "../../../config/local_host.ts";
import type { LeaderInformation } from "../../../election/leadership.ts";
import { SILENT_LOGGER } from "../../../base/log/logger.ts";
import { firstKnown } from "../leader/leader_changes.ts";

/** The result of a round. */
export type RoundResult =
  | {
    kind: "done";
    act: "switchover" | "kill";
    /** The old and the new leader: `host:port`. */
    from: string;
    to: string;
    /** The epoch of the new leader; undefined if it is not masterd. */
    epoch: bigint | undefined;
    /** Time without a published leader; undefined if it could not be measured. */
    gapMs: number | undefined;
  }
  | { kind: "bad"; reason: string };

/** The result of a round after which there is a new leader. A leader that is not masterd has only its published address. */
export function doneRound(
  act: "switchover" | "kill",
  from: DrilledLeader,
  { leader: { address, details }, gapMs }: { leader: LeaderInformation; gapMs?: number },
): RoundResult {
  const to = details === undefined ? address : masterName(details);
  return { kind: "done", act, from: from.name, to, epoch: details?.epoch, gapMs };
}

/** A leader with its name in conf/masters. */
export interface DrilledLeader {
  name: string;
  host: string;
  port: number;
  pid: number;
  leaderSessionId: string;
}

export interface DrillOptions {
  cluster: SnapshotSource;
  rounds: number;
  /** If it is undefined, leaders are not killed. */
  kill: ((leader: DrilledLeader) => Promise<RoundResult>) | undefined;
  switchOver: (leader: DrilledLeader) => Promise<RoundResult>;
  /** The time after a round in which the cluster must become healthy. */
  recoveryMs: number;
  onRound: (round: number, end: RoundResult & { kind: "done" }) => void;
  isLocal?: (host: string) => boolean;
  signal: AbortSignal;
}

export type DrillResult =
  | { kind: "done" }
  /** Nothing was changed. */
  | { kind: "refused"; reason: string }
  /** The drill stopped at this round, because it failed or the cluster was not healthy after it. */
  | { kind: "bad"; round: number; reason: string };

/** Causes failovers one after the other. Each starts only if the cluster is healthy. */
export async function runDrill(options: DrillOptions): Promise<DrillResult> {
  const { cluster, rounds, recoveryMs, onRound, signal } = options;
  let status = await collectStatus(cluster, { signal });
  const obstacle = obstacleOf(status);
  if (obstacle !== undefined) return { kind: "refused", reason: obstacle };
  for (let round = 1; round <= rounds; round++) {
    const end = await runRound(status, options);
    if (end.kind === "bad") return { ...end, round };
    onRound(round, end);
    const waiting = { waitMs: recoveryMs, onStatus: () => {}, signal };
    status = await waitUntilHealthy(cluster, waiting);
    const left = obstacleOf(status);
    if (left === undefined) continue;
    return { kind: "bad", round, reason: `${left}, ${recoveryMs / 1000} s after the failover` };
  }
  return { kind: "done" };
}

async function runRound(
  { snapshot }: ClusterStatus,
  { kill, switchOver, isLocal = localHostTest() }: DrillOptions,
): Promise<RoundResult> {
  const acting = actingLeader(snapshot)!;
  const { name, host, port, status: { node: { pid }, leader } } = acting;
  const leaderSessionId = leader?.leaderSessionId ?? "";
  const drilled = { name, host, port, pid, leaderSessionId };
  return await (kill !== undefined && isLocal(host) ? kill(drilled) : switchOver(drilled));
}

/** Why no failover can be started now; undefined if it can. */
function obstacleOf({ snapshot, obstacles: [first, ...more] }: ClusterStatus): string | undefined {
  if (first !== undefined) {
    return `the cluster is not healthy: ${first.sentence}${
      more.length === 0 ? "" : `, and ${more.length} more`
    }`;
  }
  if (snapshot.election.programStop) return "the program is stopped, so a failover proves nothing";
  if (actingLeader(snapshot) === undefined) return "no leader was found";
  const standbys = answering(snapshot).filter(({ status }) => status.role === "standby");
  return standbys.length > 0 ? undefined : "there is no standby that could take over";
}

/** Start time of a master, in addition to the configured timeouts. */
const START_MS = 30_000;

/** Time limit for the cluster to become healthy after a failover. */
export function recoveryTimeoutMs(
  { zookeeper, jobmanager, heartbeat }: Configuration,
): number {
  const { sessionTimeoutMs, tickTimeMs } = zookeeper;
  const { ready, readyTimeoutMs } = jobmanager.command ?? {};
  const commandMs = ready === undefined ? 0 : readyTimeoutMs ?? 0;
  return 2 * (sessionTimeoutMs + tickTimeMs) + commandMs + heartbeat.intervalMs + START_MS;
}

/** Waits for a leader; undefined after a timeout. */
export async function waitForLeader(
  configuration: Configuration,
): Promise<LeaderInformation | undefined> {
  const signal = AbortSignal.timeout(recoveryTimeoutMs(configuration));
  const options = { logger: SILENT_LOGGER, signal };
  await using services = await openHighAvailabilityServices(configuration, options);
  return await firstKnown(services.followLeader({ signal }), signal);
}
