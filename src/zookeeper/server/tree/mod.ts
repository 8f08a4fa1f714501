/** The database in memory: nodes, sessions, transactions and watches, without I/O, clocks or timers. */
export { Database, type ReadResult, type WriteResult } from "./database.ts";
export type { Reply, Request, Requester } from "./requests.ts";
export type { Session } from "./snapshot_format.ts";
export { type Change, type Transaction, transactionCodec } from "./transaction.ts";
export type { WatchCounts, Watcher, WatchEvent } from "./watches.ts";
