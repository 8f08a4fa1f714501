import { aborted, withLimit } from "../../../base/async/abortable.ts";
import type { Configuration } from "../../../config/configuration.ts";
import type { HostPort } from "../../../config/values/host_port.ts";
import { openHighAvailabilityServices } from "../../../election/services/open.ts";
import { StartError } from "../../../base/start_error.ts";
import { createLogger } from "../../../base/log/logger.ts";
import { noLeaderText } from "../leader/leader_text.ts";
import { firstKnown, leaderChanges } from "../leader/leader_changes.ts";

/** The timeout for connecting to ZooKeeper and reading a znode. */
const FIND_TIMEOUT_MS = 3000;

/** The master whose journal is read: the current leader, or the one in the command line. */
export interface JournalSource extends AsyncDisposable {
  /** Yields the master and each change until the signal aborts; undefined while there is no leader. */
  masters(signal: AbortSignal): AsyncIterable<HostPort | undefined>;
  /** @throws {StartError} if no leader is found in time */
  first(): Promise<HostPort>;
}

export function namedSource(master: HostPort): JournalSource {
  return {
    async *masters(signal) {
      yield master;
      await aborted(signal);
    },
    first: () => Promise.resolve(master),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}

export async function leaderSource(
  configuration: Configuration,
  signal: AbortSignal,
): Promise<JournalSource> {
  const logger = createLogger("events", { level: "error" });
  const services = await openHighAvailabilityServices(configuration, { logger, signal });
  async function* masters(signal: AbortSignal) {
    for await (const leader of leaderChanges(services, { configuration, signal })) {
      const { details } = leader ?? {};
      yield details && { host: details.host, port: details.webuiPort };
    }
  }
  return {
    masters,
    first() {
      const find = async (signal: AbortSignal) =>
        await firstKnown(masters(signal), signal) ?? Promise.reject(signal.reason);
      const limit = { act: "Finding the leader", timeoutMs: FIND_TIMEOUT_MS, signal };
      return withLimit(find, limit).catch((cause) => {
        signal.throwIfAborted();
        throw new StartError(noLeaderText(services), { cause });
      });
    },
    [Symbol.asyncDispose]: () => services[Symbol.asyncDispose](),
  };
}
