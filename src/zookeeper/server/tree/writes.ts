import { CreateFlag, ErrorCode, OpCode } from "../../wire/constants.ts";
import type { MultiPart, MultiReply } from "../../wire/multi.ts";
import { aclLength } from "./acls.ts";
import {
  type AppliedChange,
  applyChange,
  type ChangedNode,
  type TransactionHeader,
} from "./apply.ts";
import { statOf } from "./node.ts";
import {
  isTtlFlag,
  type PrepareContext,
  type PreparedChange,
  prepareOperation,
  refuse,
} from "./prepare.ts";
import type { Reply, Request } from "./requests.ts";
import type { Change, NodeChange } from "./transaction.ts";

/** The result of a write: its change or failure, the reply, and the changed nodes. */
export interface WriteOutcome {
  readonly change: Change;
  readonly reply: Reply;
  readonly changed: readonly ChangedNode[];
}

/** The context of a write, including the transaction that it belongs to. */
export interface WriteContext extends PrepareContext {
  readonly header: TransactionHeader;
}

// The size of the largest possible request: ACLs in which `auth` was replaced may not exceed it in
// one transaction.
const MAX_ACLS_LENGTH = 64 * 1024 * 1024;

/** Executes one operation on one node. */
export function writeNode({ operation, body }: Request, context: WriteContext): WriteOutcome {
  const prepared = prepareOperation(operation, body, context);
  if (prepared.kind === "refused") return failedWrite(prepared.error);
  // `check` is only allowed in a multi (ZOOKEEPER-2623).
  if (prepared.kind === "check") return failedWrite(ErrorCode.Unimplemented);
  const { changed } = applyChange(context.tree, prepared, context.header);
  return {
    change: prepared,
    reply: { error: 0, body: resultOf(operation, prepared, context) },
    changed: changed === undefined ? [] : [changed],
  };
}

/**
 * Executes all parts of a multi in one transaction, or none. Each part sees the changes of the
 * previous ones; if one fails, they are undone. The reply to a failed multi is a success that
 * contains errors.
 */
export function writeMulti(parts: readonly MultiPart[], context: WriteContext): WriteOutcome {
  if (parts.some(isRead)) return failedWrite(ErrorCode.MarshallingError);
  const changes: NodeChange[] = [];
  const results: MultiReply[] = [];
  const applied: AppliedChange[] = [];
  const aclBudget = new AclBudget();
  for (const [at, part] of parts.entries()) {
    const prepared = aclBudget.take(preparePart(part, context));
    if (prepared.kind === "refused") {
      for (const { undo } of applied.reverse()) undo();
      // If ZooKeeper cannot decode a part, the whole request fails.
      if (prepared.error === ErrorCode.MarshallingError) return failedWrite(prepared.error);
      return failedMulti(prepared.error, { culprit: at, count: parts.length });
    }
    if (prepared.kind !== "check") {
      applied.push(applyChange(context.tree, prepared, context.header));
      changes.push(prepared);
    }
    results.push(resultOf(operationOf(part), prepared, context));
  }
  return {
    change: { kind: "multi", changes },
    reply: { error: 0, body: results },
    changed: applied.flatMap(({ changed }) => changed ?? []),
  };
}

/** A failed write, which only uses a zxid. */
export function failedWrite(error: number): WriteOutcome {
  return { change: { kind: "error", error }, reply: { error }, changed: [] };
}

function failedMulti(
  error: number,
  { culprit, count }: { culprit: number; count: number },
): WriteOutcome {
  const body = Array.from({ length: count }, (_, at): MultiReply => {
    if (at === culprit) return { kind: "error", error };
    return { kind: "error", error: at < culprit ? 0 : ErrorCode.RuntimeInconsistency };
  });
  return { change: { kind: "error", error }, reply: { error: 0, body }, changed: [] };
}

/** Limits the total size of the ACLs in one transaction. */
class AclBudget {
  #left = MAX_ACLS_LENGTH;

  /** Returns the change, or an error if its ACL exceeds the limit. */
  take(prepared: PreparedChange): PreparedChange {
    if (!("acl" in prepared)) return prepared;
    this.#left -= aclLength(prepared.acl);
    return this.#left < 0 ? refuse(ErrorCode.InvalidACL) : prepared;
  }
}

function preparePart(part: MultiPart, context: PrepareContext): PreparedChange {
  const operation = operationOf(part);
  // The flag of a TTL node in a part without a TTL: ZooKeeper cannot decode it.
  if (operation === OpCode.createTTL && part.operation !== "createTTL") {
    return refuse(ErrorCode.MarshallingError);
  }
  return prepareOperation(operation, part.body, context);
}

function isRead({ operation }: MultiPart): boolean {
  return operation === "getData" || operation === "getChildren";
}

/**
 * The operation that ZooKeeper derives from a part: flags, not the code, decide what is created, so
 * a `create2` is treated as `create`.
 */
function operationOf({ operation, body }: MultiPart): number {
  if (!("flags" in body)) return OpCode[operation];
  if (body.flags === CreateFlag.container) return OpCode.createContainer;
  return isTtlFlag(body.flags) ? OpCode.createTTL : OpCode.create;
}

/**
 * The result of a part of a multi; its content is also the body of the reply to a single operation.
 */
function resultOf(operation: number, prepared: PreparedChange, { tree }: WriteContext): MultiReply {
  switch (prepared.kind) {
    case "create": {
      const { path } = prepared;
      if (operation === OpCode.create) return { kind: "created", path };
      return { kind: "created", path, stat: statOf(tree.find(path)!) };
    }
    case "setData":
    case "setAcl":
      return { kind: "stat", stat: statOf(tree.find(prepared.path)!) };
    case "check":
      return { kind: "checked" };
    default:
      return { kind: "done" };
  }
}
