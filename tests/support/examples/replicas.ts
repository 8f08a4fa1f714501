/** Masters with a replica of DRBD, for the snapshots of snapshots.ts. */

import type { ClusterSnapshot } from "../../../src/diagnosis/snapshot.ts";
import type { DrbdStatus } from "../../../src/supervisor/drbd/status.ts";
import { LEADER, master, reports } from "./snapshots.ts";

const IN_SYNC: DrbdStatus = {
  ...{ resource: "r0", role: "Secondary", peerRole: "Primary", connection: "Connected" },
  ...{ disk: "UpToDate", peerDisk: "UpToDate", isCurrent: true, survivesPeer: true },
};
export const ALONE = { connection: "WFConnection", peerRole: "Unknown", peerDisk: "DUnknown" };
export const STALE = { isCurrent: false, survivesPeer: false, problem: "it is behind" };

export function replica(drbd: Partial<DrbdStatus>): ReturnType<typeof reports> {
  const barred = drbd.problem &&
    { cannotLead: drbd.problem, fitness: { kind: "barred", code: "replica" } as const };
  return reports({ status: { drbd: { ...IN_SYNC, ...drbd }, ...barred } });
}

export function withReplicas(
  leader: Partial<DrbdStatus>,
  standby: Partial<DrbdStatus>,
): Partial<ClusterSnapshot> {
  const drbd = { ...IN_SYNC, role: "Primary", peerRole: "Secondary", ...leader };
  const answer = LEADER.answer as ReturnType<typeof reports>;
  const first = { ...LEADER, answer: { ...answer, status: { ...answer.status, drbd } } };
  return { masters: [first, master("b:8081", replica(standby))] };
}
