import { createLogger } from "../../src/base/log/logger.ts";
import { LatestValue } from "../../src/base/async/latest_value.ts";
import { Store, type StoreOptions } from "../../src/zookeeper/server/storage/mod.ts";
import { testTimeout } from "./test_timeout.ts";

/** An open store, and the data it was opened with. */
export class OpenedStore implements AsyncDisposable {
  readonly store: Store;
  /** The content of the snapshot; undefined if there was none. */
  readonly snapshot: string | undefined;
  /** The records after the snapshot by zxid. */
  readonly records: ReadonlyMap<bigint, string>;
  readonly #lines: string[];
  readonly #durable: LatestValue<bigint>;

  static async open(directory: string, options: StoreOptions = {}): Promise<OpenedStore> {
    const lines: string[] = [];
    const logger = createLogger("store", { write: (line) => lines.push(line) });
    const { signal } = new AbortController();
    const { store, snapshot, records } = await Store.open(
      directory,
      { logger, ...options },
      signal,
    );
    try {
      const decoder = new TextDecoder();
      const chunks = snapshot && await Array.fromAsync(snapshot, (chunk) => decoder.decode(chunk));
      const read = new Map<bigint, string>();
      for await (const { zxid, payload } of records) read.set(zxid, decoder.decode(payload));
      return new OpenedStore(store, { snapshot: chunks?.join(""), records: read, lines });
    } catch (error) {
      await store.close();
      throw error;
    }
  }

  private constructor(
    store: Store,
    { snapshot, records, lines }: {
      snapshot: string | undefined;
      records: ReadonlyMap<bigint, string>;
      lines: string[];
    },
  ) {
    this.store = store;
    this.snapshot = snapshot;
    this.records = records;
    this.#lines = lines;
    this.#durable = new LatestValue(store.durableZxid);
    store.onDurable((zxid) => this.#durable.set(zxid));
  }

  /** The log output. */
  get log(): string {
    return this.#lines.join("");
  }

  append(zxid: bigint, text: string): void {
    this.store.append(zxid, new TextEncoder().encode(text));
  }

  /** Appends a record and waits until it is durable. */
  async write(zxid: bigint, text: string): Promise<void> {
    this.append(zxid, text);
    await this.durable(zxid);
  }

  async durable(target: bigint): Promise<void> {
    const signal = testTimeout();
    await this.#durable.until((zxid) => zxid >= target, { signal });
  }

  async takeSnapshot(...chunks: string[]): Promise<void> {
    await this.store.snapshot(chunks.map((chunk) => new TextEncoder().encode(chunk)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.store.close();
  }
}

/** Writes records to a directory, each in its own batch, and closes the store. */
export async function fill(directory: string, records: Iterable<[bigint, string]>): Promise<void> {
  await using opened = await OpenedStore.open(directory);
  for (const [zxid, text] of records) await opened.write(zxid, text);
}
