/** How the leader stores, deletes and recovers the state. */
export interface StateConfiguration {
  /** Number of versions of each entry, including the newest. */
  readonly history: number;
  /** Entries that must be intact before a new leader starts its command. */
  readonly required: readonly string[];
  /** Maximum size of an entry. */
  readonly maxBytes: number;
  /** Maximum size of all blobs; present only if the storage is ZooKeeper. */
  readonly maxTotalBytes?: number;
  /** Minimum age of unreferenced data before it is deleted. */
  readonly collectGraceMs: number;
  readonly recoverTimeoutMs: number;
  readonly files?: FilesConfiguration;
}

/** Files that follow the leader. */
export interface FilesConfiguration {
  /** The absolute path for each path as it is configured. */
  readonly paths: ReadonlyMap<string, string>;
  readonly intervalMs: number;
  /** Directory for the local files that a restore replaces. */
  readonly backupDir: string;
}

/** The maximum size of the entries in which files are saved. */
export const FILE_PART_BYTES = 256 * 1024;
