import {
  type Acl,
  type CreateMode,
  isFinal,
  type NodeData,
  parentPath,
  type SessionState,
  type Stat,
  TransactionError,
  type TransactionStep,
  type Watcher,
  ZkError,
  type ZkErrorCode,
  type ZooKeeper,
} from "#zookeeper";
import { abortable } from "../../../src/base/async/abortable.ts";
import { childrenOf, FakeEnsemble, type FakeTree, statOf } from "./ensemble.ts";

/** A fault for the next request of an operation. */
export interface FakeFault {
  operation: string;
  /** Matches part of the path; by default any. */
  path?: string;
  /**
   * The connection is lost before or after the request takes effect, or the server returns an
   * error.
   */
  kind: "lost-before" | "lost-after" | ZkErrorCode;
  /** The step of a transaction that causes the error. */
  step?: number;
  /** Runs instead of the request's effect, or after it. */
  then?: (path: string) => void;
}

/** A request as the client sent it. */
export interface SentRequest {
  operation: string;
  path: string;
  data?: Uint8Array;
  mode?: CreateMode;
  acl?: readonly Acl[];
  steps?: readonly TransactionStep[];
}

type Options = Pick<SentRequest, "mode" | "acl"> & { watch?: Watcher; signal?: AbortSignal };

interface Request extends SentRequest {
  act: () => unknown;
  resolve: (value: unknown) => void;
  reject: (error: unknown) => void;
  isLost: boolean;
}

/**
 * A session with the fake ensemble: requests take effect in order, and responses arrive in that
 * order. By default both happen immediately; a model controls each step. The test sets the state
 * of the session, which does not hold back requests.
 */
export class FakeZooKeeper {
  readonly requests: SentRequest[] = [];
  readonly faults: FakeFault[] = [];
  readonly listeners = new Set<(state: SessionState) => void>();
  /** The watchers that wait for a change of a node, and of its children. */
  readonly watches = {
    data: new Map<string, Set<Watcher>>(),
    children: new Map<string, Set<Watcher>>(),
  };
  state: SessionState = { kind: "connecting" };
  /** Whether the server of this session lags behind the writes of others. */
  isLagging = false;
  /** Delays a transaction or fails it; gets its number, from 1. */
  beforeTransaction: ((count: number) => Promise<void> | void) | undefined;
  /** Called when the client gives up its connection. */
  reconnect: (reason: Error) => void = () => {};
  readonly #isManual: boolean;
  #queue: Request[] = [];
  #replies: { request: Request; settle: () => void }[] = [];
  #view: FakeTree;
  #sequence = 0;

  constructor(
    readonly ensemble = new FakeEnsemble(),
    readonly session = 1n,
    { isManual = false }: { isManual?: boolean } = {},
  ) {
    this.#isManual = isManual;
    this.#view = ensemble.tree;
    ensemble.follow(() => {
      if (!this.isLagging) this.#catchUp();
    });
  }

  get asZooKeeper(): ZooKeeper {
    return this as unknown as ZooKeeper;
  }

  get credentials(): { id: bigint } {
    return { id: this.session };
  }

  /** The operation of each request. */
  get calls(): string[] {
    return this.requests.map(({ operation }) => operation);
  }

  get transactions(): (readonly TransactionStep[])[] {
    return this.requests.flatMap(({ steps }) => steps ? [steps] : []);
  }

  /** The ACL of each attempt to create nodes. */
  get acls(): (readonly Acl[] | undefined)[] {
    return [
      ...this.requests.filter(({ operation }) => operation.startsWith("create")),
      ...this.transactions.flat().filter((step) => step.kind === "create"),
    ].map(({ acl }) => acl);
  }

  /** Number of distinct waiting watchers. */
  get watcherCount(): number {
    const sets = Object.values(this.watches).flatMap((byPath) => [...byPath.values()]);
    return new Set(sets.flatMap((watchers) => [...watchers])).size;
  }

  get hasRequest(): boolean {
    return this.#queue.length > 0;
  }

  get hasReply(): boolean {
    return this.#replies.length > 0;
  }

  requestsOf(operation: string): SentRequest[] {
    return this.requests.filter((request) => request.operation === operation);
  }

