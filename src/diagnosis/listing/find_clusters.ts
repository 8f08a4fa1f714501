import { isZkError, joinPath, parentPath, retryOnConnectionLoss, type ZooKeeper } from "#zookeeper";
import { abandonAfter } from "../../base/async/abortable.ts";
import { inParallel } from "../../base/async/in_parallel.ts";
import { APPLICATION_SUFFIX, OPERATION_SUFFIX, POWER_OFFS } from "../../election/layout.ts";
import { BoundedReads, TooManyReadsError } from "./bounded_reads.ts";
import { type ClusterCondition, readCondition } from "./cluster_condition.ts";
import { type ClusterKind, isPart, kindOf, possibleParts } from "./cluster_parts.ts";

/** A cluster or another node below the root. */
export type ListedNode =
  & { path: string }
  & (
    | ClusterCondition
    /** A child of the root that neither is nor contains a cluster. */
    | { kind: "foreign" }
    /** This session may not read it, or it has too many children. */
    | { kind: "unreadable" }
  );

export interface ClusterListing {
  /** Sorted by path. */
  nodes: readonly ListedNode[];
  /** False if the limit of reads was reached. */
  isComplete: boolean;
}

export interface ClusterSearch {
  /** The node to search below, on all levels. */
  root: string;
  /** How many nodes to read at most that do not belong to clusters, and for the state of each cluster. */
  maxReads?: number;
  signal: AbortSignal;
}

const MAX_READS = 5000;
const PARALLEL_NODES = 20;
const LIST_LIMIT_MS = 30_000;

/** Finds the clusters below a root, and other nodes; only reads. */
export async function findClusters(
  zk: ZooKeeper,
  options: ClusterSearch,
): Promise<ClusterListing> {
  const { root } = options;
  const walk = new ClusterWalk(zk, options);
  // Level by level, so that a large foreign tree does not use up the reads for clusters above it.
  for (let level = [root]; level.length > 0;) level = await walk.visitAll(level);
  return walk.listing();
}

/** For decisions: this and later reads see all earlier writes. Throws a TimeoutError if ZooKeeper is too slow. */
export function findCurrentClusters(
  zk: ZooKeeper,
  { root, signal }: ClusterSearch,
): Promise<ClusterListing> {
  return abandonAfter(async (signal) => {
    await retryOnConnectionLoss(() => zk.sync(root, { signal }), { signal });
    return await findClusters(zk, { root, signal });
  }, { act: "Listing the clusters", timeoutMs: LIST_LIMIT_MS, signal });
}

/** The path below the root. The root itself can also be a cluster. */
export function clusterId(path: string, root: string): string {
  if (path === root) return "/";
  return root === "/" ? path : path.slice(root.length);
}

class ClusterWalk {
  readonly #newReads: () => BoundedReads;
  readonly #reads: BoundedReads;
  readonly #root: string;
  readonly #found: ListedNode[] = [];
  readonly #unread: string[] = [];
  /** Children of the root that are not clusters. */
  readonly #others: string[] = [];

  constructor(zk: ZooKeeper, { root, maxReads: limit = MAX_READS, signal }: ClusterSearch) {
    this.#newReads = () => new BoundedReads(zk, { limit, signal });
    this.#reads = this.#newReads();
    this.#root = root;
  }

  /** Visits nodes, and returns the children to visit next. */
  async visitAll(paths: readonly string[]): Promise<string[]> {
    const next: string[] = [];
    await inParallel(paths, PARALLEL_NODES, async (path) => {
      for (const child of await this.#visitIfAllowed(path)) next.push(child);
    });
    return next.sort();
  }

  listing(): ClusterListing {
    const known = [...this.#found.map(({ path }) => path), ...this.#unread];
    const withClusters = new Set(known.map((path) => this.#childAbove(path)));
    const foreign = this.#others
      .filter((other) => !withClusters.has(other))
      .map((path) => ({ kind: "foreign", path }) as const);
    const nodes = [...this.#found, ...foreign].sort(byPath);
    return { nodes, isComplete: this.#unread.length === 0 };
  }

  /** The child of the root that a path goes through. */
  #childAbove(path: string): string {
    const end = path.indexOf("/", joinPath(this.#root, "").length);
    return end < 0 ? path : path.slice(0, end);
  }

  async #visitIfAllowed(path: string): Promise<string[]> {
    try {
      return await this.#visit(path);
    } catch (error) {
      if (error instanceof TooManyReadsError) this.#unread.push(path);
      else if (isRefusal(error)) this.#found.push({ kind: "unreadable", path });
      else throw error;
      return [];
    }
  }

  async #visit(path: string): Promise<string[]> {
    if (Object.values(POWER_OFFS).some((name) => path === joinPath(this.#root, name))) return [];
    const children = await this.#reads.children(path);
    if (children === undefined) return [];
    const parts = await this.#parts(path, children);
    const kind = kindOf(parts);
    if (kind !== undefined) {
      // Any number of dead clusters must not hide others.
      this.#reads.allow(1 + possibleParts(children).length);
      this.#found.push(await this.#node(path, kind));
    } else if (
      path !== this.#root && parentPath(path) === this.#root &&
      ![APPLICATION_SUFFIX, OPERATION_SUFFIX].some((suffix) => path.endsWith(suffix))
    ) this.#others.push(path);
    return children.filter((name) => !parts.has(name)).map((name) => joinPath(path, name));
  }

  async #parts(path: string, children: readonly string[]): Promise<Set<string>> {
    const parts = new Set<string>();
    await Promise.all(
      possibleParts(children).map(async (name) => {
        // Without permission, the child is visited later and then reported as unreadable.
        const below = await ifAllowed(() => this.#reads.children(joinPath(path, name)));
        if (below !== undefined && isPart(name, below)) parts.add(name);
      }),
    );
    return parts;
  }

  async #node(path: string, kind: ClusterKind): Promise<ListedNode> {
    const condition = await ifAllowed(() => readCondition(this.#newReads(), { path, kind }));
    return { path, ...condition ?? { kind: "unreadable" } };
  }
}

/** The result, or undefined if a read was not permitted. */
async function ifAllowed<T>(act: () => Promise<T>): Promise<T | undefined> {
  try {
    return await act();
  } catch (error) {
    if (!isRefusal(error)) throw error;
  }
}

function isRefusal(error: unknown): boolean {
  return isZkError(error, "NoAuth", "ResponseTooLarge");
}

function byPath(one: ListedNode, other: ListedNode): number {
  return one.path < other.path ? -1 : 1;
}
