/** Durable storage: a log with group commit, snapshots, and the recovery from both. */
export type { LogRecord } from "./log_batch.ts";
export { CorruptDataError, DataDirectoryError, StorageFailedError } from "./errors.ts";
export { type OpenStore, Store, type StoreOptions } from "./store.ts";
