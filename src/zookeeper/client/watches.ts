import { EventType, type WatcherType } from "../wire/constants.ts";

/** The event of a watch. `sessionEnded` is the last one: the session has expired or was closed. */
export interface WatchEvent {
  /** The type of the change. */
  kind: "created" | "deleted" | "dataChanged" | "childrenChanged" | "removed" | "sessionEnded";
  /** The changed path. */
  path: string;
}

/** Called once for a one-shot watch, and for each change for a persistent one. Must not throw. */
export type Watcher = (event: WatchEvent) => void;

/** The five types of watches that a server distinguishes, as in `setWatches`. */
export type WatchKind = "data" | "exist" | "child" | "persistent" | "persistentRecursive";

const KINDS: readonly WatchKind[] = ["data", "exist", "child", "persistent", "persistentRecursive"];

const ONE_SHOT_BY_EVENT: Partial<Record<WatchEvent["kind"], readonly WatchKind[]>> = {
  created: ["data", "exist"],
  dataChanged: ["data", "exist"],
  childrenChanged: ["child"],
  deleted: ["data", "exist", "child"],
};

const KINDS_BY_TYPE: Record<keyof typeof WatcherType, readonly WatchKind[]> = {
  children: ["child"],
  data: ["data", "exist"],
  any: KINDS,
  persistent: ["persistent"],
  persistentRecursive: ["persistentRecursive"],
};

const EVENT_BY_TYPE = new Map<number, WatchEvent["kind"]>([
  [EventType.created, "created"],
  [EventType.deleted, "deleted"],
  [EventType.dataChanged, "dataChanged"],
  [EventType.childrenChanged, "childrenChanged"],
]);

const REMOVED_BY_TYPE = new Map<number, readonly WatchKind[]>([
  [EventType.dataWatchRemoved, ["data", "exist"]],
  [EventType.childWatchRemoved, ["child"]],
  [EventType.persistentWatchRemoved, ["persistent", "persistentRecursive"]],
]);

/** Watches to restore on a new connection, small enough for one packet. */
export type WatchBatch = Record<WatchKind, string[]>;

/**
 * The watchers of a session. The client has to remember them, because the server forgets its
 * watches with each connection. Paths include the chroot.
 */
export class WatchTable {
  readonly #tables: Record<WatchKind, Map<string, Set<Watcher>>> = {
    data: new Map(),
    exist: new Map(),
    child: new Map(),
    persistent: new Map(),
    persistentRecursive: new Map(),
  };

  add(kind: WatchKind, path: string, watcher: Watcher): void {
    const table = this.#tables[kind];
    const watchers = table.get(path);
    if (watchers === undefined) table.set(path, new Set([watcher]));
    else watchers.add(watcher);
  }

  /** Returns the watchers of an event, and removes one-shot watches. */
  take(kind: WatchEvent["kind"], path: string): Watcher[] {
    const concerned = new Set<Watcher>();
    const collect = (watchers: Iterable<Watcher> = []) => {
      for (const watcher of watchers) concerned.add(watcher);
    };
    for (const oneShot of ONE_SHOT_BY_EVENT[kind] ?? []) collect(this.#remove(oneShot, path));
    collect(this.#tables.persistent.get(path));
    if (kind !== "childrenChanged") {
      for (const ancestor of selfAndAncestors(path)) {
        collect(this.#tables.persistentRecursive.get(ancestor));
      }
    }
    return [...concerned];
  }

  /** Removes the watches of these types on a path, and returns their watchers. */
  removeAll(kinds: readonly WatchKind[], path: string): Watcher[] {
    return [...new Set(kinds.flatMap((kind) => [...this.#remove(kind, path)]))];
  }

  /** Removes and returns all watchers with their paths. */
  drain(): { path: string; watcher: Watcher }[] {
    const drained: { path: string; watcher: Watcher }[] = [];
    for (const kind of KINDS) {
      for (const [path, watchers] of this.#tables[kind]) {
        for (const watcher of watchers) drained.push({ path, watcher });
      }
      this.#tables[kind].clear();
    }
    return drained;
  }

  /**
   * All watches, in batches below the server's packet limit: a larger packet would close the
   * connection, and the next attempt would do so again (ZOOKEEPER-706).
   */
  *batches(maxBytes: number): Generator<WatchBatch> {
    let batch = emptyBatch();
    let bytes = 0;
    for (const kind of KINDS) {
      for (const path of this.#tables[kind].keys()) {
        const pathBytes = encodedLength(path);
        if (bytes > 0 && bytes + pathBytes > maxBytes) {
          yield batch;
          batch = emptyBatch();
          bytes = 0;
        }
        batch[kind].push(path);
        bytes += pathBytes;
      }
    }
    if (bytes > 0) yield batch;
  }

  #remove(kind: WatchKind, path: string): ReadonlySet<Watcher> {
    const watchers = this.#tables[kind].get(path) ?? new Set();
    this.#tables[kind].delete(path);
    return watchers;
  }
}

/** Calls watchers with the server's events, with paths relative to the chroot. */
export class WatchDispatcher {
  readonly table = new WatchTable();
  readonly #toClientPath: (serverPath: string) => string;

  constructor(toClientPath: (serverPath: string) => string) {
    this.#toClientPath = toClientPath;
  }

  /** Handles a notification; unknown types are ignored. */
  notify({ type, path }: { type: number; path: string }): void {
    const [kind, removed] = [EVENT_BY_TYPE.get(type), REMOVED_BY_TYPE.get(type)];
    if (kind) this.#tell(this.table.take(kind, path), kind, path);
    if (removed) this.#tell(this.table.removeAll(removed, path), "removed", path);
  }

  /** Handles the removal of watches by `removeWatches()`. */
  removed(type: keyof typeof WatcherType, path: string): void {
    this.#tell(this.table.removeAll(KINDS_BY_TYPE[type], path), "removed", path);
  }

  /** Notifies all remaining watchers that the session has ended. */
  end(): void {
    for (const { path, watcher } of this.table.drain()) {
      this.#tell([watcher], "sessionEnded", path);
    }
  }

  #tell(watchers: readonly Watcher[], kind: WatchEvent["kind"], serverPath: string): void {
    const event = { kind, path: this.#toClientPath(serverPath) };
    for (const watcher of watchers) watcher(event);
  }
}

function emptyBatch(): WatchBatch {
  return { data: [], exist: [], child: [], persistent: [], persistentRecursive: [] };
}

function encodedLength(path: string): number {
  return 4 + new TextEncoder().encode(path).length;
}

function* selfAndAncestors(path: string): Generator<string> {
  for (let end = path.length; end > 0; end = path.lastIndexOf("/", end - 1)) {
    yield path.slice(0, end);
  }
  if (path !== "/") yield "/";
}
