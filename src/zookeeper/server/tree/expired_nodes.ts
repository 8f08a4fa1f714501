import { ErrorCode } from "../../wire/constants.ts";
import { type Node, pathOf } from "./node.ts";
import { ownershipOf } from "./ephemeral_owner.ts";
import { type PreparedChange, refuse } from "./prepare.ts";
import type { Tree } from "./tree.ts";

/**
 * The paths of empty containers, and of TTL nodes that had no children and no changes for their
 * time to live.
 */
export function* findExpiredNodes(tree: Tree, nowMs: bigint): Generator<string> {
  for (const node of tree.passing) {
    if (isExpired(node, nowMs)) yield pathOf(node);
  }
}

/** The deletion of such a node, unless it is in use again. */
export function prepareExpiredDelete(
  tree: Tree,
  path: string,
  nowMs: bigint,
): Exclude<PreparedChange, { kind: "check" }> {
  const node = tree.find(path);
  if (node === undefined) return refuse(ErrorCode.NoNode);
  return isExpired(node, nowMs) ? { kind: "delete", path } : refuse(ErrorCode.BadVersion);
}

/**
 * The rules of ZooKeeper's ContainerManager: a container expires only after it has had children.
 */
function isExpired(node: Node, nowMs: bigint): boolean {
  if (node.childCount > 0) return false;
  const ownership = ownershipOf(node.owner);
  if (ownership.kind === "container") return node.childrenCreated > 0;
  return ownership.kind === "ttl" && nowMs - node.mtime > ownership.ttlMs;
}
