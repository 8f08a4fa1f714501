import type { ResolveHost } from "#zookeeper";
import { abandonAfter } from "../base/async/abortable.ts";
import { inParallel } from "../base/async/in_parallel.ts";
import { resolve as resolveHost } from "../net/name_lookup.ts";
import { isInIpRange } from "../net/ip_ranges.ts";
import { isIPv6 } from "./values/host_port.ts";
import { isLocalHost, isLoopback } from "../net/locality.ts";
import { fullHostname, type HostIdentity } from "./zoo_cfg/etc_hosts.ts";

const LOOKUP_LIMIT_MS = 2000;
const PARALLEL_LOOKUPS = 16;

/** Returns a function that checks whether a host name or address belongs to this machine. It does not use DNS. */
export function localHostTest(): (host: string) => boolean {
  const identity = localIdentity();
  const withDomain = { hostname: fullHostname(readEtcHosts(), identity.hostname), addresses: [] };
  return (host) => isLocalHost(host, identity) || isLocalHost(host, withDomain);
}

/** The names that resolve to this machine. A name without an answer in time counts as another host. */
export async function resolveLocalNames(
  names: readonly string[],
  { resolve = resolveHost, identity = localIdentity() }: {
    resolve?: ResolveHost;
    identity?: HostIdentity;
  } = {},
): Promise<ReadonlySet<string>> {
  const found = new Set<string>();
  const isFullName = (name: string) =>
    name.toLowerCase().startsWith(`${identity.hostname.toLowerCase()}.`);
  const lookUpAll = (signal: AbortSignal) =>
    // Full names first, so that slow lookups of other hosts cannot use up the time.
    inParallel(new Set([...names.filter(isFullName), ...names]), PARALLEL_LOOKUPS, async (name) => {
      const addresses = signal.aborted ? [] : await resolve(name).catch(() => []);
      // Some resolvers return a loopback address for unknown names, such as aliases that only ssh knows.
      const isOwn = (address: string) =>
        isLoopback(address) ? isFullName(name) : isLocalHost(address, identity);
      if (addresses.length > 0 && addresses.every(isOwn) && !signal.aborted) found.add(name);
    });
  // A name that is not resolved in time counts as that of another host.
  await abandonAfter(lookUpAll, { act: "Looking up hosts", timeoutMs: LOOKUP_LIMIT_MS }).catch(
    () => {},
  );
  return found;
}

/**
 * The address at which these hosts can certainly reach this machine: its only one in a subnet that contains them all.
 * Across routers, NAT may hide an address.
 */
export async function findAddressFor(
  hosts: readonly string[],
  { resolve = resolveHost, interfaces = Deno.networkInterfaces() }: {
    resolve?: ResolveHost;
    interfaces?: readonly Pick<Deno.NetworkInterfaceInfo, "address" | "cidr">[];
  } = {},
): Promise<string | undefined> {
  const lookUpAll = () => Promise.all(hosts.map((host) => resolve(host)));
  const found = await abandonAfter(lookUpAll, {
    act: "Looking up hosts",
    timeoutMs: LOOKUP_LIMIT_MS,
  })
    .catch(() => undefined);
  // Java prefers IPv4.
  const peers = found?.map((addresses) => addresses.find((one) => !isIPv6(one)) ?? addresses[0]);
  const shared = interfaces.filter(({ cidr }) =>
    peers?.every((peer) => peer && isInIpRange(peer, cidr))
  );
  return shared.length === 1 ? shared[0]!.address : undefined;
}

/** The name and the addresses of a host, with `localhost` for those of this machine. */
export async function addressesOfHost(host: string, timeoutMs: number): Promise<string[]> {
  const isLocal = localHostTest();
  const limit = { act: "Looking up a host", timeoutMs };
  const addresses = await abandonAfter(() => resolveHost(host), limit).catch(() => []);
  return [host, ...addresses].map((name) => isLocal(name) ? "localhost" : name);
}

/** Empty if the file cannot be read. */
export function readEtcHosts(): string {
  try {
    return Deno.readTextFileSync("/etc/hosts");
  } catch {
    return "";
  }
}

/** The name of this machine, and the addresses of its network interfaces. */
export function localIdentity(): HostIdentity {
  return {
    hostname: Deno.hostname(),
    addresses: Deno.networkInterfaces().map(({ address }) => address),
  };
}
