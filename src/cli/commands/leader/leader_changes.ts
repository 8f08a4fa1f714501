import { abandonAfter } from "../../../base/async/abortable.ts";
import { sleep } from "../../../base/async/delay.ts";
import type { Configuration } from "../../../config/configuration.ts";
import { parseHostPort } from "../../../config/values/host_port.ts";
import type { HighAvailabilityServices } from "../../../coordination/services.ts";
import { WebClient } from "../../../api/client/web_client.ts";
import type { LeaderInformation } from "../../../election/leadership.ts";
import { confirmedChanges, type LeaderProbe } from "./confirmed_changes.ts";

const PROBE_INTERVAL_MS = 100;
const PROBE_TIMEOUT_MS = 2000;

/** Yields the leader and each change until the signal aborts; undefined while there is no leader. */
export async function* leaderChanges(
  services: HighAvailabilityServices,
  { configuration, signal }: {
    configuration: Pick<Configuration, "highAvailability" | "rest" | "http">;
    signal: AbortSignal;
  },
): AsyncGenerator<LeaderInformation | undefined, void, void> {
  const isStandalone = configuration.highAvailability.mode.kind === "none";
  const published = services.followLeader({ signal });
  if (!isStandalone) return yield* published;
  for await (const leader of published) {
    if (leader !== undefined) return yield* probed(leader, new WebClient(configuration), signal);
  }
}

/** Like `leaderChanges()`, but also notices the loss of the leader while ZooKeeper is away. */
export function watchedChanges(
  services: HighAvailabilityServices,
  { configuration, signal }: { configuration: Configuration; signal: AbortSignal },
): AsyncIterable<LeaderInformation | undefined> {
  const published = (signal: AbortSignal) => leaderChanges(services, { configuration, signal });
  if (services.zookeeper === undefined) return published(signal);
  const web = new WebClient(configuration);
  const probe = (leader: LeaderInformation, signal: AbortSignal) =>
    probeLeader(leader, web, signal);
  return confirmedChanges({ published, connection: services.connection, probe, signal });
}

/** The first leader that `changes` yields; undefined if their signal aborts first. */
export async function firstKnown<T>(
  changes: AsyncIterable<T | undefined>,
  signal: AbortSignal,
): Promise<T | undefined> {
  try {
    for await (const leader of changes) if (leader !== undefined) return leader;
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

// Without high availability, the address comes from the configuration, so check whether a master responds there.
async function* probed(
  leader: LeaderInformation,
  web: WebClient,
  signal: AbortSignal,
): AsyncGenerator<LeaderInformation | undefined, void, void> {
  let wasLeading: boolean | undefined;
  while (!signal.aborted) {
    const isLeading = await probeLeader(leader, web, signal) === "leads";
    if (isLeading !== wasLeading && !signal.aborted) yield isLeading ? leader : undefined;
    wasLeading = isLeading;
    await sleep(PROBE_INTERVAL_MS, signal);
  }
}

/** Never rejects. */
async function probeLeader(
  { address }: LeaderInformation,
  web: WebClient,
  signal: AbortSignal,
): Promise<LeaderProbe> {
  const ask = (signal: AbortSignal) =>
    web.get(parseHostPort(address.split("//")[1]!), "/leader", { signal });
  try {
    const limit = { act: "Asking the leader", timeoutMs: PROBE_TIMEOUT_MS, signal };
    const { status } = await abandonAfter(ask, limit);
    return status === 200 ? "leads" : status === 503 ? "denies" : "silent";
  } catch {
    return "silent";
  }
}
