import { answering, type ClusterSnapshot } from "../snapshot.ts";
import { listedInFull } from "../../base/text/phrases.ts";
import { byText } from "./finding.ts";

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
  if (blind.length === 0) return undefined;
  const all = byText(
    blind,
    ({ status }) => status.stateAccess?.problem ?? "the reason is not known",
  );
  const problem = all.map(({ names, text }) => all.length > 1 ? `on ${names}, ${text}` : text);
  return { names: listedInFull(blind.map(({ name }) => name)), problem: problem.join("; ") };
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
