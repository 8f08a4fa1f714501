import { connect } from "#zookeeper";
import { OpenStore } from "./open_store.ts";
import type { StateMaster } from "./state_master.ts";

const NAME = "entry";
const LIMIT_MS = 30_000;

/** Writes contents durably and sequentially, all to the same entry. */
export interface Writer extends AsyncDisposable {
  readonly name: string;
  put(content: Uint8Array<ArrayBuffer>): Promise<void>;
}

export interface WriterOptions {
  address: string;
  /** Each writer creates its own subdirectory, so that all use the same disk. */
  directory: string;
}

/** Does the minimum for durability: syncs a file and its directory, and sets a pointer to it. */
export async function minimalWriter({ address, directory }: WriterOptions): Promise<Writer> {
  const zk = await connect(address, { signal: AbortSignal.timeout(LIMIT_MS) });
  const path = `${directory}/minimal`;
  await Deno.mkdir(path);
  await zk.create("/minimal", new Uint8Array());
  let count = 0;
  return {
    name: "write, fsync, rename, fsync, setData",
    async put(content) {
      count += 1;
      const temporary = `${path}/.${count}`;
      using file = await Deno.open(temporary, { write: true, createNew: true });
      await file.write(content);
      await file.sync();
      await Deno.rename(temporary, `${path}/${count}`);
      using directory = await Deno.open(path);
      await directory.sync();
      await zk.setData("/minimal", new TextEncoder().encode(String(count)));
    },
    [Symbol.asyncDispose]: () => zk.close(),
  };
}

/** Writes with a StateStore in this process. */
export async function storeWriter(options: WriterOptions): Promise<Writer> {
  const open = await OpenStore.open({ ...options, namespace: "/store" });
  const { signal } = new AbortController();
  return {
    name: "StateStore",
    async put(content) {
      await open.store.put(NAME, singleChunk(content), { signal });
    },
    [Symbol.asyncDispose]: () => open[Symbol.asyncDispose](),
  };
}

/** Writes through the HTTP API of a master. */
export function apiWriter(master: StateMaster): Writer {
  return {
    name: "HTTP API of a master",
    async put(content) {
      await master.put(NAME, content);
    },
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}

export async function* singleChunk(content: Uint8Array): AsyncGenerator<Uint8Array, void, void> {
  yield content;
}
