import { type ResolveHost, resolveHost } from "#zookeeper";
import { abandonAfter, aborted } from "../base/async/abortable.ts";
import { sleep } from "../base/async/delay.ts";
import { ConfigError } from "../base/config_error.ts";
import { localIdentity } from "../config/local_host.ts";
import { formatHostPort } from "../config/values/host_port.ts";
import { isLocalHost, isLoopback } from "../net/locality.ts";

/** A master as its status describes it. */
interface MasterProcess {
  host: string;
  webuiPort: number;
  startedAt: string;
}

export interface OwnAddressOptions {
  own: MasterProcess;
  /** Requests the status at the address of this master. */
  ask: (signal: AbortSignal) => Promise<Partial<MasterProcess> | undefined>;
  resolve?: ResolveHost;
  /** Keeps the test out of the start. It doubles while nothing answers. */
  firstPauseMs?: number;
}

const MAX_PAUSE_MS = 60_000;
const LOOKUP_LIMIT_MS = 5000;

/**
 * Ends a master on a copy of a host that has kept the name, but not the address. It would report and lead as its
 * original, where nobody reaches it. A foreign address alone proves nothing, because NAT may lead back here.
 *
 * @throws ConfigError if another master of the same name answers at the address of this one
 */
export async function verifyOwnAddress(
  options: OwnAddressOptions,
  signal: AbortSignal,
): Promise<void> {
  const { host, webuiPort: port } = options.own;
  let isTaken = isLoopback(host) ? false : undefined;
  for (let pauseMs = options.firstPauseMs ?? 1000; isTaken === undefined; pauseMs *= 2) {
    await sleep(Math.min(pauseMs, MAX_PAUSE_MS), signal);
    if (signal.aborted) return;
    isTaken = await hasNamesake(options, signal).catch(() => undefined);
  }
  if (!isTaken) return await aborted(signal);
  const message = `The master ${formatHostPort({ host, port })} already runs on another host. ` +
    "If this host is a copy of it, give it its own name and line in conf/masters, " +
    "and delete masterd-host-* in env.identity.dir";
  throw new ConfigError([{ message }]);
}

async function hasNamesake(
  { own, ask, resolve = resolveHost }: OwnAddressOptions,
  signal: AbortSignal,
): Promise<boolean> {
  const limit = { act: `Looking up ${own.host}`, timeoutMs: LOOKUP_LIMIT_MS, signal };
  const addresses = await abandonAfter(() => resolve(own.host), limit);
  const machine = localIdentity();
  if (addresses.some((address) => isLocalHost(address, machine))) return false;
  const other = await ask(signal);
  return other?.host === own.host && other.webuiPort === own.webuiPort &&
    other.startedAt !== own.startedAt;
}
