import { aborted, withLimit } from "../../../base/async/abortable.ts";
import type { Configuration } from "../../../config/configuration.ts";
import type { HostPort } from "../../../config/values/host_port.ts";
import { openHighAvailabilityServices } from "../../../election/services/open.ts";
import type { HighAvailabilityServices } from "../../../election/services/services.ts";
import { StartError } from "../../../base/start_error.ts";
import { createLogger } from "../../../base/log/logger.ts";
import { noLeaderText } from "../leader/leader_text.ts";
import { leaderChanges } from "../leader/leader_changes.ts";

/** The timeout for connecting to ZooKeeper and reading a znode. */
const FIND_TIMEOUT_MS = 3000;

/** The master whose journal is read: the current leader, or the one in the command line. */
export class JournalSource implements AsyncDisposable {
  readonly #named: HostPort | undefined;
  readonly #configuration: Configuration;
  readonly #services: HighAvailabilityServices | undefined;

  static async open(
    named: HostPort | undefined,
    configuration: Configuration,
    signal: AbortSignal,
  ): Promise<JournalSource> {
    const logger = createLogger("events", { level: "error" });
    const services = named === undefined
      ? await openHighAvailabilityServices(configuration, { logger, signal })
      : undefined;
    return new JournalSource(named, configuration, services);
  }

  private constructor(
    named: HostPort | undefined,
    configuration: Configuration,
    services: HighAvailabilityServices | undefined,
  ) {
    this.#named = named;
    this.#configuration = configuration;
    this.#services = services;
  }

  /** Yields the master and each change until the signal aborts; undefined while there is no leader. */
  async *masters(signal: AbortSignal): AsyncGenerator<HostPort | undefined, void, void> {
    const services = this.#services;
    if (services === undefined) {
      yield this.#named;
      return await aborted(signal);
    }
    const configuration = this.#configuration;
    for await (const leader of leaderChanges(services, { configuration, signal })) {
      const { details } = leader ?? {};
      yield details && { host: details.host, port: details.webuiPort };
    }
  }

  /** @throws {StartError} if no leader is found in time */
  async first(signal: AbortSignal): Promise<HostPort> {
    try {
      const find = (signal: AbortSignal) => this.#firstKnown(signal);
      return await withLimit(find, {
        act: "Finding the leader",
        timeoutMs: FIND_TIMEOUT_MS,
        signal,
      });
    } catch (cause) {
      signal.throwIfAborted();
      throw new StartError(this.#services ? noLeaderText(this.#services) : String(cause), {
        cause,
      });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#services?.[Symbol.asyncDispose]();
  }

  async #firstKnown(signal: AbortSignal): Promise<HostPort> {
    for await (const master of this.masters(signal)) {
      if (master !== undefined) return master;
    }
    throw signal.reason;
  }
}
