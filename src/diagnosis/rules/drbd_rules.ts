/** Findings about the DRBD resource of masterd.jobmanager.drbd. */

import { listedInFull } from "../../base/text/phrases.ts";
import { hasData, isConnected, isInSync } from "../../supervisor/drbd/rule.ts";
import { discardAdvice, type DrbdStatus } from "../../supervisor/drbd/status.ts";
import {
  answering,
  type ClusterSnapshot,
  isConnected as hasZooKeeper,
  seenElection,
} from "../snapshot.ts";
import type { MasterStatus } from "../collect/master_status.ts";
import { eachOnce, type Rule, rule, some, WAIT } from "./finding.ts";

interface Reported extends DrbdStatus {
  name: string;
  status: MasterStatus;
}

export const DRBD_OUTAGE_RULES: readonly Rule[] = [
  rule({
    name: "drbd-blocked",
    severity: "critical",
    isTransient: true,
    when: (snapshot) => replicasOf(snapshot).find(({ isSuspended }) => isSuspended),
    sentence: (replica) =>
      `Writes to ${replica.resource} are blocked on ${replica.name}` +
      (isConnected(replica) || hasZooKeeper(replica.status)
        ? ` (${stateText(replica)})`
        : ", because it reaches neither its peer nor ZooKeeper"),
    advice: (replica) =>
      isConnected(replica) || hasZooKeeper(replica.status)
        ? `${WAIT} read the log of that master, and \`journalctl -k -g drbd\` on its host`
        : "Repair the replication link or ZooKeeper; either one lets the writes continue",
    explains: ["drbd-degraded", "disk-stalled"],
  }),
  rule({
    name: "drbd-split-brain",
    severity: "critical",
    includesMaintenance: true,
    isTransient: true,
    when: (snapshot) => {
      const diverged = replicasOf(snapshot).filter((one) =>
        one.hasOwnChanges && hasData(one) && !isConnected(one)
      );
      return diverged.length > 1 ? diverged : undefined;
    },
    sentence: (replicas) => {
      const current = replicas.find(({ isCurrent }) => isCurrent);
      return `${replicas[0]!.resource} has a split brain: ${
        listedInFull(replicas.map(({ name }) => name))
      } each have writes that the other lacks, so no failover is possible` +
        (current ? `; masterd uses the replica of ${current.name}` : "");
    },
    advice: ([first]) => `Save what you need of both. ${discardAdvice(first!.resource)}`,
    explains: ["drbd-degraded"],
  }),
  rule({
    name: "drbd-no-replica",
    kind: "no-leader",
    severity: "critical",
    isTransient: true,
    // A master that does not answer here may lead.
    when: (snapshot) => {
      const replicas = replicasOf(snapshot);
      const isStuck = seenElection(snapshot)?.queue?.length === 0 &&
        replicas.every(({ isCurrent }) => !isCurrent);
      return isStuck ? some(replicas) : undefined;
    },
    sentence: (replicas) =>
      `There is no leader, because no running master is known to have current data: ${
        problemsOf(replicas)
      }`,
    advice: (replicas) => eachOnce((some(replicas.filter(hasData)) ?? replicas).map(adviceOf)),
    explains: ["no-leader", "drbd-degraded"],
  }),
];

const DEGRADED: Rule = rule({
  name: "drbd-degraded",
  traits: ["first-copy"],
  kind: "master-not-ready",
  severity: "warning",
  isTransient: true,
  when: (snapshot) => {
    const replicas = replicasOf(snapshot);
    // maintenance-without-reserve says the same, and pages nobody.
    if (snapshot.hasStoppedMasterInMaintenance && !replicas.some(usesPeerDisk)) return undefined;
    // Before the first promotion there is no record, and a stopped program writes nothing.
    const isWritten = replicas.some(({ role }) => role === "Primary");
    // An unsafe setting prevents the proof, and has its own finding.
    const isDegraded = replicas.some((one) =>
      !isInSync(one) || isWritten && !one.survivesPeer && !one.unsafe
    );
    return isDegraded ? replicas : undefined;
  },
  sentence: (replicas) => {
    const view = replicas.find(({ role }) => role === "Primary") ?? replicas[0]!;
    const stale = replicas.filter(({ isCurrent }) => !isCurrent);
    return `No failover is possible: ${view.resource} ${conditionOf(replicas)} ` +
      `(${stateText(view)} on ${view.name})${stale.length > 0 ? `; ${problemsOf(stale)}` : ""}`;
  },
  advice: (replicas) => {
    const { resource } = replicas[0]!;
    if (replicas.some(isResynchronizing)) {
      return "Wait for its end, and stop neither host until then";
    }
    if (replicas.every(isInSync)) {
      return `${WAIT} check that the masters reach ZooKeeper, and the web ports of each other`;
    }
    const dependent = replicas.find(usesPeerDisk);
    return (dependent
      ? `Keep the other host running, because ${dependent.name} uses its disk. `
      : "") +
      `Repair the host, its disk or the link, and run \`drbdadm adjust ${resource}\` on both hosts. ` +
      "`journalctl -k -g drbd` shows the cause";
  },
});

