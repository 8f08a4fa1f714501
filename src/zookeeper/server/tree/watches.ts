import { EventType, Permission, WatcherType } from "../../wire/constants.ts";
import type { Acl } from "../../wire/records.ts";
import { allows } from "./acls.ts";
import type { ChangedNode } from "./apply.ts";
import { parentPath } from "./paths.ts";
import type { Requester } from "./requests.ts";

/** Who is notified: a connection, of which this module knows only the requester. */
export interface Watcher {
  readonly requester: Requester;
}

/** A notification of a watcher; `type` is one of `EventType`. */
export interface WatchEvent {
  readonly watcher: Watcher;
  readonly type: number;
  readonly path: string;
  /** The transaction that caused it. */
  readonly zxid: bigint;
}

/** Numbers of watches; one of data and children counts twice, as in ZooKeeper. */
export interface WatchCounts {
  readonly watchers: number;
  readonly paths: number;
  readonly watches: number;
}

/**
 * Bit flags of what a watcher watches at a path. Like ZooKeeper 3.8, a persistent or recursive
 * watch is stored as one of data and one of children, which can be removed separately.
 */
export const Watch = {
  data: 1,
  children: 2,
  persistentData: 4,
  persistentChildren: 8,
  recursiveData: 16,
  recursiveChildren: 32,
} as const;

const OF_DATA = Watch.data | Watch.persistentData | Watch.recursiveData;
const OF_CHILDREN = Watch.children | Watch.persistentChildren | Watch.recursiveChildren;
const ALL = OF_DATA | OF_CHILDREN;
const ONE_SHOT = Watch.data | Watch.children;

/** A persistent watch consists of two flags. */
export const PERSISTENT: number = Watch.persistentData | Watch.persistentChildren;
export const RECURSIVE: number = Watch.recursiveData | Watch.recursiveChildren;

/**
 * The flags for the types of `removeWatches` and `checkWatches`; the last two exist since ZooKeeper
 * 3.9.
 */
export const WATCHES_OF_TYPE: ReadonlyMap<number, number> = new Map([
  [WatcherType.children, OF_CHILDREN],
  [WatcherType.data, OF_DATA],
  [WatcherType.any, ALL],
  [WatcherType.persistent, PERSISTENT],
  [WatcherType.persistentRecursive, RECURSIVE],
]);

/** An event, and the flags of the watches that it triggers. */
interface Firing {
  readonly path: string;
  readonly acl: readonly Acl[];
  readonly zxid: bigint;
  readonly type: number;
  readonly watches: number;
}

/** All watches. Most paths have one watcher, so a set is created only for several. */
export class Watches {
  readonly #watchers = new Map<string, Watcher | Set<Watcher>>();
  readonly #paths = new Map<Watcher, Map<string, number>>();
  #count = 0;
  #recursiveCount = 0;

  add(path: string, watcher: Watcher, watches: number): void {
    const before = this.#get(path, watcher);
    if (before === 0) this.#link(path, watcher);
    this.#set(path, watcher, { before, after: before | watches });
  }

