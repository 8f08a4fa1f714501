import {
  joinPath,
  type NodeData,
  orGone,
  retryOnConnectionLoss,
  type Stat,
  type ZooKeeper,
} from "#zookeeper";

/** Thrown when the limit of reads is reached. */
export class TooManyReadsError extends Error {
  override readonly name = "TooManyReadsError";
}

/**
 * Reads nodes up to a limit, because other programs may have created any number of them. Returns undefined
 * for a node that does not exist.
 */
export class BoundedReads {
  readonly #zk: ZooKeeper;
  readonly #signal: AbortSignal;
  #left: number;

  constructor(zk: ZooKeeper, { limit, signal }: { limit: number; signal: AbortSignal }) {
    this.#zk = zk;
    this.#left = limit;
    this.#signal = signal;
  }

  /** Allows more reads, for those that found something. */
  allow(count: number): void {
    this.#left += count;
  }

  children(path: string): Promise<readonly string[] | undefined> {
    return this.#read(async (options) => (await this.#zk.getChildren(path, options)).children);
  }

  data(path: string): Promise<NodeData | undefined> {
    return this.#read((options) => this.#zk.getData(path, options));
  }

  stat(path: string): Promise<Stat | undefined> {
    return this.#read((options) => this.#zk.exists(path, options));
  }

  /** The sessions that own the children, in the order of `names`; 0 for a persistent node. */
  async owners(parent: string, names: readonly string[]): Promise<bigint[]> {
    const stats = await Promise.all(names.map((name) => this.stat(joinPath(parent, name))));
    return stats.filter((stat) => stat !== undefined).map((stat) => stat.ephemeralOwner);
  }

  /** @throws {TooManyReadsError} */
  async #read<T>(act: (options: { signal: AbortSignal }) => Promise<T>): Promise<T | undefined> {
    if (this.#left === 0) throw new TooManyReadsError("The limit of reads is reached");
    this.#left -= 1;
    const options = { signal: this.#signal };
    return await orGone(retryOnConnectionLoss(() => act(options), options));
  }
}
