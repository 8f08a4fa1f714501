import type { Acl } from "../../wire/records.ts";
import { Node } from "./node.ts";
import { lastName, ownString, parentPath } from "./paths.ts";
import type { NodeChange } from "./transaction.ts";
import type { Tree } from "./tree.ts";

/** The id and time of a transaction. */
export interface TransactionHeader {
  readonly zxid: bigint;
  readonly timeMs: bigint;
}

/**
 * A changed node, for its watchers; with the ACLs at the time of the change, which decide who may
 * be notified.
 */
export interface ChangedNode {
  readonly kind: "created" | "deleted" | "dataChanged";
  readonly path: string;
  readonly acl: readonly Acl[];
  /** The ACL of the parent, whose list of children has changed. */
  readonly parentAcl: readonly Acl[];
}

/** An applied change. */
export interface AppliedChange {
  /** Undefined if there are no watches for this kind of change. */
  readonly changed?: ChangedNode;
  /** Reverts the change; later changes must have been reverted before. */
  undo(): void;
}

const NOTHING: AppliedChange = { undo: () => {} };

/**
 * Applies a change to the tree. During the replay after a snapshot that was taken while writes went
 * on, the tree may be ahead of the change: if the node is missing, a later change has deleted it.
 */
export function applyChange(
  tree: Tree,
  change: NodeChange,
  header: TransactionHeader,
): AppliedChange {
  switch (change.kind) {
    case "create":
      return create(tree, change, header);
    case "delete":
      return removeNode(tree, change.path, header);
    case "setData":
      return setData(tree, change, header);
    case "setAcl":
      return setAcl(tree, change);
  }
}

type ChangeOf<K> = Extract<NodeChange, { kind: K }>;

function create(
  tree: Tree,
  { path, data, acl, owner, childrenCreated }: ChangeOf<"create">,
  header: TransactionHeader,
): AppliedChange {
  const parent = tree.find(parentPath(path));
  if (parent === undefined) return NOTHING;
  const name = ownString(lastName(path));
  const { childrenCreated: childrenCreatedBefore, pzxid } = parent;
  const node = new Node({ name, data, acl: tree.acls.share(acl), owner, ...header });
  tree.attach(node, parent);
  parent.childrenCreated = childrenCreated;
  parent.pzxid = header.zxid;
  return {
    changed: { kind: "created", path, acl: node.acl.list, parentAcl: parent.acl.list },
    undo() {
      tree.detach(node);
      parent.childrenCreated = childrenCreatedBefore;
      parent.pzxid = pzxid;
    },
  };
}

/**
 * Deletes a node. During a replay the node may be missing already; then only the parent is updated.
 */
export function removeNode(tree: Tree, path: string, { zxid }: TransactionHeader): AppliedChange {
  const parent = tree.find(parentPath(path));
  if (parent === undefined) return NOTHING;
  const { pzxid } = parent;
  const node = parent.children?.get(lastName(path));
  parent.pzxid = zxid;
  if (node === undefined) return NOTHING;
  tree.detach(node);
  return {
    changed: { kind: "deleted", path, acl: node.acl.list, parentAcl: parent.acl.list },
    undo() {
      tree.attach(node, parent);
      parent.pzxid = pzxid;
    },
  };
}

function setData(
  tree: Tree,
  { path, data, version }: ChangeOf<"setData">,
  { zxid, timeMs }: TransactionHeader,
): AppliedChange {
  const node = tree.find(path);
  if (node === undefined) return NOTHING;
  const { data: dataBefore, version: versionBefore, mzxid, mtime } = node;
  tree.setData(node, data);
  node.version = version;
  node.mzxid = zxid;
  node.mtime = timeMs;
  const { list } = node.acl;
  return {
    changed: { kind: "dataChanged", path, acl: list, parentAcl: list },
    undo() {
      tree.setData(node, dataBefore);
      node.version = versionBefore;
      node.mzxid = mzxid;
      node.mtime = mtime;
    },
  };
}

function setAcl(tree: Tree, { path, acl, version }: ChangeOf<"setAcl">): AppliedChange {
  const node = tree.find(path);
  if (node === undefined) return NOTHING;
  const { acl: aclBefore, aversion } = node;
  tree.setAcl(node, tree.acls.share(acl));
  node.aversion = version;
  return {
    undo() {
      tree.setAcl(node, aclBefore);
      node.aversion = aversion;
    },
  };
}
