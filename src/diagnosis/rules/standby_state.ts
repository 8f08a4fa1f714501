import { answering, type ClusterSnapshot } from "../snapshot.ts";
import { listed } from "../../base/text/phrases.ts";

/** Standbys that cannot read the state, and why. */
export interface BlindStandbys {
  names: readonly string[];
  /** The problem of the first one; the others usually have the same. */
  problem: string;
}

/**
 * Returns the standbys that cannot read the storage of the leader; undefined if there are none. `isNeeded`: those
 * that would miss something, because there are entries or a leader requires some.
 */
export function blindStandbys(
  snapshot: Pick<ClusterSnapshot, "masters">,
  { isNeeded }: { isNeeded: boolean },
): BlindStandbys | undefined {
  const blind = answering(snapshot).filter(({ status: { role, stateAccess } }) =>
    role === "standby" && stateAccess?.kind === "unreadable" && stateAccess.isNeeded === isNeeded
  );
  const [first] = blind;
  if (first === undefined) return undefined;
  const problem = first.status.stateAccess?.problem ?? "the reason is not known";
  return { names: blind.map(({ name }) => name), problem };
}

/** `b:8081 and c:8081 cannot read the state of the leader: permission denied`. */
export function describeBlind({ names, problem }: BlindStandbys): string {
  return `${listed(names)} cannot read the state of the leader: ${problem}`;
}

/**
 * What to know about standbys that cannot read the storage while it holds no state. Many commands never use the
 * state, so this is not a problem.
 */
export function sharingNote(snapshot: Pick<ClusterSnapshot, "masters">): string | undefined {
  const blind = blindStandbys(snapshot, { isNeeded: false });
  return blind &&
    `${listed(blind.names)} cannot read the high-availability.storageDir of the leader; ` +
      "share it among all masters before your command uses the state of masterd";
}
