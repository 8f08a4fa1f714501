import { ErrorCode, OpCode } from "../../wire/constants.ts";
import type { MultiPart } from "../../wire/multi.ts";
import { applyChange, type ChangedNode, removeNode, type TransactionHeader } from "./apply.ts";
import { findExpiredNodes, prepareExpiredDelete } from "./expired_nodes.ts";
import { pathOf } from "./node.ts";
import { READ_HANDLERS } from "./reads.ts";
import type { Reply, Request, Requester } from "./requests.ts";
import { type RestoredContents, restoreSnapshot } from "./snapshot_decoder.ts";
import { snapshotChunks } from "./snapshot_encoder.ts";
import type { Session } from "./snapshot_format.ts";
import type { Change, Transaction } from "./transaction.ts";
import { Tree } from "./tree.ts";
import { WATCH_HANDLERS } from "./watch_requests.ts";
import { type WatchCounts, type Watcher, Watches, type WatchEvent } from "./watches.ts";
import { failedWrite, writeMulti, writeNode, type WriteOutcome } from "./writes.ts";

/** The reply to a read, and the missed events of restored watches, to be sent before the reply. */
export interface ReadResult extends Reply {
  readonly events: readonly WatchEvent[];
}

/** The result of a write. A failed one is a transaction, too: the client learns its zxid. */
export interface WriteResult {
  readonly transaction: Transaction;
  readonly reply: Reply;
  readonly events: readonly WatchEvent[];
}

const NO_EVENTS: readonly WatchEvent[] = [];

/**
 * The nodes, sessions and watches of a server, in memory. Each write is applied immediately and
 * returned as a transaction; replaying all transactions in order produces the same database.
 */
export class Database {
  /** Whether clients may create TTL nodes (ZooKeeper's `extendedTypesEnabled`). */
  areTtlNodesAllowed = false;
  /** Above this memory usage, writes that need more memory are rejected. */
  maxTreeBytes = Infinity;
  readonly #tree: Tree;
  readonly #sessions: Map<bigint, Session>;
  readonly #watches = new Watches();
  readonly #snapshotEndZxid: bigint;
  #lastZxid: bigint;

  constructor(restored?: RestoredContents) {
    this.#tree = restored?.tree ?? Tree.ofNewServer();
    this.#sessions = restored?.sessions ?? new Map();
    this.#lastZxid = restored?.zxid ?? 0n;
    this.#snapshotEndZxid = restored?.lastZxid ?? 0n;
  }

  /**
   * Restores a snapshot; all transactions since its start must then be replayed.
   * @throws {ProtocolError} if the chunks are not a complete snapshot.
   */
  static async restore(chunks: AsyncIterable<Uint8Array>): Promise<Database> {
    return new Database(await restoreSnapshot(chunks));
  }

  /** The id of the newest transaction. */
  get lastZxid(): bigint {
    return this.#lastZxid;
  }

  /**
   * False until the transactions that the restored snapshot may partly contain have been replayed.
   */
  get isComplete(): boolean {
    return this.#lastZxid >= this.#snapshotEndZxid;
  }

  /** Number of nodes; like ZooKeeper, it counts the root twice. */
  get nodeCount(): number {
    return this.#tree.nodeCount;
  }

  get ephemeralCount(): number {
    return this.#tree.ephemeralCount;
  }

  /** Total length of all data and paths. */
  get approximateDataSize(): number {
    return this.#tree.dataSize;
  }

  /** Approximate memory usage of the nodes with their data and ACLs. */
  get treeBytes(): number {
    return this.#tree.memoryBytes;
  }

