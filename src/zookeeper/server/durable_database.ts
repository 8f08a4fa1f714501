import { OpCode } from "../wire/constants.ts";
import { JuteReader, ProtocolError } from "../wire/jute_reader.ts";
import { JuteWriter } from "../wire/jute_writer.ts";
import type { CommitBarrier } from "./commit_barrier.ts";
import type { MemoryAlarm } from "./memory_alarm.ts";
import type { ServerOptions } from "./settings.ts";
import { SnapshotSchedule } from "./snapshot_schedule.ts";
import { CorruptDataError, type OpenStore, Store } from "./storage/mod.ts";
import {
  Database,
  type Reply,
  type Requester,
  transactionCodec,
  type Watcher,
  type WatchEvent,
} from "./tree/mod.ts";

const INITIAL_BUFFER_BYTES = 4096;
/** A buffer that one large transaction has enlarged beyond this is not kept. */
const MAX_KEPT_BYTES = 256 * 1024;
/** A snapshot is due after this much log, even if it holds only a few transactions. */
const SNAPSHOT_LOG_BYTES = 64 * 1024 * 1024;
/** Requests of the server itself have no session. */
const SERVER: Requester = { sessionId: 0n, identities: [] };

/** A connection, as the receiver of watch events. */
export interface EventReceiver extends Watcher {
  notify(event: WatchEvent): void;
}

/** A reply that must not be sent before transaction `zxid` is durable. */
export interface PendingReply {
  readonly zxid: bigint;
  readonly reply: Reply;
}

export interface DurableDatabaseOptions {
  readonly memory: Database;
  readonly store: Store;
  readonly commitBarrier: CommitBarrier;
  readonly memoryAlarm: MemoryAlarm;
  readonly snapshotSchedule: SnapshotSchedule;
}

/**
 * The database in memory together with its log. Each write changes the memory immediately and is
 * appended to the next batch of the log, so whatever shows it has to wait at the commit barrier.
 */
export class DurableDatabase {
  /** For reads that need no reply: change it only through this class. */
  readonly memory: Database;
  readonly #options: DurableDatabaseOptions;
  #writer = new JuteWriter(INITIAL_BUFFER_BYTES);

  constructor(options: DurableDatabaseOptions) {
    this.memory = options.memory;
    this.#options = options;
    options.memoryAlarm.observe(this.memory.treeBytes);
  }

  /** Validates and applies a write, and notifies the watchers that it concerns. */
  write(operation: number, body: unknown, requester: Requester): PendingReply {
    const written = this.memory.write({ operation, body }, requester, BigInt(Date.now()));
    const { transaction, reply, events } = written;
    this.#append(transaction.zxid, (writer) => transactionCodec.write(writer, transaction));
    notify(events);
    this.#options.memoryAlarm.observe(this.memory.treeBytes);
    return { zxid: transaction.zxid, reply };
  }

  /** Reads; a client that restores its watches receives the missed events before the reply. */
  read(operation: number, body: unknown, requester: Requester, watcher: Watcher): PendingReply {
    const { events, ...reply } = this.memory.read({ operation, body }, requester, watcher);
    notify(events);
    return { zxid: this.memory.lastZxid, reply };
  }

  createSession(session: { sessionId: bigint; timeoutMs: number; password: Uint8Array }): void {
    this.write(OpCode.createSession, session, { ...SERVER, sessionId: session.sessionId });
  }

  closeSession(sessionId: bigint): PendingReply {
    return this.write(OpCode.closeSession, undefined, { ...SERVER, sessionId });
  }

  /** Deletes an empty container or expired TTL node, unless it is in use again. */
  deleteExpiredNode(path: string): void {
    this.write(OpCode.deleteContainer, { path }, SERVER);
  }

  /** Sends what was queued for connections while none of their own requests was handled. */
  flush(): void {
    this.#options.commitBarrier.flush();
  }

  #append(zxid: bigint, encode: (writer: JuteWriter) => void): void {
    this.#writer.clear();
    encode(this.#writer);
    const payload = this.#writer.finishPayload();
    this.#options.store.append(zxid, payload);
    this.#options.snapshotSchedule.count(payload.length);
    if (payload.length > MAX_KEPT_BYTES) this.#writer = new JuteWriter(INITIAL_BUFFER_BYTES);
  }
}

/** The data as recovered at the start of the server. */
export interface RecoveredData {
  readonly store: Store;
  readonly memory: Database;
  readonly snapshotSchedule: SnapshotSchedule;
}

/**
 * Restores the newest snapshot and replays the log written since.
 * @throws {CorruptDataError} | {StorageFailedError} | {DataDirectoryError}
 */
export async function recoverData(
  { directory, storage = {}, settings, logger }: ServerOptions,
  signal: AbortSignal,
): Promise<RecoveredData> {
  const startedAtMs = performance.now();
  const open = await Store.open(directory, { ...storage, logger }, signal);
  try {
    const limits = { records: settings.snapshotTransactions, bytes: SNAPSHOT_LOG_BYTES };
    const snapshotSchedule = new SnapshotSchedule(limits);
    const { memory, transactions } = await replayAll(open, snapshotSchedule, signal);
    memory.areTtlNodesAllowed = settings.areTtlNodesAllowed;
    memory.maxTreeBytes = settings.maxTreeBytes;
    const tookMs = Math.round(performance.now() - startedAtMs);
    const zxid = `0x${memory.lastZxid.toString(16)}`;
    logger.info("data recovered", { nodes: memory.nodeCount, zxid, transactions, tookMs });
    return { store: open.store, memory, snapshotSchedule };
  } catch (error) {
    await open.store.close();
    // The checksums match, but this version cannot decode the content.
    if (error instanceof ProtocolError) {
      throw new CorruptDataError(UNKNOWN_FORMAT, { cause: error });
    }
    throw error;
  }
}

async function replayAll(
  { snapshot, records }: OpenStore,
  snapshotSchedule: SnapshotSchedule,
  signal: AbortSignal,
): Promise<{ memory: Database; transactions: number }> {
  const memory = snapshot === null ? new Database() : await Database.restore(snapshot);
  let transactions = 0;
  for await (const { payload } of records) {
    signal.throwIfAborted();
    memory.replay(transactionCodec.read(new JuteReader(payload)));
    // Without this, a server that restarts often would never take a snapshot, and its log would grow forever.
    snapshotSchedule.count(payload.length);
    transactions++;
  }
  if (!memory.isComplete) throw new CorruptDataError(LOG_TOO_SHORT);
  return { memory, transactions };
}

const UNKNOWN_FORMAT = "Cannot read the data: it was written in a format that this version of " +
  "masterd does not support";
const LOG_TOO_SHORT = "The data is corrupt: the log ends before the newest change in its snapshot";

// Every watcher that this server registers is a connection.
function notify(events: Iterable<WatchEvent>): void {
  for (const event of events) (event.watcher as EventReceiver).notify(event);
}
