import type { AcceptLogin } from "../../auth/sasl/mechanism.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { ListenAddress } from "./listeners.ts";
import type { StoreOptions } from "./storage/mod.ts";

export interface ServerOptions {
  readonly settings: ServerSettings;
  /** The data directory; no other program may write there. */
  readonly directory: string;
  readonly storage?: StoreOptions;
  readonly logger: Logger;
}

/** The settings of a server. */
export interface ServerSettings {
  /** The version that `srvr` reports, in ZooKeeper's format: `3.8.0-…`. */
  readonly version: string;
  /** The addresses for plain connections and for TLS; at least one is needed. */
  readonly listen?: ListenAddress;
  readonly secureListen?: ListenAddress;
  /** Enables SASL. */
  readonly acceptLogin?: AcceptLogin;
  /** If set, requests need an identity with one of these schemes. */
  readonly requiredSchemes?: readonly string[];
  /** The basic time unit: sessions expire at its multiples. */
  readonly tickTimeMs: number;
  readonly minSessionTimeoutMs: number;
  readonly maxSessionTimeoutMs: number;
  /** Maximum size of a request (`jute.maxbuffer`). */
  readonly maxFrameBytes: number;
  /** Maximum number of connections from one address; 0 for no limit. */
  readonly maxConnectionsPerAddress: number;
  /** Maximum number of connections; 0 for no limit. */
  readonly maxConnections: number;
  /**
   * While more replies than this wait for the disk, no more requests are read from their clients.
   */
  readonly maxOutstanding: number;
  /** The allowed four letter words; `*` allows all. */
  readonly allowedWords: ReadonlySet<string>;
  /** Approximate number of transactions between two snapshots (`snapCount`). */
  readonly snapshotTransactions: number;
  /** Approximate memory limit for all nodes with their data and ACLs, in bytes. */
  readonly maxTreeBytes: number;
  /** Interval between two searches for empty containers and expired TTL nodes. */
  readonly containerCheckIntervalMs: number;
  /** Maximum number of such nodes to delete per minute. */
  readonly maxContainerDeletionsPerMinute: number;
  /** `user:base64(sha1(user:password))` of the superuser, who may do everything. */
  readonly superDigest?: string;
  /** Whether clients may create TTL nodes. */
  readonly areTtlNodesAllowed: boolean;
}

// The binary has a heap of 1,000 MB (tools/build/binary.sh). If the nodes outgrew it, the server would
// crash, and crash again at each start, so that nobody could delete them.
const MAX_TREE_BYTES = 750_000_000;

/** The defaults of ZooKeeper 3.8, where it has the setting. */
export const DEFAULT_SETTINGS = {
  maxTreeBytes: MAX_TREE_BYTES,
  maxFrameBytes: 0xfffff,
  maxConnectionsPerAddress: 60,
  maxConnections: 0,
  maxOutstanding: 1000,
  allowedWords: new Set(["srvr"]),
  snapshotTransactions: 100_000,
  containerCheckIntervalMs: 60_000,
  maxContainerDeletionsPerMinute: 10_000,
  areTtlNodesAllowed: false,
} as const;
