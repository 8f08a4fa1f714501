import { joinPath, type ZooKeeper } from "#zookeeper";
import { invariant } from "../../base/invariant.ts";
import type { Logger } from "../../base/log/logger.ts";
import { monotonicNow } from "../../base/clock.ts";
import { type Candidate, readCandidates } from "../candidates.ts";
import type { ElectionLayout } from "../layout.ts";
import { readPausedLeader } from "../pause.ts";
import { readRegistrations } from "../registration.ts";
import type { FailsafeMember } from "./member.ts";
import { encodeRecord, type FailsafeRecord, isSameMember, readRecord } from "./record.ts";
import { keepWatching, type Watching } from "../watch_loop.ts";

export interface AttestationOptions {
  layout: ElectionLayout;
  member: FailsafeMember;
  logger: Logger;
}

/** ZooKeeper answers a session in order, so the requests of a failover go first. */
const CHECK_DELAY_MS = 100;
const RETRY_MS = 1000;

/**
 * Follows the record, and ends the last leadership for a candidate that is not a member: rule 7 of the proof in
 * promises.ts. This does not depend on a candidacy, so it works in maintenance and during a cool-down, too. Runs
 * until the signal aborts or the session ends. Never rejects.
 */
export async function attestWhenNeeded(
  zk: ZooKeeper,
  options: AttestationOptions,
  signal: AbortSignal,
): Promise<void> {
  const { member } = options;
  // Without ZooKeeper, the leader needs this master's promises, and nobody can take over.
  const unsubscribe = zk.onStateChange(() => member.isAttesting = false);
  await keepWatching(zk, async (round) => {
    await zk.connected({ signal });
    round.wakeAt(await update(zk, options, round));
  }, {
    settleMs: () => CHECK_DELAY_MS,
    // A conflict, or a problem that the campaign reports.
    onError: () => member.isAttesting = false,
    signal,
  });
  member.isAttesting = false;
  unsubscribe();
}

/** Returns when to update again at the latest. */
async function update(
  zk: ZooKeeper,
  options: AttestationOptions,
  watching: Watching,
): Promise<number | undefined> {
  const { layout, member, logger } = options;
  const { record, version } = await readRecord(zk, layout.failsafe, watching);
  const nextAt = member.observe(record);
  // After the record: a stranger that is first now shows that the latch node of its writer is gone.
  const first = record?.members.some((one) => isSameMember(one, member))
    ? await readExcludedCandidate(zk, { layout, record }, watching)
    : undefined;
  member.isAttesting = first !== undefined && !member.isLeading;
  if (first === undefined) return nextAt;
  if (member.isLeading) return monotonicNow() + RETRY_MS;
  const bond = member.bond(record);
  if (bond !== undefined) return bond.until;
  invariant(version !== undefined, "an attestation checks the version of the record");
  const data = encodeRecord({ ...record!, members: [], note: member.note });
  await zk.multi([
    { kind: "check", path: joinPath(layout.latch, first.name) },
    { kind: "setData", path: layout.failsafe, data, version },
  ], { signal: watching.signal });
  logger.info("attested that the former leader has no more promises of this master", {
    leader: record!.leader,
    next: first.participant,
  });
}

/** The first candidate, if only the record keeps it from leading. */
async function readExcludedCandidate(
  zk: ZooKeeper,
  { layout, record }: { layout: ElectionLayout; record: FailsafeRecord },
  watching: Watching,
): Promise<Candidate | undefined> {
  if (await zk.exists(layout.connectionInfo, watching)) return undefined;
  const [[first], masters] = await Promise.all([
    readCandidates(zk, layout, watching),
    readRegistrations(zk, layout.masters, watching),
  ]);
  const master = masters.find(({ owner }) => owner === first?.owner);
  if (master?.memberId === undefined) return undefined;
  if (record.members.some((one) => isSameMember(one, master))) return undefined;
  const pause = await readPausedLeader(zk, layout.pause, watching);
  return pause === undefined || pause.leader === master.participant ? first : undefined;
}
