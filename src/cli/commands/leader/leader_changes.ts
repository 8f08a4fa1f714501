import { sleep } from "../../../base/async/delay.ts";
import type { Configuration } from "../../../config/configuration.ts";
import { parseHostPort } from "../../../config/values/host_port.ts";
import type { HighAvailabilityServices } from "../../../election/services/services.ts";
import { WebClient } from "../../../api/client/web_client.ts";
import type { LeaderInformation } from "../../../election/leadership.ts";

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
    const isLeading = await leads(leader, web);
    if (isLeading !== wasLeading && !signal.aborted) yield isLeading ? leader : undefined;
    wasLeading = isLeading;
    await sleep(PROBE_INTERVAL_MS, signal);
  }
}

async function leads({ address }: LeaderInformation, web: WebClient): Promise<boolean> {
  const signal = AbortSignal.timeout(PROBE_TIMEOUT_MS);
  const master = parseHostPort(address.split("//")[1]!);
  const response = await web.get(master, "/leader", { signal }).catch(() => undefined);
  return response?.status === 200;
}