  onStateChange(listener: (state: SessionState) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  changeState(state: SessionState): void {
    this.state = state;
    for (const listener of [...this.listeners]) listener(state);
  }

  /** Reports a new connection. */
  connect(negotiatedTimeoutMs: number, attachSentAt = performance.now()): void {
    const connection = { negotiatedTimeoutMs, server: "a:1", attachSentAt };
    this.changeState({ kind: "connected", sessionId: this.session, ...connection });
  }

  async connected({ signal }: { signal: AbortSignal }): Promise<void> {
    while (this.state.kind !== "connected") {
      signal.throwIfAborted();
      if (isFinal(this.state)) throw new ZkError("SessionExpired", { operation: "connect" });
      const changed = Promise.withResolvers<void>();
      const unsubscribe = this.onStateChange(() => changed.resolve());
      await abortable(changed.promise, signal).finally(unsubscribe);
    }
  }

  /** Executes the next request on the server. */
  executeNext(): void {
    const request = this.#queue.shift()!;
    let settle: () => void;
    try {
      const value = this.#execute(request);
      settle = () => request.resolve(value);
    } catch (error) {
      settle = () => request.reject(error);
    }
    if (!request.isLost) this.#replies.push({ request, settle });
  }

  /** Delivers the next response. */
  deliverNext(): void {
    const { request, settle } = this.#replies.shift()!;
    if (!request.isLost) settle();
  }

  /** Interrupts the connection; the server still receives the first `kept` pending requests. */
  cut(kept: number): void {
    const lost = [...this.#replies.map(({ request }) => request), ...this.#queue];
    this.#replies = [];
    this.#queue = this.#queue.slice(0, kept);
    for (const request of lost) {
      if (request.isLost) continue;
      request.isLost = true;
      request.reject(new ZkError("ConnectionLoss", request));
    }
  }

  exists(path: string, { watch, signal }: Options = {}): Promise<Stat | undefined> {
    return this.#call({ operation: "exists", path }, signal, () => {
      const node = this.#view.get(path);
      this.#watch("data", path, watch);
      return node && statOf(this.#view, path, node);
    });
  }

  getData(path: string, { watch, signal }: Options = {}): Promise<NodeData> {
    return this.#call({ operation: "getData", path }, signal, () => {
      const node = this.#read(path);
      this.#watch("data", path, watch);
      return node;
    });
  }

  getChildren(
    path: string,
    { watch, signal }: Options = {},
  ): Promise<{ children: string[]; stat: Stat }> {
    return this.#call({ operation: "getChildren", path }, signal, () => {
      const { stat } = this.#read(path);
      this.#watch("children", path, watch);
      return { children: childrenOf(this.#view, path), stat };
    });
  }

  multiRead(paths: readonly string[], { signal }: Options = {}): Promise<(NodeData | ZkError)[]> {
    const read = (path: string) => {
      try {
        return this.#read(path);
      } catch (error) {
        return error as ZkError;
      }
    };
    return this.#call({ operation: "multiRead", path: paths[0]! }, signal, () => paths.map(read));
  }

  sync(path: string, { signal }: Options = {}): Promise<void> {
    return this.#call({ operation: "sync", path }, signal, () => this.#catchUp());
  }

  multi(steps: readonly TransactionStep[], { signal }: Options = {}): Promise<unknown[]> {
    const request = { operation: "multi", path: steps.at(-1)!.path, steps };
    const send = () =>
      this.#send(request, signal, () => {
        this.#commit(steps);
        return steps.map(() => ({ kind: "done" }));
      });
    this.requests.push(request);
    const before = this.beforeTransaction;
    return before ? Promise.try(before, this.transactions.length).then(send) : send();
  }

  create(prefix: string, data: Uint8Array, { mode, acl, signal }: Options = {}) {
    return this.#call({ operation: "create", path: prefix, data, mode, acl }, signal, () => {
      const number = mode?.endsWith("Sequential") ? `${this.#sequence++}`.padStart(10, "0") : "";
      const path = prefix + number;
      const lifetime = mode?.startsWith("ephemeral") ? "ephemeral" : "persistent";
      this.#commit([{ kind: "create", path, data, acl, mode: lifetime }]);
      return { path, stat: this.#read(path).stat };
    });
  }

  createPath(path: string, { mode, acl, signal }: Options = {}): Promise<void> {
    const create = (path: string) => {
      if (this.ensemble.tree.has(path)) return;
      create(parentPath(path));
      this.#commit([{ kind: "create", path, acl }]);
    };
    return this.#call({ operation: "createPath", path, mode, acl }, signal, () => create(path));
  }

  setData(
    path: string,
    data: Uint8Array,
    { version, signal }: Options & { version?: number } = {},
  ): Promise<Stat> {
    return this.#call({ operation: "setData", path, data }, signal, () => {
      this.#commit([{ kind: "setData", path, data, version }]);
      return this.#read(path).stat;
    });
  }

  delete(path: string, { signal }: Options = {}): Promise<void> {
    const act = () => this.#commit([{ kind: "delete", path }]);
    return this.#call({ operation: "delete", path }, signal, act);
  }

  #call<T>(request: SentRequest, signal: AbortSignal | undefined, act: () => T): Promise<T> {
    this.requests.push(request);
    return this.#send(request, signal, act);
  }

  #send<T>(request: SentRequest, signal: AbortSignal | undefined, act: () => T): Promise<T> {
    const answer = Promise.withResolvers<T>();
    const resolve = (value: unknown) => answer.resolve(value as T);
    if (signal?.aborted) return Promise.reject(signal.reason);
    this.#queue.push({ ...request, act, resolve, reject: answer.reject, isLost: false });
    if (!this.#isManual) queueMicrotask(() => this.#pump());
    return signal === undefined ? answer.promise : abortable(answer.promise, signal);
  }

  #commit(steps: readonly TransactionStep[]): void {
    this.ensemble.commit(steps, this.session);
    this.#catchUp();
  }

  #pump(): void {
    while (this.hasRequest) this.executeNext();
    while (this.hasReply) this.deliverNext();
  }

  #execute({ operation, path, steps, act }: Request): unknown {
    const what = { operation, path };
    if (this.ensemble.isEnded(this.session)) {
      if (this.state.kind !== "expired") {
        this.changeState({ kind: "expired", sessionId: this.session });
      }
      throw new ZkError("SessionExpired", what);
    }
    if (this.ensemble.unimplemented.has(operation)) throw new ZkError("Unimplemented", what);
    const at = this.faults.findIndex((fault) =>
      fault.operation === operation && path.includes(fault.path ?? "")
    );
    if (at < 0) return act();
    const { kind, step, then } = this.faults.splice(at, 1)[0]!;
    if (kind === "lost-after") act();
    then?.(path);
    if (step !== undefined) throw new TransactionError(kind as ZkErrorCode, steps![step]!, step);
    if (!kind.startsWith("lost")) throw new ZkError(kind as ZkErrorCode, what);
    throw new ZkError("ConnectionLoss", what);
  }

  #read(path: string): NodeData {
    const what = { operation: "getData", path };
    const node = this.#view.get(path);
    if (node === undefined) throw new ZkError("NoNode", what);
    if (this.ensemble.forbidden.has(path)) throw new ZkError("NoAuth", what);
    return { data: node.data, stat: statOf(this.#view, path, node) };
  }

  #watch(kind: "data" | "children", path: string, watcher: Watcher | undefined): void {
    const byPath = this.watches[kind];
    if (watcher) byPath.set(path, (byPath.get(path) ?? new Set<Watcher>()).add(watcher));
  }

  #catchUp(): void {
    const before = this.#view;
    this.#view = this.ensemble.tree;
    for (const [kind, zxid] of [["data", "mzxid"], ["children", "pzxid"]] as const) {
      for (const [path, watchers] of [...this.watches[kind]]) {
        const [old, now] = [before.get(path), this.#view.get(path)];
        if (old?.[zxid] === now?.[zxid]) continue;
        this.watches[kind].delete(path);
        const change = !now ? "deleted" : !old ? "created" : `${kind}Changed` as const;
        for (const watcher of watchers) watcher({ kind: change, path });
      }
    }
  }
}
