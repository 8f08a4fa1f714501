import { posix } from "node:path";

/** The maximum size of the entries in which files are saved. */
export const FILE_PART_BYTES = 256 * 1024;

/** Files that follow the leader. */
export interface FilesConfiguration {
  /** The absolute path for each path as it is configured. */
  readonly paths: ReadonlyMap<string, string>;
  readonly intervalMs: number;
  /** Directory for the local files that a restore replaces. */
  readonly backupDir: string;
}

/** Whether an absolute path is this directory or below it. */
export function contains(directory: string, path: string): boolean {
  return `${path}/`.startsWith(posix.join(directory, "/"));
}