const UNSAFE: Rule = rule({
  name: "drbd-unsafe",
  severity: "warning",
  isLong: true,
  isTransient: true,
  when: (snapshot) => some(replicasOf(snapshot).filter(({ unsafe }) => unsafe?.length)),
  sentence: (replicas) =>
    `DRBD cannot fail over safely: ${
      replicas.flatMap(({ name, resource, unsafe = [] }) =>
        unsafe.map((problem) => `on ${name}, ${resource} ${problem}`)
      ).join("; ")
    }`,
  advice: () => "Correct that on each of those hosts",
});

const DIFFERS: Rule = rule({
  name: "drbd-differs",
  severity: "warning",
  // A block that changes while it is written can differ harmlessly.
  isTolerated: true,
  isTransient: true,
  when: (snapshot) =>
    replicasOf(snapshot).find((one) =>
      isInSync(one) && !isResynchronizing(one) && one.outOfSyncKib
    ),
  sentence: ({ resource, outOfSyncKib }) =>
    `drbdadm verify has found ${outOfSyncKib} KiB that differ between the replicas of ${resource}`,
  advice: ({ resource }) =>
    "Check both disks, and let the host with the sound one lead. To copy its blocks, run " +
    `\`drbdadm disconnect ${resource}\` and \`drbdadm connect ${resource}\` there`,
});

const UNUSED: Rule = rule({
  name: "drbd-unused",
  severity: "warning",
  // The program may use the device itself.
  isTolerated: true,
  when: (snapshot) =>
    replicasOf(snapshot).find(({ mounts = [], status: { role, units = [] } }) =>
      role === "leader" && units.every(({ state }) => state === "active") &&
      mounts.some(({ disk }) => disk) &&
      !mounts.some(({ isOnReplica }) => isOnReplica)
    ),
  sentence: ({ name, resource }) =>
    `No listed mount of ${name} rests on ${resource}, so DRBD does not replicate their data`,
  advice: ({ resource }) =>
    `Stop the program, move the data to the device of ${resource}, and correct /etc/fstab on both hosts`,
});

export const DRBD_WARNING_RULES: readonly Rule[] = [DEGRADED, UNSAFE, DIFFERS, UNUSED];

/** What the primary has yet to copy to its peer; undefined unless it does so. */
export function uncopiedKib(snapshot: ClusterSnapshot): number | undefined {
  return replicasOf(snapshot).find(({ role, connection }) =>
    role === "Primary" && connection === "SyncSource"
  )?.outOfSyncKib;
}

/** As in /proc/drbd. */
function stateText({ connection, disk, peerDisk }: DrbdStatus): string {
  return `${connection}, ${disk}/${peerDisk}`;
}

function replicasOf(snapshot: ClusterSnapshot): Reported[] {
  return answering(snapshot).flatMap(({ name, status }) =>
    status.drbd ? [{ ...status.drbd, name, status }] : []
  );
}

function usesPeerDisk(replica: DrbdStatus): boolean {
  return replica.role === "Primary" && !hasData(replica) && replica.peerDisk === "UpToDate";
}

function isResynchronizing({ connection }: DrbdStatus): boolean {
  return /Sync|BitMap/.test(connection);
}

function conditionOf(replicas: readonly Reported[]): string {
  if (replicas.every(isInSync)) return "is in sync, but the masters have not confirmed that yet";
  if (!replicas.some(isResynchronizing)) return "is not replicated";
  const percent = replicas.find(({ syncedPercent }) => syncedPercent !== undefined)?.syncedPercent;
  return `is resynchronizing${percent === undefined ? "" : `, ${Math.floor(percent)} % done`}`;
}

function problemsOf(replicas: readonly Reported[]): string {
  return replicas.map(({ name, problem }) => `on ${name}, ${problem}`).join("; ");
}

function adviceOf({ name, status }: Reported): string {
  return `For ${name}: ${status.cannotLeadAdvice ?? "read its log"}`;
}
