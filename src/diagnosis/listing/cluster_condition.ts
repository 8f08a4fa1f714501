import { joinPath, type NodeData } from "#zookeeper";
import { stateLayout } from "../../state/layout.ts";
import type { BoundedReads } from "./bounded_reads.ts";
import type { ClusterKind } from "./cluster_parts.ts";
import {
  CorruptLeaderInformationError,
  decodeLeaderInformation,
  type PublishedLeader,
} from "../../election/leader_format.ts";
import { latchQueue } from "../../election/latch_order.ts";
import { electionLayout } from "../../election/layout.ts";
import { isPublisher } from "../../election/candidates.ts";
import { isRetired } from "../../election/retirement.ts";

/** The number of registered masters and of state entries. */
export interface ClusterSize {
  masters: number;
  entries: number;
}

/** The condition of a cluster. */
export type ClusterCondition =
  /** A leader is published, and its session is the first in the queue. */
  | { kind: "alive"; leader: PublishedLeader } & ClusterSize
  /** There are masters, but no leader. */
  | { kind: "no-leader" } & ClusterSize
  /** Only persistent nodes exist. */
  | { kind: "dead"; isRetired?: true } & ClusterSize
  /** A cluster of Flink or another program; its published leader is assumed to be active. */
  | { kind: "flink"; leader: PublishedLeader | undefined };

/** Reads the condition of the cluster at a path. */
export async function readCondition(
  reads: BoundedReads,
  { path, kind }: { path: string; kind: ClusterKind },
): Promise<ClusterCondition> {
  if (kind === "flink") return { kind, leader: await readFlinkLeader(reads, path) };
  const nodes = await readNodes(reads, path);
  if (conditionOf(nodes).kind === "dead") {
    const mark = await reads.data(electionLayout(path).masters);
    if (mark && isRetired(mark)) {
      return { kind: "dead", isRetired: true, masters: 0, entries: nodes.entries };
    }
  }
  if (nodes.leader === undefined || nodes.isFirst) return conditionOf(nodes);
  // The leader may have changed between two reads.
  return conditionOf(await readNodes(reads, path));
}

interface OwnNodes extends ClusterSize {
  candidates: readonly bigint[];
  leader: PublishedLeader | undefined;
  /** Whether the session that published the leader is the first in the queue. */
  isFirst: boolean;
}

async function readNodes(reads: BoundedReads, path: string): Promise<OwnNodes> {
  const layout = electionLayout(path);
  const [candidates, registrations, information, entries] = await Promise.all([
    ownersBelow(reads, layout.latch, (children) => latchQueue(children).candidates),
    ownersBelow(reads, layout.masters),
    reads.data(layout.connectionInfo),
    reads.stat(stateLayout(path).entries),
  ]);
  const masters = registrations.filter(isSession).length;
  const leader = currentLeader(information);
  const isFirst = isPublisher(candidates[0], information?.stat.ephemeralOwner);
  return { candidates, masters, entries: entries?.numChildren ?? 0, leader, isFirst };
}

function conditionOf({ candidates, leader, isFirst, ...size }: OwnNodes): ClusterCondition {
  if (leader !== undefined && isFirst) return { kind: "alive", leader, ...size };
  const hasMasters = size.masters > 0 || candidates.some(isSession);
  return { kind: hasMasters ? "no-leader" : "dead", ...size };
}

async function ownersBelow(
  reads: BoundedReads,
  parent: string,
  choose: (children: readonly string[]) => readonly string[] = (children) => children,
): Promise<bigint[]> {
  return await reads.owners(parent, choose(await reads.children(parent) ?? []));
}

// Flink before 1.14 stores the information in the lock node itself.
async function readFlinkLeader(
  reads: BoundedReads,
  path: string,
): Promise<PublishedLeader | undefined> {
  const lock = joinPath(joinPath(path, "leader"), "rest_server_lock");
  const nodes = [electionLayout(path).connectionInfo, lock];
  const [current, former] = await Promise.all(nodes.map((node) => reads.data(node)));
  return currentLeader(current) ?? currentLeader(former);
}

function currentLeader(node: NodeData | undefined): PublishedLeader | undefined {
  if (node === undefined || !isSession(node.stat.ephemeralOwner)) return undefined;
  try {
    return decodeLeaderInformation(node.data);
  } catch (error) {
    if (!(error instanceof CorruptLeaderInformationError)) throw error;
  }
}

function isSession(owner: bigint): boolean {
  return owner !== 0n;
}
