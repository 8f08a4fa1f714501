import { answering, type ClusterSnapshot } from "../snapshot.ts";
import { listed } from "../../base/text/phrases.ts";

/**
 * Names the standbys that cannot read the storage of the leader; undefined if there are none. `isNeeded`: those
 * that would miss something, because there are entries or a leader requires some.
 */
export function blindStandbys(
  snapshot: Pick<ClusterSnapshot, "masters">,
  { isNeeded }: { isNeeded: boolean },
): { names: string; problem: string } | undefined {
  const blind = answering(snapshot).filter(({ status: { role, stateAccess } }) =>
    role === "standby" && stateAccess?.kind === "unreadable" && stateAccess.isNeeded === isNeeded
  );
  const [first] = blind;
  if (first === undefined) return undefined;
  // The others usually have the same problem.
  const problem = first.status.stateAccess?.problem ?? "the reason is not known";
  return { names: listed(blind.map(({ name }) => name)), problem };
}

/**
 * What to know about standbys that cannot read the storage while it holds no state. Many commands never use the
 * state, so this is not a problem.
 */
export function sharingNote(snapshot: Pick<ClusterSnapshot, "masters">): string | undefined {
  const blind = blindStandbys(snapshot, { isNeeded: false });
  return blind &&
    `${blind.names} cannot read the high-availability.storageDir of the leader; ` +
      "share it among all masters before your command uses the state of masterd";
}
