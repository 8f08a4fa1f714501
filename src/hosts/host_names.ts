import { resolveHost } from "#zookeeper";
import { abandonAfter } from "../base/async/abortable.ts";
import { isLoopback } from "../net/locality.ts";

const LOOKUP_LIMIT_MS = 3000;

/** The host of `host:port`; IPv6 keeps its brackets. */
export function hostOf(address: string): string {
  return address.replace(/:\d+$/, "");
}

/** The name under which a service knows a host, given its `host` or `host:port` names: each may spell it differently. */
export async function findHostName(
  host: string,
  names: readonly string[],
  signal: AbortSignal,
): Promise<string | undefined> {
  const wanted = host.toLowerCase();
  const hosts = [...new Set(names.map((name) => hostOf(name).toLowerCase()))];
  if (hosts.includes(wanted)) return host;
  const [own, ...others] = await Promise.all([wanted, ...hosts].map((one) => lookUp(one, signal)));
  // On Debian, the short name of a host resolves to a loopback address there, which says nothing.
  const isUnknown = (addresses: readonly string[]): boolean => addresses.every(isLoopback);
  const hasShortName = (other: string): boolean =>
    other.split(".")[0] === wanted || wanted.split(".")[0] === other;
  return hosts.find((_, index) => others[index]!.some((address) => own!.includes(address))) ??
    hosts.find((other, index) => hasShortName(other) && [own!, others[index]!].some(isUnknown));
}

async function lookUp(host: string, signal: AbortSignal): Promise<readonly string[]> {
  const limit = { act: "The lookup", timeoutMs: LOOKUP_LIMIT_MS, signal };
  try {
    return await abandonAfter(() => resolveHost(host.replace(/^\[|\]$/g, "")), limit);
  } catch {
    // The caller lists the services in which it has not found the host.
    signal.throwIfAborted();
    return [];
  }
}