  /**
   * Executes a write, or returns the error. Besides the operations of clients: `createSession` and
   * `closeSession` of the requester's session, `deleteContainer` without a session (the body is a
   * path), and `error` for a request that could not be decoded (the body is an error code).
   */
  write(request: Request, requester: Requester, nowMs: bigint): WriteResult {
    const header = { zxid: this.#lastZxid + 1n, timeMs: nowMs };
    const { change, reply, changed } = this.#outcome(request, requester, header);
    this.#lastZxid = header.zxid;
    const transaction = { ...header, sessionId: requester.sessionId, change };
    const events = changed.flatMap((each) => this.#watches.fire(each, header.zxid));
    return { transaction, reply, events };
  }

  /** Executes a read; `watcher` is notified by the watches that the request sets. */
  read({ operation, body }: Request, requester: Requester, watcher: Watcher): ReadResult {
    const context = {
      tree: this.#tree,
      watches: this.#watches,
      requester,
      watcher,
      zxid: this.#lastZxid,
    };
    const answer = READ_HANDLERS.get(operation) ?? WATCH_HANDLERS.get(operation);
    if (answer === undefined) return { error: ErrorCode.Unimplemented, events: NO_EVENTS };
    return { events: NO_EVENTS, ...answer(body as never, context) };
  }

  /** Applies a transaction from the log; one that is already applied is skipped. */
  replay({ zxid, timeMs, sessionId, change }: Transaction): void {
    if (zxid <= this.#lastZxid) return;
    this.#lastZxid = zxid;
    const header = { zxid, timeMs };
    switch (change.kind) {
      case "createSession":
      case "closeSession":
        this.#changeSession(sessionId, change, header);
        return;
      case "multi":
        for (const each of change.changes) applyChange(this.#tree, each, header);
        return;
      case "error":
        return;
      default:
        applyChange(this.#tree, change, header);
    }
  }

  session(sessionId: bigint): Session | undefined {
    return this.#sessions.get(sessionId);
  }

  sessions(): Iterable<Session> {
    return this.#sessions.values();
  }

  /** Removes all watches of a closed connection. */
  removeWatcher(watcher: Watcher): void {
    this.#watches.removeWatcher(watcher);
  }

  watchCounts(): WatchCounts {
    return this.#watches.counts();
  }

  watchesByWatcher(): Iterable<[Watcher, Iterable<string>]> {
    return this.#watches.byWatcher();
  }

  /** The paths of the ephemeral nodes of each session that has any. */
  *ephemerals(): Generator<[bigint, string[]]> {
    for (const [sessionId, nodes] of this.#tree.ephemeralOwners()) {
      yield [sessionId, Array.from(nodes, pathOf)];
    }
  }

  /** The paths of empty containers and expired TTL nodes. */
  findExpiredNodes(nowMs: bigint): Iterable<string> {
    return findExpiredNodes(this.#tree, nowMs);
  }

  /**
   * A snapshot, to be read chunk by chunk while writes continue. It is usable once the log contains
   * all transactions that were applied before the last chunk was read.
   */
  snapshot(options: { chunkBytes?: number } = {}): Iterable<Uint8Array> {
    return snapshotChunks(
      { tree: this.#tree, sessions: this.#sessions },
      { ...options, startZxid: this.#lastZxid, lastZxid: () => this.#lastZxid },
    );
  }

  #outcome(request: Request, requester: Requester, header: TransactionHeader): WriteOutcome {
    const { areTtlNodesAllowed, maxTreeBytes } = this;
    const context = { tree: this.#tree, requester, areTtlNodesAllowed, maxTreeBytes, header };
    switch (request.operation) {
      case OpCode.multi:
        return writeMulti(request.body as readonly MultiPart[], context);
      case OpCode.createSession:
      case OpCode.closeSession:
        return this.#writeSession(request, requester, header);
      case OpCode.deleteContainer:
        return this.#deletePassed(request, requester, header);
      case OpCode.reconfig:
        return failedWrite(ErrorCode.ReconfigDisabled);
      case OpCode.error:
        return failedWrite((request.body as { error: number }).error);
      default:
        return writeNode(request, context);
    }
  }

  #writeSession(
    { operation, body }: Request,
    { sessionId }: Requester,
    header: TransactionHeader,
  ): WriteOutcome {
    const change = operation === OpCode.closeSession
      ? this.#sessionEnd(sessionId)
      : sessionStart(body as Omit<Session, "sessionId">);
    const changed = this.#changeSession(sessionId, change, header);
    return { change, reply: { error: 0 }, changed };
  }

  #sessionEnd(sessionId: bigint): SessionChange {
    const paths = Array.from(this.#tree.ephemeralsOf(sessionId), pathOf);
    return { kind: "closeSession", paths };
  }

  #changeSession(
    sessionId: bigint,
    change: SessionChange,
    header: TransactionHeader,
  ): readonly ChangedNode[] {
    if (change.kind === "closeSession") {
      this.#sessions.delete(sessionId);
      return change.paths.flatMap((path) => removeNode(this.#tree, path, header).changed ?? []);
    }
    const { timeoutMs, password } = change;
    const session = { sessionId, timeoutMs, password: password ?? new Uint8Array(0) };
    this.#sessions.set(sessionId, session);
    return [];
  }

  #deletePassed(
    request: Request,
    { sessionId }: Requester,
    header: TransactionHeader,
  ): WriteOutcome {
    // Only the server itself has no session; clients get the same error as from ZooKeeper.
    if (sessionId !== 0n) return failedWrite(ErrorCode.BadArguments);
    const { path } = request.body as { path: string };
    const prepared = prepareExpiredDelete(this.#tree, path, header.timeMs);
    if (prepared.kind === "refused") return failedWrite(prepared.error);
    const { changed } = removeNode(this.#tree, path, header);
    return { change: prepared, reply: { error: 0 }, changed: [changed!] };
  }
}

type SessionChange = Extract<Change, { kind: "createSession" | "closeSession" }>;

function sessionStart({ timeoutMs, password }: Omit<Session, "sessionId">): SessionChange {
  return { kind: "createSession", timeoutMs, password };
}
