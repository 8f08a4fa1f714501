/**
 * A retired service is meant to have no master. The mark is the data of the parent of the registrations, and counts
 * only until one of its children changes, so that no master has to remove it.
 * @module
 */
import { type NodeData, orGone, type ZooKeeper } from "#zookeeper";
import type { ElectionLayout } from "./layout.ts";

const MARK = "retired";

export async function markRetired(
  zk: ZooKeeper,
  { layout, signal }: { layout: ElectionLayout; signal: AbortSignal },
): Promise<void> {
  await orGone(zk.setData(layout.masters, new TextEncoder().encode(MARK), { signal }));
}

export function isRetired({ data, stat }: NodeData): boolean {
  return new TextDecoder().decode(data) === MARK && stat.mzxid > stat.pzxid;
}
