import { isZkError, retryOnConnectionLoss, SilenceError, type ZooKeeper } from "#zookeeper";
import { abandonAfter } from "../../base/async/abortable.ts";
import type { Configuration, ZooKeeperConfiguration } from "../../config/configuration.ts";
import { openHighAvailabilityServices } from "../../coordination/open.ts";
import type { HighAvailabilityServices } from "../../coordination/services.ts";
import { type ElectionLayout, electionLayout } from "../../election/layout.ts";
import type { LeaderInformation } from "../../election/leadership.ts";
import { type Pause, readPause } from "../../election/pause.ts";
import { readLeader } from "../../election/leader_retrieval.ts";
import { SILENT_LOGGER } from "../../base/log/logger.ts";
import { ElectionReader } from "./election_reader.ts";
import type { Election, ElectionFacts } from "../snapshot.ts";
import { failureText } from "../text.ts";
import { shortText } from "../../base/text/printable.ts";
import { type Round, watchUntil } from "../../election/watch_loop.ts";

const MAX_CONNECT_MS = 2000;

/** Leaves time to try another server if one does not answer. */
export function withShortAttempts(zookeeper: ZooKeeperConfiguration): ZooKeeperConfiguration {
  return {
    ...zookeeper,
    connectionTimeoutMs: Math.min(zookeeper.connectionTimeoutMs, MAX_CONNECT_MS),
  };
}

/** Reads the election from ZooKeeper, or the leader from a factory module. */
export class ElectionSource implements AsyncDisposable {
  readonly #services: HighAvailabilityServices | undefined;
  readonly #layout: ElectionLayout;
  /** Reads with the current session. */
  #reading: Reading | undefined;

  static async open(
    configuration: Configuration,
    { signal }: { signal: AbortSignal },
  ): Promise<ElectionSource> {
    const { highAvailability: { mode }, zookeeper } = configuration;
    const layout = electionLayout(zookeeper.namespace);
    if (mode.kind === "none") return new ElectionSource(undefined, layout);
    const services = await openHighAvailabilityServices(
      { ...configuration, zookeeper: withShortAttempts(zookeeper) },
      // Errors are part of the snapshot.
      { logger: SILENT_LOGGER, signal },
    );
    return new ElectionSource(services, layout);
  }

  private constructor(services: HighAvailabilityServices | undefined, layout: ElectionLayout) {
    this.#services = services;
    this.#layout = layout;
  }

  get isConnected(): boolean {
    return this.#services?.connection.value.kind === "connected";
  }

  /** Whether there is no session only because no server has answered in time. Waiting does not help after a refusal. */
  get isAwaitingAnswer(): boolean {
    if (this.#services?.connection.value.kind !== "connecting") return false;
    const error = this.#services.zookeeper?.lastError?.();
    return error === undefined || error instanceof SilenceError;
  }

  /** Rejects only with the signal's reason. */
  async read(options: { limitMs: number; signal: AbortSignal }): Promise<Election> {
    const services = this.#services;
    if (services === undefined) return { kind: "none" };
    const { limitMs: timeoutMs, signal } = options;
    try {
      const read = (limited: AbortSignal) => this.#read(services, limited);
      const facts = await abandonAfter(read, { act: "Reading the election", timeoutMs, signal });
      return { kind: "seen", ...facts };
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      return { kind: "unreachable", cause: causeOf(services, error) };
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#services?.[Symbol.asyncDispose]();
  }

  async #read(services: HighAvailabilityServices, signal: AbortSignal): Promise<ElectionFacts> {
    if (services.zookeeper === undefined) {
      const leader = await firstLeader(services, signal);
      return leader === undefined ? {} : { leader };
    }
    const zk = await services.zookeeper.connected(signal);
    // The server of this session may lag behind the others.
    await retryOnConnectionLoss(() => zk.sync(this.#layout.latch, { signal }), { signal });
    if (this.#reading?.zk !== zk) this.#reading = new Reading(zk, this.#layout);
    return await this.#reading.read(signal);
  }
}

/** Reads everything about an election with one session. */
class Reading {
  readonly zk: ZooKeeper;
  readonly #layout: ElectionLayout;
  readonly #candidates: ElectionReader;
  // Shared by all reads: a new watcher for each read would stay registered until the next change.
  readonly #watch = (): void => this.#onLeaderChange?.();
  #onLeaderChange: (() => void) | undefined;

  constructor(zk: ZooKeeper, layout: ElectionLayout) {
    this.zk = zk;
    this.#layout = layout;
    this.#candidates = new ElectionReader(zk, layout);
  }

  async read(signal: AbortSignal): Promise<ElectionFacts> {
    const { pause: path } = this.#layout;
    const [candidates, published, pause] = await Promise.all([
      this.#candidates.read(signal),
      watchUntil(this.zk, (round) => this.#readLeader(round), { signal }),
      retryOnConnectionLoss(() => readPause(this.zk, path, { watch: () => {}, signal }), {
        signal,
      }),
    ]);
    return {
      ...candidates,
      ...published,
      refusals: [...candidates.refusals, ...published.refusals ?? []],
      ...(pause && { pause: printablePause(pause) }),
    };
  }

  async #readLeader(
    { watch, hasChanged, signal }: Round,
  ): Promise<Pick<ElectionFacts, "leader" | "damage" | "refusals"> | undefined> {
    this.#onLeaderChange = watch;
    let damage: string | undefined;
    const onCorrupt = (error: Error) => damage = shortText(error.message);
    const options = { layout: this.#layout, watch: this.#watch, onCorrupt, signal };
    let leader: LeaderInformation | undefined;
    try {
      leader = await readLeader(this.zk, options);
    } catch (error) {
      if (!isZkError(error, "NoAuth")) throw error;
      return { refusals: [{ act: "read", path: this.#layout.connectionInfo }] };
    }
    signal.throwIfAborted();
    // After a change or a lost connection, this may be neither the old nor the new leader.
    const isDisturbed = hasChanged() || this.zk.state.kind !== "connected";
    if (leader?.details !== undefined || !isDisturbed) {
      return {
        ...(leader && { leader: printableLeader(leader) }),
        ...(damage !== undefined && { damage }),
      };
    }
  }
}

/** Makes the published information safe to print: any ZooKeeper client may have written it. */
export function printableLeader(leader: LeaderInformation): LeaderInformation {
  const { address, leaderSessionId, details } = leader;
  return {
    address: shortText(address),
    leaderSessionId: shortText(leaderSessionId),
    ...(details === undefined ? {} : { details: { ...details, host: shortText(details.host) } }),
  };
}

export function printablePause({ since, by, reason }: Pause): Pause {
  return { since: shortText(since), by: shortText(by), reason: reason && shortText(reason) };
}

async function firstLeader(
  services: HighAvailabilityServices,
  signal: AbortSignal,
): Promise<LeaderInformation | undefined> {
  for await (const leader of services.followLeader({ signal })) {
    return leader && printableLeader(leader);
  }
  return undefined;
}

function causeOf({ connection }: HighAvailabilityServices, error: unknown): string {
  const { value } = connection;
  const lastError = "lastError" in value ? value.lastError : undefined;
  return failureText(lastError ?? error);
}
