import {
  type Acl,
  joinPath,
  orGone,
  retryOnConnectionLoss,
  type TransactionStep,
  type ZooKeeper,
} from "#zookeeper";
import { inParallel } from "../base/async/in_parallel.ts";
import { Semaphore } from "../base/async/semaphore.ts";
import { StorageError } from "./storage/errors.ts";
import { type BlobInfo, parseBlobName } from "./storage/storage.ts";

/** Servers keep several copies of their last 500 transactions in memory, so each must be small. */
const PIECE_BYTES = 64 * 1024;
const FORMAT = 1;
/** Heartbeats use the same connection, and must not wait behind much data. */
export const PARALLEL_PIECES = 8;
const PARALLEL_STATS = 64;

/** A blob, named with its directory. */
export interface StoredBlob extends BlobInfo {
  isComplete: boolean;
}

/**
 * The format of blobs in ZooKeeper. A blob is the node `<directory>:<name>`. Its children `0`, `1`, …
 * contain 64 KiB each. The node itself is empty until they all exist; then it contains a format byte
 * and the rest of the content. So a small blob takes one transaction, and a stat gives the length.
 */
export class BlobNodes {
  readonly root: string;
  readonly #reads = new Semaphore(PARALLEL_PIECES);

  constructor(root: string) {
    this.root = root;
  }

  /** The steps that create a blob. Each must be a separate transaction. */
  creation(name: string, content: Uint8Array, acl: readonly Acl[]): TransactionStep[] {
    const path = this.#pathOf(name);
    const count = Math.floor(content.length / PIECE_BYTES);
    const data = new Uint8Array(1 + content.length % PIECE_BYTES);
    data[0] = FORMAT;
    data.set(content.subarray(count * PIECE_BYTES), 1);
    if (count === 0) return [{ kind: "create", path, data, acl }];
    const pieces = Array.from({ length: count }, (_, index): TransactionStep => ({
      kind: "create",
      path: `${path}/${index}`,
      data: content.subarray(index * PIECE_BYTES, (index + 1) * PIECE_BYTES),
      acl,
    }));
    return [{ kind: "create", path, acl }, ...pieces, { kind: "setData", path, data }];
  }

  /** The steps of one transaction that deletes a blob; none if it does not exist. */
  async deletion(
    zk: ZooKeeper,
    name: string,
    options: { signal: AbortSignal },
  ): Promise<TransactionStep[]> {
    const path = this.#pathOf(name);
    const node = await ifExists(() => zk.getChildren(path, options), options);
    if (node === undefined) return [];
    return [...node.children.map((piece) => joinPath(path, piece)), path]
      .map((path) => ({ kind: "delete", path }));
  }

  /** Reads all pieces of a blob; undefined if it is missing or incomplete, or is deleted meanwhile. */
  async read(
    zk: ZooKeeper,
    name: string,
    options: { maxBytes: number; signal: AbortSignal },
  ): Promise<Uint8Array[] | undefined> {
    const readNode = async (path: string) => {
      using _turn = await this.#reads.take(options.signal);
      return await ifExists(() => zk.getData(path, options), options);
    };
    const path = this.#pathOf(name);
    const node = await readNode(path);
    if (node === undefined || node.data.length === 0) return undefined;
    if (node.data[0] !== FORMAT || node.stat.numChildren * PIECE_BYTES > options.maxBytes) {
      const writer = "another program, or by another version of masterd";
      throw new StorageError("failed", `${path} in ZooKeeper was written by ${writer}`);
    }
    const pieces: Uint8Array[] = [];
    for (let index = 0; index < node.stat.numChildren; index++) {
      const piece = await readNode(`${path}/${index}`);
      if (piece === undefined) return undefined;
      pieces.push(piece.data);
    }
    return [...pieces, node.data.subarray(1)];
  }

  /** Lists the blobs of all directories. */
  async list(zk: ZooKeeper, options: { signal: AbortSignal }): Promise<StoredBlob[]> {
    const root = await ifExists(() => zk.getChildren(this.root, options), options);
    const blobs: StoredBlob[] = [];
    await inParallel(root?.children ?? [], PARALLEL_STATS, async (child) => {
      const stat = await ifExists(() => zk.exists(joinPath(this.root, child), options), options);
      if (stat === undefined) return;
      blobs.push({
        name: child.replace(":", "/"),
        length: stat.numChildren * PIECE_BYTES + Math.max(0, stat.dataLength - 1),
        isComplete: stat.dataLength > 0,
      });
    });
    return blobs;
  }

  #pathOf(name: string): string {
    const { directory, segment } = parseBlobName(name);
    return joinPath(this.root, directory === undefined ? segment : `${directory}:${segment}`);
  }
}

async function ifExists<T>(
  read: () => Promise<T>,
  options: { signal: AbortSignal },
): Promise<T | undefined> {
  return await orGone(retryOnConnectionLoss(read, options));
}
