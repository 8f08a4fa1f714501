import type { ZooKeeper } from "./client.ts";
import type { NodeData } from "./client_options.ts";
import { isZkError, orGone } from "./errors.ts";
import type { Watcher } from "./watches.ts";
import { parentPath } from "./paths.ts";
import type { Stat } from "../wire/records.ts";

/**
 * Waits for any change: the event of a watch, or a new state of the session. Use it in a loop:
 * `reset()`, read with `notify` as the watcher, then wait for `next()` and read again.
 */
export class ChangeListener implements Disposable {
  /** Reports a change. Always the same function: a watch that is set again adds no second watcher. */
  readonly notify = (): void => {
    this.#hasChanged = true;
    this.#change.resolve();
  };
  readonly #unsubscribe: () => void;
  #change = Promise.withResolvers<void>();
  #hasChanged = false;

  /** Also listens to state changes of this session. */
  constructor(zk: ZooKeeper) {
    this.#unsubscribe = zk.onStateChange(this.notify);
  }

  /** Whether anything has changed since `reset()`. */
  get hasChanged(): boolean {
    return this.#hasChanged;
  }

  /** Forgets earlier changes; call it before reading, so that no change is missed. */
  reset(): void {
    this.#change = Promise.withResolvers();
    this.#hasChanged = false;
  }

  /** Resolves once anything has changed since `reset()`; rejects with the signal's reason. */
  async next(signal: AbortSignal): Promise<void> {
    const aborted = Promise.withResolvers<never>();
    const onAbort = () => aborted.reject(signal.reason);
    if (signal.aborted) onAbort();
    signal.addEventListener("abort", onAbort, { once: true });
    try {
      await Promise.race([this.#change.promise, aborted.promise]);
    } finally {
      signal.removeEventListener("abort", onAbort);
    }
  }

  /** Stops listening to the session. */
  [Symbol.dispose](): void {
    this.#unsubscribe();
  }
}

/**
 * Like `exists()`, but `denied` for a node that this session may not read. Newer servers refuse the request for such a
 * node, and set no watch, so its parent is watched for the deletion.
 */
export async function statIfAllowed(
  zk: ZooKeeper,
  path: string,
  options: { watch?: Watcher; signal: AbortSignal },
): Promise<Stat | "denied" | undefined> {
  const denied = (error: unknown): "denied" => {
    if (isZkError(error, "NoAuth")) return "denied";
    throw error;
  };
  const stat = await zk.exists(path, options).catch(denied);
  if (stat !== "denied" || options.watch === undefined || path === "/") return stat;
  await orGone(zk.getChildren(parentPath(path), options)).catch(denied);
  // It may have been deleted before that watch was set.
  return await zk.exists(path, options).catch(denied);
}

/** The data of a node, or undefined if it does not exist; the watch is set in both cases. */
export async function getDataIfExists(
  zk: ZooKeeper,
  path: string,
  { watch, signal }: { watch: Watcher; signal: AbortSignal },
): Promise<NodeData | undefined> {
  if (await statIfAllowed(zk, path, { watch, signal }) === undefined) return undefined;
  // If the node is deleted after `exists()`, that triggers the watch.
  return await orGone(zk.getData(path, { signal }));
}
