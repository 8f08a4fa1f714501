import { type Node, pathOf } from "./node.ts";
import { subtree, type Tree } from "./tree.ts";

const STATISTICS = "zookeeper_stats";
const QUOTA_PATH = "/zookeeper/quota";
const encoder = new TextEncoder();

/**
 * The statistics of a quota, counted when they are read: the data of
 * `/zookeeper/quota/a/zookeeper_stats` is `count=3,bytes=17` for the subtree `/a`. Limits are not
 * enforced, as by default in ZooKeeper 3.8.
 */
export function quotaStatistics(node: Node, tree: Tree): Uint8Array | undefined {
  if (node.name !== STATISTICS) return undefined;
  const prefix = `${QUOTA_PATH}/`;
  const path = pathOf(node);
  if (!path.startsWith(prefix)) return undefined;
  const counted = tree.find(path.slice(QUOTA_PATH.length, -STATISTICS.length - 1));
  return counted === undefined || counted === tree.root ? undefined : statisticsOf(counted);
}

function statisticsOf(counted: Node): Uint8Array {
  let count = 0;
  let bytes = 0;
  for (const node of subtree(counted)) {
    count++;
    bytes += node.dataLength;
  }
  return encoder.encode(`count=${count},bytes=${bytes}`);
}
