import type { ValueOf } from "../../wire/codec.ts";
import { CreateFlag, ErrorCode, nextVersion, OpCode, Permission } from "../../wire/constants.ts";
import type * as records from "../../wire/records.ts";
import type { Acl, createRequest } from "../../wire/records.ts";
import { aclLength, allows, storedAcl } from "./acls.ts";
import { CONTAINER_OWNER, NO_OWNER, ownershipOf, ttlOwner } from "./ephemeral_owner.ts";
import type { Node } from "./node.ts";
import { hasParent, isValidPath, parentPath, sequenceSuffix } from "./paths.ts";
import type { Requester } from "./requests.ts";
import type { NodeChange } from "./transaction.ts";
import type { Tree } from "./tree.ts";

/** The change that an operation on one node would make now, or its error code. */
export type PreparedChange =
  | NodeChange
  | { readonly kind: "check" }
  | { readonly kind: "refused"; readonly error: number };

/** The tree, the requester and the limits that a write is validated against. */
export interface PrepareContext {
  readonly tree: Tree;
  readonly requester: Requester;
  readonly areTtlNodesAllowed: boolean;
  /** Above this memory usage, writes that need more memory are rejected. */
  readonly maxTreeBytes: number;
}

// Locks and elections continue when the limit is reached: their nodes disappear with their
// sessions.
const EPHEMERAL_RESERVE = 0.1;

/** Whether the tree may grow; ephemeral nodes have a reserve. */
function hasMemory({ tree, maxTreeBytes }: PrepareContext, node: Pick<Node, "owner">): boolean {
  const reserve = isEphemeral(node) ? maxTreeBytes * EPHEMERAL_RESERVE : 0;
  return tree.memoryBytes < maxTreeBytes + reserve;
}

/**
 * The error when the memory limit is reached: every client knows it. Kazoo 2.8 fails to decode the
 * newer code QuotaExceeded.
 */
export const TREE_FULL = refuse(ErrorCode.SystemError);

/** A rejected request. */
export function refuse(error: number): Extract<PreparedChange, { kind: "refused" }> {
  return { kind: "refused", error };
}

type Preparer = (body: never, context: PrepareContext, operation: number) => PreparedChange;

/**
 * Each function checks in the same order as ZooKeeper's PrepRequestProcessor: this decides which
 * error the client gets.
 */
const PREPARERS: ReadonlyMap<number, Preparer> = new Map<number, Preparer>([
  [OpCode.create, prepareCreate],
  [OpCode.create2, prepareCreate],
  [OpCode.createContainer, prepareCreate],
  [OpCode.createTTL, prepareCreate],
  [OpCode.delete, prepareDelete],
  [OpCode.setData, prepareSetData],
  [OpCode.setACL, prepareSetAcl],
  [OpCode.check, prepareCheck],
]);

// Nodes that every server has cannot be deleted (ZKDatabase.isSpecialPath).
const SPECIAL_PATHS: ReadonlySet<string> = new Set([
  "/",
  "/zookeeper",
  "/zookeeper/quota",
  "/zookeeper/config",
]);

/** Validates an operation and returns its change, without applying it. */
export function prepareOperation(
  operation: number,
  body: unknown,
  context: PrepareContext,
): PreparedChange {
  const preparer = PREPARERS.get(operation);
  if (preparer === undefined) return refuse(ErrorCode.Unimplemented);
  return preparer(body as never, context, operation);
}

function prepareDelete(
  { path, version }: ValueOf<typeof records.pathVersionRequest>,
  { tree, requester }: PrepareContext,
): PreparedChange {
  if (!hasParent(path) || SPECIAL_PATHS.has(path)) return refuse(ErrorCode.BadArguments);
  const parent = tree.find(parentPath(path));
  if (parent === undefined) return refuse(ErrorCode.NoNode);
  if (!isAllowed(parent, Permission.delete, requester)) return refuse(ErrorCode.NoAuth);
  const node = tree.find(path);
  if (node === undefined) return refuse(ErrorCode.NoNode);
  if (!isVersion(version, node.version)) return refuse(ErrorCode.BadVersion);
  if (node.childCount > 0) return refuse(ErrorCode.NotEmpty);
  return { kind: "delete", path };
}

function prepareSetData(
  { path, data, version }: ValueOf<typeof records.setDataRequest>,
  context: PrepareContext,
): PreparedChange {
  const { tree, requester } = context;
  if (!isValidPath(path)) return refuse(ErrorCode.BadArguments);
  const node = tree.find(path);
  if (node === undefined) return refuse(ErrorCode.NoNode);
  if (!isAllowed(node, Permission.write, requester)) return refuse(ErrorCode.NoAuth);
  if (!isVersion(version, node.version)) return refuse(ErrorCode.BadVersion);
  const isGrowth = (data?.length ?? 0) > node.dataLength;
  if (isGrowth && !hasMemory(context, node)) return TREE_FULL;
  return { kind: "setData", path, data, version: nextVersion(node.version) };
}

function prepareSetAcl(
  { path, acl, version }: ValueOf<typeof records.setAclRequest>,
  context: PrepareContext,
): PreparedChange {
  const { tree, requester } = context;
  if (!isValidPath(path)) return refuse(ErrorCode.BadArguments);
  const stored = storedAcl(acl, requester.identities, requester.schemes);
  if (typeof stored === "number") return refuse(stored);
  const node = tree.find(path);
  if (node === undefined) return refuse(ErrorCode.NoNode);
  if (!isAllowed(node, Permission.admin, requester)) return refuse(ErrorCode.NoAuth);
  if (!isVersion(version, node.aversion)) return refuse(ErrorCode.BadVersion);
  if (isLargerAcl(stored, node, tree) && !hasMemory(context, node)) return TREE_FULL;
  return { kind: "setAcl", path, acl: stored, version: nextVersion(node.aversion) };
}

