import {
  type Acl,
  OPEN_ACL,
  parentPath,
  type Stat,
  TransactionError,
  type TransactionStep,
  validatePath,
  ZkError,
  type ZkErrorCode,
} from "#zookeeper";

/** A node with its ZooKeeper metadata. */
export interface FakeNode {
  data: Uint8Array;
  version: number;
  czxid: bigint;
  mzxid: bigint;
  pzxid: bigint;
  owner: bigint;
  acl: readonly Acl[];
}

export type FakeTree = ReadonlyMap<string, FakeNode>;

/** A committed change of the tree. */
export interface FakeCommit {
  steps: readonly TransactionStep[];
  session: bigint;
  before: FakeTree;
  after: FakeTree;
}

/** The committed state of all servers: one tree per transaction, and the active sessions. */
export class FakeEnsemble {
  readonly #ended = new Set<bigint>();
  readonly #followers = new Set<() => void>();
  #zxid = 0x1_0000_0000n;
  #tree: FakeTree = new Map([["/", newNode({ zxid: 0n })]]);
  /** Called immediately for each change. */
  onCommit: (commit: FakeCommit) => void = () => {};
  /** Paths without read and write permission. */
  readonly forbidden = new Set<string>();
  /** Operations that its servers do not support, like old ones. */
  readonly unimplemented = new Set<string>();

  get tree(): FakeTree {
    return this.#tree;
  }

  /** Calls the listener after each change. */
  follow(listener: () => void): void {
    this.#followers.add(listener);
  }

  /** Applies all steps or none; a failed transaction also uses a zxid. */
  commit(steps: readonly TransactionStep[], session = 0n): void {
    this.#zxid += 1n;
    if (this.#ended.has(session)) throw new ZkError("SessionExpired", { operation: "multi" });
    const before = this.#tree;
    const draft = new Map(before);
    for (const [index, step] of steps.entries()) {
      const code = this.#apply(draft, step, session);
      if (code !== undefined) throw new TransactionError(code, step, index);
    }
    this.#tree = draft;
    this.onCommit({ steps, session, before, after: draft });
    for (const follower of this.#followers) follower();
  }

  /** Creates nodes and their parents, regardless of the owner. */
  make(path: string, options: { data?: Uint8Array; session?: bigint } = {}): bigint {
    const { data, session = 0n } = options;
    const parent = parentPath(path);
    if (!this.#tree.has(parent)) this.make(parent);
    const mode = session === 0n ? "persistent" : "ephemeral";
    this.commit([{ kind: "create", path, data, mode }], session);
    return this.#tree.get(path)!.czxid;
  }

  /** Creates a node with its parents, or writes to it; `node` overrides any of its fields. */
  put(path: string, node: Partial<FakeNode> = {}): this {
    const { data = new Uint8Array() } = node;
    if (this.#tree.has(path)) this.commit([{ kind: "setData", path, data }]);
    else this.make(path, { data });
    return this.patch(path, node);
  }

  /** Creates empty nodes with their parents. */
  add(...paths: readonly string[]): this {
    for (const path of paths) this.put(path);
    return this;
  }

  /** Changes a node without a transaction, so that no watch fires. */
  patch(path: string, changes: Partial<FakeNode>): this {
    this.#tree = new Map(this.#tree).set(path, { ...this.#tree.get(path)!, ...changes });
    for (const follower of this.#followers) follower();
    return this;
  }

  /** Deletes a node and its descendants, like an operator would. */
  remove(path: string): void {
    const paths = [...this.#tree.keys()].filter((other) =>
      other === path || other.startsWith(`${path}/`)
    );
    this.commit(paths.sort().reverse().map((path) => ({ kind: "delete", path })));
  }

  /** Expires a session, and deletes its ephemeral nodes. */
  expire(session: bigint): void {
    const owned = [...this.#tree].filter(([, { owner }]) => owner === session);
    if (owned.length > 0) this.commit(owned.map(([path]) => ({ kind: "delete", path })));
    this.#ended.add(session);
  }

  isEnded(session: bigint): boolean {
    return this.#ended.has(session);
  }

  #apply(
    tree: Map<string, FakeNode>,
    step: TransactionStep,
    session: bigint,
  ): ZkErrorCode | undefined {
    validatePath(step.path);
    if (this.forbidden.has(step.path)) return "NoAuth";
    const node = tree.get(step.path);
    if (step.kind === "create") return this.#create(tree, step, session);
    if (node === undefined) return "NoNode";
    const { version = -1 } = step;
    if (version >= 0 && version !== node.version) return "BadVersion";
    if (step.kind === "setData") {
      const { data } = step;
      tree.set(step.path, { ...node, data, version: node.version + 1, mzxid: this.#zxid });
    } else if (step.kind === "delete") {
      if (childrenOf(tree, step.path).length > 0) return "NotEmpty";
      tree.delete(step.path);
      this.#touch(tree, parentPath(step.path));
    }
  }

  #create(
    tree: Map<string, FakeNode>,
    step: TransactionStep & { kind: "create" },
    session: bigint,
  ): ZkErrorCode | undefined {
    const { path, data, acl, mode = "persistent" } = step;
    if (!tree.has(parentPath(path))) return "NoNode";
    if (tree.has(path)) return "NodeExists";
    const owner = mode === "ephemeral" ? session : 0n;
    tree.set(path, newNode({ zxid: this.#zxid, data, acl, owner }));
    this.#touch(tree, parentPath(path));
  }

  #touch(tree: Map<string, FakeNode>, path: string): void {
    tree.set(path, { ...tree.get(path)!, pzxid: this.#zxid });
  }
}

/** Returns the names of a node's children. */
export function childrenOf(tree: FakeTree, path: string): string[] {
  const prefix = path === "/" ? "/" : `${path}/`;
  return [...tree.keys()]
    .filter((other) => other.startsWith(prefix) && other !== "/")
    .map((other) => other.slice(prefix.length))
    .filter((name) => !name.includes("/"));
}

function newNode(
  { zxid, data = new Uint8Array(), acl = OPEN_ACL, owner = 0n }: {
    zxid: bigint;
    data?: Uint8Array;
    acl?: readonly Acl[];
    owner?: bigint;
  },
): FakeNode {
  return { data, version: 0, czxid: zxid, mzxid: zxid, pzxid: zxid, owner, acl };
}

/** Returns the stat of a node. */
export function statOf(tree: FakeTree, path: string, node: FakeNode): Stat {
  const { version, czxid, mzxid, pzxid, owner, data } = node;
  return {
    czxid,
    mzxid,
    ctime: 0n,
    mtime: 0n,
    version,
    cversion: 0,
    aversion: 0,
    ephemeralOwner: owner,
    dataLength: data.length,
    numChildren: childrenOf(tree, path).length,
    pzxid,
  };
}
