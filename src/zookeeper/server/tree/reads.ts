import type { ValueOf } from "../../wire/codec.ts";
import { ErrorCode, OpCode, Permission } from "../../wire/constants.ts";
import type { MultiPart, MultiReply } from "../../wire/multi.ts";
import type { pathWatchRequest, Stat } from "../../wire/records.ts";
import { allows, maskedAcl } from "./acls.ts";
import { type Node, pathOf, statOf } from "./node.ts";
import type { Reply, Requester } from "./requests.ts";
import { subtree, type Tree } from "./tree.ts";
import { Watch, type Watcher, type Watches } from "./watches.ts";

const STATISTICS = "zookeeper_stats";
const QUOTA_PATH = "/zookeeper/quota";
const encoder = new TextEncoder();

/** What a read needs: the tree, the requester, and the connection that its watches notify. */
export interface ReadContext {
  readonly tree: Tree;
  readonly watches: Watches;
  readonly requester: Requester;
  readonly watcher: Watcher;
  /** The newest transaction. */
  readonly zxid: bigint;
}

type PathWatch = ValueOf<typeof pathWatchRequest>;
type Reader = (body: never, context: ReadContext) => Reply;

const MAX_READ_LENGTH = 64 * 1024 * 1024;
const NO_NODE: Reply = { error: ErrorCode.NoNode };
const NO_AUTH: Reply = { error: ErrorCode.NoAuth };

/** The functions that execute operations that read nodes. */
export const READ_HANDLERS: ReadonlyMap<number, Reader> = new Map<number, Reader>([
  [OpCode.exists, exists],
  [OpCode.getData, getData],
  [OpCode.getChildren, getChildren],
  [OpCode.getChildren2, getChildren],
  [OpCode.getACL, getAcl],
  [OpCode.getAllChildrenNumber, getAllChildrenNumber],
  [OpCode.getEphemerals, getEphemerals],
  [OpCode.multiRead, multiRead],
]);

/** Needs no permission; sets a watch also if the node does not exist. */
function exists({ path, watch }: PathWatch, { tree, watches, watcher }: ReadContext): Reply {
  if (path.includes("\0")) return { error: ErrorCode.BadArguments };
  if (watch) watches.add(path, watcher, Watch.data);
  const node = tree.find(path);
  return node === undefined ? NO_NODE : { error: 0, body: { stat: currentStat(node, tree) } };
}

function getData({ path, watch }: PathWatch, context: ReadContext): Reply {
  const { tree, watches, watcher } = context;
  return readNode(path, context, (node) => {
    if (watch) watches.add(path, watcher, Watch.data);
    const counted = quotaStatistics(node, tree);
    return { data: counted ?? node.data, stat: statOf(node, counted?.length) };
  });
}

function getChildren({ path, watch }: PathWatch, context: ReadContext): Reply {
  const { tree, watches, watcher } = context;
  return readNode(path, context, (node) => {
    if (watch) watches.add(path, watcher, Watch.children);
    return { children: [...node.children?.keys() ?? []], stat: currentStat(node, tree) };
  });
}

/**
 * Clients without admin permission do not see password hashes, from which passwords could be
 * guessed.
 */
function getAcl({ path }: { path: string }, context: ReadContext): Reply {
  const { tree, requester: { identities } } = context;
  return readNode(path, context, (node) => {
    const { list } = node.acl;
    const acl = allows(list, Permission.admin, identities) ? list : maskedAcl(list);
    return { acl, stat: currentStat(node, tree) };
  }, Permission.read | Permission.admin);
}

/** Counts all descendants; takes time in proportion to their number. */
function getAllChildrenNumber({ path }: { path: string }, context: ReadContext): Reply {
  return readNode(path, context, (node) => {
    let count = -1;
    for (const _ of subtree(node)) count++;
    return { count };
  });
}

/** The prefix is compared as text, not by path components. */
function getEphemerals(
  { path: prefix }: { path: string },
  { tree, requester }: ReadContext,
): Reply {
  const isAll = ["", "/"].includes(prefix.trim());
  const paths = Array.from(tree.ephemeralsOf(requester.sessionId), pathOf);
  const found = isAll ? paths : paths.filter((path) => path.startsWith(prefix));
  return { error: 0, body: { paths: found } };
}

/**
 * Each read succeeds or fails independently, and sets no watch. The whole request fails if the
 * reply would be too long: a small request can read a large node thousands of times.
 */
function multiRead(parts: readonly MultiPart[], context: ReadContext): Reply {
  const body: MultiReply[] = [];
  let length = 0;
  for (const { operation, body: { path } } of parts) {
    const request = { path, watch: false };
    switch (operation) {
      case "getData":
        body.push(partReply("data", getData(request, context)));
        break;
      case "getChildren":
        body.push(partReply("children", getChildren(request, context)));
        break;
      default:
        return { error: ErrorCode.MarshallingError };
    }
    length += lengthOf(body.at(-1)!);
    if (length > MAX_READ_LENGTH) return { error: ErrorCode.MarshallingError };
  }
  return { error: 0, body };
}

function lengthOf(reply: MultiReply): number {
  switch (reply.kind) {
    case "data":
      return reply.data?.length ?? 0;
    case "children":
      return reply.children.reduce((length, name) => length + name.length, 0);
    default:
      return 0;
  }
}

function partReply(kind: "data" | "children", { error, body }: Reply): MultiReply {
  return error === 0 ? { kind, ...body as object } as MultiReply : { kind: "error", error };
}

function readNode(
  path: string,
  { tree, requester }: ReadContext,
  read: (node: Node) => unknown,
  permission: number = Permission.read,
): Reply {
  const node = tree.find(path);
  if (node === undefined) return NO_NODE;
  if (!allows(node.acl.list, permission, requester.identities)) return NO_AUTH;
  return { error: 0, body: read(node) };
}

function currentStat(node: Node, tree: Tree): Stat {
  return statOf(node, quotaStatistics(node, tree)?.length);
}

/**
 * The statistics of a quota, counted when they are read: the data of
 * `/zookeeper/quota/a/zookeeper_stats` is `count=3,bytes=17` for the subtree `/a`. Limits are not
 * enforced, as by default in ZooKeeper 3.8.
 */
function quotaStatistics(node: Node, tree: Tree): Uint8Array | undefined {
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
