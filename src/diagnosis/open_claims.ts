/** What a snapshot says about former leaders that may still hold the service. */
import type { AwaitedClaim } from "../supervisor/fencing/status.ts";
import { answering, type ClusterSnapshot, type OpenClaim, seenElection } from "./snapshot.ts";
import { isSameName } from "./text.ts";

export type ClaimWait = AwaitedClaim & { elected: string };

/** The agent that a master has loaded, or else that of the configuration. */
export function fenceAgent(snapshot: ClusterSnapshot): string | undefined {
  return answering(snapshot).find(({ status }) => status.fencing)?.status.fencing?.agent ??
    snapshot.fenceAgent;
}

export function claimWait(snapshot: ClusterSnapshot): ClaimWait | undefined {
  const master = answering(snapshot).find(({ status }) => status.awaitedClaim);
  return master && { ...master.status.awaitedClaim!, elected: master.name };
}

/** The master for which a leader waits, or will wait. ZooKeeper also shows it between two turns, and during a pause. */
export function possibleHolder(snapshot: ClusterSnapshot): string | undefined {
  const isAwaited = ({ participant, unreleased }: OpenClaim): boolean => {
    const { status } = answering(snapshot).find(({ name }) => isSameName(name, participant)) ?? {};
    const isFirst = snapshot.election.queue?.[0]?.participant === participant;
    if (status?.role === "leader" || isFirst && mayReport(participant, snapshot)) return false;
    if (status && status.role !== "starting") {
      return Boolean(status.command?.unfinished ?? status.fencing?.doubt);
    }
    return unreleased !== undefined || fenceAgent(snapshot) !== undefined;
  };
  return claimWait(snapshot)?.master ??
    seenElection(snapshot)?.claims?.find(isAwaited)?.participant;
}

/** The cleanups that only their claims report. A running master knows better, because a note outlasts a reboot. */
export function notedCleanups(snapshot: ClusterSnapshot): { name: string; reason: string }[] {
  return (seenElection(snapshot)?.claims ?? []).flatMap(({ participant: name, unreleased }) =>
    unreleased === undefined || mayReport(name, snapshot) ? [] : [{ name, reason: unreleased }]
  );
}

/** False if that master is known not to answer, or has not finished its start. */
export function mayReport(master: string, { masters }: ClusterSnapshot): boolean {
  const { answer } = masters.find(({ name }) => isSameName(name, master)) ?? {};
  return answer?.kind === "master" ? answer.status.role !== "starting" : answer?.kind === "unasked";
}