function prepareCheck(
  { path, version }: ValueOf<typeof records.pathVersionRequest>,
  { tree, requester }: PrepareContext,
): PreparedChange {
  if (!isValidPath(path)) return refuse(ErrorCode.BadArguments);
  const node = tree.find(path);
  if (node === undefined) return refuse(ErrorCode.NoNode);
  if (!isAllowed(node, Permission.read, requester)) return refuse(ErrorCode.NoAuth);
  return isVersion(version, node.version) ? { kind: "check" } : refuse(ErrorCode.BadVersion);
}

function isAllowed(node: Node, permission: number, { identities }: Requester): boolean {
  return allows(node.acl.list, permission, identities);
}

/** Whether the tree needs more memory after this change of an ACL. */
function isLargerAcl(acl: readonly Acl[], { acl: present }: Node, { acls }: Tree): boolean {
  const isNew = acls.share(acl).uses === 0;
  return isNew && (present.uses > 1 || aclLength(acl) > aclLength(present.list));
}

function isEphemeral({ owner }: Pick<Node, "owner">): boolean {
  return ownershipOf(owner).kind === "session";
}

/** A requested version of -1 matches any version. */
function isVersion(wanted: number, version: number): boolean {
  return wanted === -1 || wanted === version;
}

type CreateRequest = ValueOf<typeof createRequest> & { readonly ttlMs?: bigint };

const FLAGS: ReadonlySet<number> = new Set(Object.values(CreateFlag));
const TTL_FLAGS: ReadonlySet<number> = new Set([
  CreateFlag.persistentWithTtl,
  CreateFlag.persistentSequentialWithTtl,
]);
const SEQUENTIAL_FLAGS: ReadonlySet<number> = new Set([
  CreateFlag.persistentSequential,
  CreateFlag.ephemeralSequential,
  CreateFlag.persistentSequentialWithTtl,
]);
const EPHEMERAL_FLAGS: ReadonlySet<number> = new Set([
  CreateFlag.ephemeral,
  CreateFlag.ephemeralSequential,
]);

/**
 * Validates the four operations that create nodes. The flags decide whether the name gets a
 * sequence number; the operation, not the flags, decides whether the node is a container or has a
 * TTL.
 */
export function prepareCreate(
  request: CreateRequest,
  context: PrepareContext,
  operation: number,
): PreparedChange {
  const { path, flags } = request;
  const flagError = findFlagError(request, context, operation);
  if (flagError !== undefined) return refuse(flagError);
  if (!hasParent(path)) return refuse(ErrorCode.BadArguments);
  const { tree, requester } = context;
  const acl = storedAcl(request.acl, requester.identities, requester.schemes);
  if (typeof acl === "number") return refuse(acl);
  const parent = tree.find(parentPath(path));
  if (parent === undefined) return refuse(ErrorCode.NoNode);
  if (!isAllowed(parent, Permission.create, requester)) return refuse(ErrorCode.NoAuth);
  const whole = SEQUENTIAL_FLAGS.has(flags) ? path + sequenceSuffix(parent.childrenCreated) : path;
  const placeError = findPlaceError(whole, parent, tree);
  if (placeError !== undefined) return refuse(placeError);
  const owner = ownerOf(request, context, operation);
  if (!hasMemory(context, { owner })) return TREE_FULL;
  const childrenCreated = (parent.childrenCreated + 1) | 0;
  return { kind: "create", path: whole, data: request.data, acl, owner, childrenCreated };
}

/** Whether the flag creates a TTL node. */
export function isTtlFlag(flag: number): boolean {
  return TTL_FLAGS.has(flag);
}

function findFlagError(
  { flags, ttlMs }: CreateRequest,
  { areTtlNodesAllowed }: PrepareContext,
  operation: number,
): number | undefined {
  if (!FLAGS.has(flags)) return ErrorCode.BadArguments;
  const isTtl = isTtlFlag(flags);
  if (isTtl && !areTtlNodesAllowed) return ErrorCode.Unimplemented;
  if (!isTtl && operation !== OpCode.createTTL) return undefined;
  const isOneWithoutOther = !isTtl || operation !== OpCode.createTTL;
  if (isOneWithoutOther || ttlOwner(ttlMs!) === undefined) return ErrorCode.BadArguments;
  return undefined;
}

function findPlaceError(path: string, parent: Node, tree: Tree): number | undefined {
  if (!isValidPath(path)) return ErrorCode.BadArguments;
  if (tree.find(path) !== undefined) return ErrorCode.NodeExists;
  return isEphemeral(parent) ? ErrorCode.NoChildrenForEphemerals : undefined;
}

function ownerOf(
  { flags, ttlMs }: CreateRequest,
  { requester }: PrepareContext,
  operation: number,
) {
  if (operation === OpCode.createContainer) return CONTAINER_OWNER;
  if (operation === OpCode.createTTL) return ttlOwner(ttlMs!)!;
  return EPHEMERAL_FLAGS.has(flags) ? requester.sessionId : NO_OWNER;
}
