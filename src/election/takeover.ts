import { ChangeListener, retryOnConnectionLoss, type Watcher, type ZooKeeper } from "zookeeper";
import type { Logger } from "../base/log/logger.ts";
import { readCandidates } from "./candidates.ts";
import type { FailsafeMember, Obstacle } from "./failsafe/member.ts";
import { type FailsafeRecord, readRecord } from "./failsafe/record.ts";
import { type LatchNode, LatchNodeGoneError, type LatchOptions, waitForTurn } from "./latch.ts";
import type { ElectionLayout } from "./layout.ts";
import { findMaintenance, MaintenanceError, readMaintenance } from "./maintenance.ts";
import { readPausedLeader } from "./pause.ts";
import type { Eligibility } from "./queue_place.ts";
import { readRegistrations } from "./registration.ts";
import { notifyAt } from "./switchover/candidate.ts";

export interface TakeoverOptions extends LatchOptions {
  layout: ElectionLayout;
  participant: string;
  member?: FailsafeMember;
  eligibility?: Eligibility;
  logger: Logger;
}

/** The first candidate must not lead, and goes to the end of the queue for one that may. */
export class YieldError extends Error {
  override readonly name = "YieldError";
}

interface Restrictions {
  pause: { leader?: string } | undefined;
  record: FailsafeRecord | undefined;
}

/**
 * Waits until the node is first, and neither a pause nor failsafe mode keeps it from leading.
 * @throws {YieldError | MaintenanceError | LatchNodeGoneError}
 */
export async function waitForTakeover(
  zk: ZooKeeper,
  node: LatchNode,
  options: TakeoverOptions,
): Promise<void> {
  const { logger, signal } = options;
  // Read after the queue: when the former leader's node is gone, all that was written before that
  // is visible, too.
  const readNext = () => readRestrictions(zk, options);
  let obstacle = obstacleOf(await waitForTurn(zk, node, { ...options, readNext }), options);
  if (obstacle === undefined) return;
  logger.warn(`not taking over because ${obstacle.reason}`);
  using changes = new ChangeListener(zk);
  const watching = { ...options, watch: changes.notify };
  while (true) {
    changes.reset();
    const [restrictions, followers] = await retryOnConnectionLoss(
      () => Promise.all([readRestrictions(zk, watching), readFollowers(zk, node, watching)]),
      { signal },
    );
    obstacle = obstacleOf(restrictions, options);
    if (obstacle === undefined) return;
    const preferred = obstacle.yieldsTo.find((name) => followers.includes(name));
    if (preferred !== undefined) throw new YieldError(preferred);
    using _ = notifyAt(changes, obstacle.until);
    await changes.next(signal);
  }
}

async function readRestrictions(
  zk: ZooKeeper,
  { layout, participant, member, eligibility, watch, signal }: TakeoverOptions & {
    watch?: Watcher;
  },
): Promise<Restrictions> {
  const [pause, failsafe, maintenance] = await Promise.all([
    readPausedLeader(zk, layout.pause, { watch, signal }),
    member && readRecord(zk, layout.failsafe, { watch, signal }),
    eligibility && readMaintenance(zk, { layout, watch, signal }),
  ]);
  if (findMaintenance(maintenance, participant)) throw new MaintenanceError();
  return { pause, record: failsafe?.record };
}

function obstacleOf(
  { pause, record }: Restrictions,
  { participant, member }: TakeoverOptions,
): Obstacle | undefined {
  if (pause === undefined) return member?.elect(record);
  if (pause.leader === participant) {
    const obstacle = member?.elect(record);
    // The others would yield to this master again.
    return obstacle && { ...obstacle, yieldsTo: [] };
  }
  member?.standBy();
  return { reason: "failovers are paused", yieldsTo: pause.leader ? [pause.leader] : [] };
}

/** The candidates after this one, up to one of an older version or another program, which would not yield. */
async function readFollowers(
  zk: ZooKeeper,
  node: LatchNode,
  { layout, watch, signal }: TakeoverOptions & { watch: Watcher },
): Promise<string[]> {
  const [[first, ...others], masters] = await Promise.all([
    readCandidates(zk, layout, { watch, signal }),
    readRegistrations(zk, layout.masters, { watch, signal }),
  ]);
  if (first?.name !== node.name) throw new LatchNodeGoneError(`${node.path} was deleted`);
  const sessions = new Set(masters.filter((one) => one.memberId).map(({ owner }) => owner));
  const end = others.findIndex(({ owner }) => !sessions.has(owner));
  return others.slice(0, end < 0 ? undefined : end).map(({ participant }) => participant);
}
