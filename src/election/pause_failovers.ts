import {
  type Acl,
  isZkError,
  joinPath,
  orGone,
  parentPath,
  retryOnConnectionLoss,
  TransactionError,
  type TransactionStep,
  type ZooKeeper,
} from "#zookeeper";
import { abandonAfter, isTimeoutError } from "../base/async/abortable.ts";
import { monotonicNow } from "../base/clock.ts";
import type { ElectionLayout } from "./layout.ts";
import type { LeaderInformation } from "./leadership.ts";
import { encodePause, type Pause, readPause } from "./pause.ts";
import { readLeader } from "./leader_retrieval.ts";
import { type Candidate, readElection } from "./candidates.ts";
import { type Watching, watchUntil } from "./watch_loop.ts";

export interface PauseOptions {
  layout: ElectionLayout;
  acl: readonly Acl[];
  /** Pause even if there is no leader. */
  isForced: boolean;
  /** How long to wait for a leader and for the end of a switchover. */
  timeoutMs: number;
  /** The former leader for which this candidate waits. That can last, and a pause must be able to prevent its fencing. */
  askAwaited?: (participant: string, signal: AbortSignal) => Promise<string | undefined>;
  signal: AbortSignal;
}

/** A failover that cannot continue yet. The elected master starts if the former one confirms its cleanup. */
export interface HeldFailover {
  elected: string;
  awaited: string;
}

export type PauseOutcome =
  /** `isNew` is false if failovers were already paused. */
  | {
    kind: "paused";
    pause: Pause;
    isNew: boolean;
    leader: LeaderInformation | undefined;
    held?: HeldFailover;
  }
  /** Nothing has changed. */
  | { kind: "no-leader" | "switchover" }
  /** ZooKeeper did not answer in time. Failovers may be paused. */
  | { kind: "timeout" };

/** Why failovers cannot be paused at the moment. */
type Obstacle = "no-leader" | "switchover" | "changed";

/** No watch shows that a master begins to wait. */
const ASK_INTERVAL_MS = 300;

/**
 * Pauses failovers. Waits until a leader exists and no switchover is in progress, because a pause
 * in the middle of a failover would leave the cluster without a leader. A held failover is paused immediately.
 */
export async function pauseFailovers(
  zk: ZooKeeper,
  pause: Pause,
  options: PauseOptions,
): Promise<PauseOutcome> {
  const { timeoutMs, signal } = options;
  const obstacle: { last: Obstacle | undefined } = { last: undefined };
  const attempts = (limited: AbortSignal) =>
    untilPaused(
      zk,
      { ...pause, id: crypto.randomUUID() },
      { ...options, signal: limited, obstacle },
    );
  try {
    return await abandonAfter(attempts, { act: "Pausing", timeoutMs, signal });
  } catch (error) {
    const isLate = isTimeoutError(error);
    if (!isLate || signal.aborted) throw error;
    return { kind: isKnown(obstacle.last) ? obstacle.last : "timeout" };
  }
}

/** Whether nothing was changed for sure: no write is outstanding. */
function isKnown(obstacle: Obstacle | undefined): obstacle is "no-leader" | "switchover" {
  return obstacle === "no-leader" || obstacle === "switchover";
}

async function untilPaused(
  zk: ZooKeeper,
  own: Pause & { id: string },
  options: PauseOptions & { obstacle: { last: Obstacle | undefined } },
): Promise<PauseOutcome> {
  const { layout, isForced, askAwaited, obstacle, signal } = options;
  await createParents(zk, layout, options);
  let held: HeldFailover | undefined;
  return await watchUntil<PauseOutcome>(zk, async (round) => {
    const state = await readState(zk, layout, round);
    const { pause, leader, first, isPublished } = state;
    if (pause !== undefined) {
      return { kind: "paused", pause, isNew: pause.id === own.id, leader, ...held && { held } };
    }
    held = undefined;
    if (!isPublished && !isForced) {
      obstacle.last = "no-leader";
      if (first === undefined || askAwaited === undefined) return;
      const awaited = await askAwaited(first.participant, signal);
      if (awaited === undefined) return void round.wakeAt(monotonicNow() + ASK_INTERVAL_MS);
      held = { elected: first.participant, awaited };
    }
    obstacle.last = undefined;
    const staying = isPublished || held ? first : undefined;
    obstacle.last = await attempt(zk, own, { ...options, first: staying, isPublished });
    if (obstacle.last === "changed") round.watch();
  }, { signal });
}

/** Resumes failovers; returns the ended pause, or undefined if there was none. */
export async function resumeFailovers(
  zk: ZooKeeper,
  { layout: { pause: path }, signal }: { layout: ElectionLayout; signal: AbortSignal },
): Promise<Pause | undefined> {
  const pause = await retryOnConnectionLoss(async () => {
    await zk.sync(path, { signal });
    return await readPause(zk, path, { watch: () => {}, signal });
  }, { signal });
  if (pause === undefined) return undefined;
  // An earlier attempt or another client may already have deleted it.
  await orGone(retryOnConnectionLoss(() => zk.delete(path, { signal }), { signal }));
  return pause;
}

interface ElectionState {
  pause: Pause & { id: string | undefined } | undefined;
  leader: LeaderInformation | undefined;
  first: Candidate | undefined;
  /** Whether the first candidate is the published leader: then no failover is in progress. */
  isPublished: boolean;
}

async function readState(
  zk: ZooKeeper,
  layout: ElectionLayout,
  watching: Watching,
): Promise<ElectionState> {
  // The connected server may lag behind other servers.
  await zk.sync(layout.latch, watching);
  const [pause, leader, election] = await Promise.all([
    readPause(zk, layout.pause, watching),
    readLeader(zk, { ...watching, layout, onCorrupt: () => {} }),
    readElection(zk, layout, watching),
    zk.exists(layout.switchover.request, watching),
  ]);
  return {
    pause,
    leader,
    first: election.queue[0],
    isPublished: Boolean(leader && election.leader),
  };
}

/**
 * Creates the pause node, if the latch node and any published information of `first` still exist, and no
 * switchover was requested. A transaction cannot check that a node is missing, so it creates and
 * deletes the request node instead.
 */
async function attempt(
  zk: ZooKeeper,
  own: Pause & { id: string },
  { first, isPublished, layout, acl, signal }:
    & PauseOptions
    & Pick<ElectionState, "first" | "isPublished">,
): Promise<Obstacle> {
  const { request } = layout.switchover;
  const data = encodePause({ ...own, leader: first?.participant });
  const check: TransactionStep[] = first === undefined
    ? []
    : [joinPath(layout.latch, first.name), ...isPublished ? [layout.connectionInfo] : []]
      .map((path) => ({ kind: "check", path }));
  try {
    await zk.multi([
      ...check,
      { kind: "create", path: request, acl },
      { kind: "delete", path: request },
      { kind: "create", path: layout.pause, data, acl },
    ], { signal });
    return "changed";
  } catch (error) {
    // The outcome is unknown; the next read shows it.
    if (isZkError(error, "ConnectionLoss")) return "changed";
    if (!(error instanceof TransactionError)) throw error;
    if (error.code === "NodeExists" && error.step.path === request) return "switchover";
    if (error.code === "NodeExists" || error.step.kind === "check") return "changed";
    throw error;
  }
}

async function createParents(
  zk: ZooKeeper,
  { pause, switchover }: ElectionLayout,
  options: { acl: readonly Acl[]; signal: AbortSignal },
): Promise<void> {
  for (const path of [parentPath(pause), parentPath(switchover.request)]) {
    await retryOnConnectionLoss(() => zk.createPath(path, options), options);
  }
}
