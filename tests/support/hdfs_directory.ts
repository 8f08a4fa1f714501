import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createLogger } from "../../src/base/log/logger.ts";
import {
  isStorageError,
  StorageError,
  type StorageErrorKind,
} from "../../src/state/storage/errors.ts";
import { openHdfsStorage } from "../../src/state/storage/hdfs/hdfs_storage.ts";
import type { HdfsOptions, StorageLocation } from "../../src/state/storage/options.ts";
import type { WebHdfsCluster } from "./webhdfs_server.ts";

export const URL_OF_DIRECTORY = "hdfs:///flink/c 1";
export const DIRECTORY = "/flink/c 1";

/** The signal of operations that are not aborted. */
export const { signal } = new AbortController();

/** Opens the directory `/flink/c 1` of a cluster; log lines are added to `lines`. */
export function openDirectory(
  cluster: WebHdfsCluster,
  options: Partial<HdfsOptions> & { timeoutMs?: number; lines?: string[]; url?: string } = {},
) {
  const { timeoutMs = 10_000, lines = [], url = URL_OF_DIRECTORY, ...hdfs } = options;
  const location: StorageLocation = { scheme: "hdfs", url, path: DIRECTORY };
  return openHdfsStorage(location, {
    timeoutMs,
    logger: createLogger("test", { level: "debug", write: (line) => lines.push(line) }),
    s3: { pathStyle: false },
    hdfs: { nameNodes: cluster.addresses, user: "flink", ...hdfs },
  });
}

/** Returns chunks of at most 64 KiB, each with different bytes. */
export async function* pieces(length: number): AsyncGenerator<Uint8Array, void, void> {
  for (let at = 0; at < length; at += 65_536) {
    await Promise.resolve();
    yield new Uint8Array(Math.min(65_536, length - at)).map((_, index) => (at + index) % 251);
  }
}

export async function whole(content: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  return new Uint8Array(Buffer.concat(await Array.fromAsync(content)));
}

/** Returns the error of an operation, which must be a StorageError of this kind. */
export async function failureOf(
  act: Promise<unknown>,
  kind: StorageErrorKind,
): Promise<StorageError> {
  const error = await act.then(() => undefined, (error: unknown) => error);
  assert.ok(isStorageError(error, kind), `not ${kind}: ${Deno.inspect(error)}`);
  return error;
}
