import {
  joinPath,
  retryOnConnectionLoss,
  type SessionState,
  ZkError,
  type ZooKeeper,
} from "#zookeeper";
import type { Configuration } from "../../../config/configuration.ts";
import { openClusterStorage } from "../../../master/state/open_state.ts";
import { electionLayout } from "../../../election/layout.ts";
import type { LeaderInformation } from "../../../election/leadership.ts";
import { followLeader } from "../../../election/leader_retrieval.ts";
import { createLogger } from "../../../base/log/logger.ts";
import type { EntryVersion } from "../../../state/entry.ts";
import { StateError } from "../../../state/errors.ts";
import { asStateError } from "../../../state/failure.ts";
import { stateLayout } from "../../../state/layout.ts";
import { versionOf } from "../../../state/pointer.ts";
import { readPointer } from "../../../state/pointers.ts";
import { brokenEntry, checkName, StateReader } from "../../../state/state_reader.ts";
import type { Storage } from "../../../state/storage/storage.ts";
import { openZooKeeper } from "../../../coordination/command_session.ts";

/** Access to the state of a cluster and to its leader. */
export type StateAccess = Pick<ZooKeeperAccess, keyof ZooKeeperAccess>;

/** The time without a connection after which a command fails, once it was connected. */
const OUTAGE_TIMEOUT_MS = 30_000;

/**
 * Opens a session with ZooKeeper.
 * @throws {StateError} `unavailable`
 */
export async function openStateAccess(
  configuration: Configuration,
  { signal, outageTimeoutMs = OUTAGE_TIMEOUT_MS }: {
    signal: AbortSignal;
    outageTimeoutMs?: number;
  },
): Promise<StateAccess> {
  const { zookeeper } = configuration;
  const zk = await openZooKeeper(zookeeper, { signal });
  return new ZooKeeperAccess(configuration, zk, outageTimeoutMs);
}

class ZooKeeperAccess implements AsyncDisposable {
  readonly configuration: Configuration;
  readonly #zk: ZooKeeper;
  readonly #lost = new AbortController();
  /** Aborts with a StateError if the connection to ZooKeeper is lost for too long. */
  readonly lost: AbortSignal = this.#lost.signal;
  #outage: ReturnType<typeof setTimeout> | undefined;
  #storage: Storage | undefined;

  constructor(configuration: Configuration, zk: ZooKeeper, outageTimeoutMs: number) {
    this.configuration = configuration;
    this.#zk = zk;
    zk.onStateChange((state) => this.#watch(state, outageTimeoutMs));
  }

  /** Reads entries without the leader, including all acknowledged writes. Opens the storage. */
  async reader(options: { signal: AbortSignal }): Promise<StateReader> {
    const { zookeeper: { namespace } } = this.configuration;
    const storage = this.#storage ??= await openStorageOf(this.configuration, this.#zk);
    await this.#sync("read the state", options);
    return new StateReader({ zk: this.#zk, namespace, storage });
  }

  /**
   * The versions of an entry, newest first, including all acknowledged writes; none if it does not exist.
   * Does not open the storage.
   * @throws {StateError} `broken` | `unavailable`
   */
  async versions(
    name: string,
    options: { signal: AbortSignal },
  ): Promise<readonly EntryVersion[]> {
    checkName(name);
    await this.#sync(`read ${name}`, options);
    return await asStateError(`read ${name}`, async () => {
      const { entries } = stateLayout(this.configuration.zookeeper.namespace);
      const found = await readPointer(this.#zk, joinPath(entries, name), options);
      if (found.kind === "unreadable") throw brokenEntry(name, found.problem);
      if (found.kind === "none" || found.pointer.isDeleted) return [];
      return found.pointer.versions.map(versionOf);
    });
  }

  /** Yields the current leader and each new one; undefined if there is none. */
  async *leaders(
    { signal }: { signal: AbortSignal },
  ): AsyncIterable<LeaderInformation | undefined> {
    const layout = electionLayout(this.configuration.zookeeper.namespace);
    const logger = createLogger("leader", { level: "error" });
    try {
      yield* followLeader(this.#zk, { layout, logger, signal });
    } catch (error) {
      if (!(error instanceof ZkError)) throw error;
      throw new StateError("unavailable", `Cannot find the leader: ${error.message}`, {
        cause: error,
      });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#storage?.[Symbol.asyncDispose]();
    await this.#zk.close();
    clearTimeout(this.#outage);
  }

  #watch(state: SessionState, timeoutMs: number): void {
    clearTimeout(this.#outage);
    if (state.kind !== "suspended") return;
    const message = `There was no connection to ZooKeeper for ${timeoutMs / 1000} s`;
    const abort = () => this.#lost.abort(new StateError("unavailable", message));
    this.#outage = setTimeout(abort, timeoutMs);
  }

  // Without sync, the server of this session could return data that is older than the last write of the leader.
  async #sync(act: string, options: { signal: AbortSignal }): Promise<void> {
    const { root } = stateLayout(this.configuration.zookeeper.namespace);
    const zk = this.#zk;
    await asStateError(act, () => retryOnConnectionLoss(() => zk.sync(root, options), options));
  }
}

/** Opens the configured storage for a command. */
export async function openStorageOf(configuration: Configuration, zk: ZooKeeper): Promise<Storage> {
  const logger = createLogger("storage", { level: "error" });
  // In ZooKeeper mode, the configuration always contains a storage directory.
  return (await openClusterStorage(configuration, { session: () => zk, logger }))!;
}