  has(path: string, watcher: Watcher, watches: number): boolean {
    return (this.#get(path, watcher) & watches) !== 0;
  }

  /** Removes watches of a path; returns false if there were none. */
  remove(path: string, watcher: Watcher, watches: number): boolean {
    const before = this.#get(path, watcher);
    if ((before & watches) === 0) return false;
    this.#set(path, watcher, { before, after: before & ~watches });
    return true;
  }

  removeWatcher(watcher: Watcher): void {
    for (const [path, watches] of this.#paths.get(watcher) ?? []) {
      this.#set(path, watcher, { before: watches, after: 0 });
    }
  }

  /**
   * Returns the events of a change, and removes the triggered one-shot watches. A watcher of both a
   * node's data and its children is notified of its deletion once. Clients that may not read a node
   * are not notified, since ZooKeeper's fix of CVE-2024-23944.
   */
  fire({ kind, path, acl, parentAcl }: ChangedNode, zxid: bigint): WatchEvent[] {
    switch (kind) {
      case "created":
        return [
          ...this.#fire({ path, acl, zxid, type: EventType.created, watches: OF_DATA }),
          ...this.#childrenChanged(path, parentAcl, zxid),
        ];
      case "deleted":
        return [
          ...this.#fire({ path, acl, zxid, type: EventType.deleted, watches: ALL }),
          ...this.#childrenChanged(path, parentAcl, zxid),
        ];
      case "dataChanged":
        return this.#fire({ path, acl, zxid, type: EventType.dataChanged, watches: OF_DATA });
    }
  }

  counts(): WatchCounts {
    return {
      watchers: this.#paths.size,
      paths: this.#watchers.size,
      watches: this.#count,
    };
  }

  *byWatcher(): Generator<[Watcher, Iterable<string>]> {
    for (const [watcher, paths] of this.#paths) yield [watcher, paths.keys()];
  }

  /**
   * Recursive watches are not notified of changed lists of children, because they see the children
   * themselves.
   */
  #childrenChanged(path: string, acl: readonly Acl[], zxid: bigint): WatchEvent[] {
    const parent = parentPath(path) || "/";
    const type = EventType.childrenChanged;
    return this.#fire({ path: parent, acl, zxid, type, watches: OF_CHILDREN & ~RECURSIVE });
  }

  #fire({ path, acl, zxid, type, watches }: Firing): WatchEvent[] {
    const isAboutAll = isRecursive(watches) && this.#recursiveCount > 0;
    if (!isAboutAll && !this.#watchers.has(path)) return [];
    const concerned = new Set<Watcher>();
    for (const watcher of this.#watchersOf(path)) {
      if (this.has(path, watcher, watches)) concerned.add(watcher);
    }
    for (const watcher of concerned) this.remove(path, watcher, watches & ONE_SHOT);
    if (isAboutAll) this.#addRecursive(path, watches & RECURSIVE, concerned);
    const events: WatchEvent[] = [];
    for (const watcher of concerned) {
      const mayKnow = allows(acl, Permission.read, watcher.requester.identities);
      if (mayKnow) events.push({ watcher, type, path, zxid });
    }
    return events;
  }

  #addRecursive(path: string, watches: number, concerned: Set<Watcher>): void {
    for (let at = path; at !== "" && at !== "/";) {
      at = parentPath(at) || "/";
      for (const watcher of this.#watchersOf(at)) {
        if (this.has(at, watcher, watches)) concerned.add(watcher);
      }
    }
  }

  #watchersOf(path: string): Iterable<Watcher> {
    const watchers = this.#watchers.get(path);
    if (watchers === undefined) return [];
    return watchers instanceof Set ? watchers : [watchers];
  }

  #get(path: string, watcher: Watcher): number {
    return this.#paths.get(watcher)?.get(path) ?? 0;
  }

  #set(path: string, watcher: Watcher, { before, after }: { before: number; after: number }): void {
    this.#count += countOf(after) - countOf(before);
    this.#recursiveCount += Number(isRecursive(after)) - Number(isRecursive(before));
    if (after === 0) return this.#unlink(path, watcher);
    this.#paths.get(watcher)!.set(path, after);
  }

  #link(path: string, watcher: Watcher): void {
    const watchers = this.#watchers.get(path);
    if (watchers === undefined) this.#watchers.set(path, watcher);
    else if (watchers instanceof Set) watchers.add(watcher);
    else this.#watchers.set(path, new Set([watchers, watcher]));
    if (!this.#paths.has(watcher)) this.#paths.set(watcher, new Map());
  }

  #unlink(path: string, watcher: Watcher): void {
    const watchers = this.#watchers.get(path);
    if (watchers instanceof Set) watchers.delete(watcher);
    if (watchers === watcher || (watchers as Set<Watcher>).size === 0) this.#watchers.delete(path);
    const paths = this.#paths.get(watcher)!;
    paths.delete(path);
    if (paths.size === 0) this.#paths.delete(watcher);
  }
}

function isRecursive(watches: number): boolean {
  return (watches & RECURSIVE) !== 0;
}

function countOf(watches: number): number {
  return Number((watches & OF_DATA) !== 0) + Number((watches & OF_CHILDREN) !== 0);
}
