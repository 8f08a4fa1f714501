import { type ResolveHost, resolveHost } from "#zookeeper";
import { abandonAfter } from "../../base/async/abortable.ts";
import { inParallel } from "../../base/async/in_parallel.ts";
import { localHostTest } from "../../config/local_host.ts";
import { hostKey, normalHost } from "../../net/locality.ts";
import type { HostIdentity } from "./worker_count.ts";

export interface HostNamesOptions {
  isLocal?: (host: string) => boolean;
  /** Addresses of this machine. */
  addresses?: readonly string[];
  resolve?: ResolveHost;
}

/** With more unknown names, different spellings of the same hosts are not the cause. */
const MAX_LOOKUPS = 500;
const PARALLEL_LOOKUPS = 16;
const LOOKUP_LIMIT_MS = 2000;

/** Resolves host names to recognize different names of one host; caches the addresses. */
export class HostNames {
  readonly #isLocal: (host: string) => boolean;
  readonly #ownAddresses: readonly string[];
  readonly #resolve: ResolveHost;
  readonly #found = new Map<string, readonly string[]>();
  readonly #seen = new Map<string, string>();

  constructor(options: HostNamesOptions = {}) {
    this.#isLocal = options.isLocal ?? localHostTest();
    this.#ownAddresses = options.addresses ??
      Deno.networkInterfaces().map(({ address }) => address);
    this.#resolve = options.resolve ?? resolveHost;
  }

  /** What is known about a host without resolving its name. */
  identify(host: string): HostIdentity {
    const isLocal = this.#isLocal(host);
    const seen = this.#seen.get(host);
    const resolved = [...this.#found.get(host) ?? [], ...(seen === undefined ? [] : [seen])];
    const found = isLocal ? this.#ownAddresses : resolved;
    return { isLocal, addresses: found.map(normalHost).filter(isUniqueAddress) };
  }

  /** Another node has seen a connection from this host: its name may not be known here. */
  connectedFrom(host: string, address: string): void {
    this.#seen.set(host, address);
  }

  /** Maps each further name of a host to its first one, both as hostKey(). A name that cannot be resolved has none. */
  async findAliases(
    hosts: readonly string[],
    options: { signal: AbortSignal; limitMs?: number },
  ): Promise<Map<string, string>> {
    await this.lookUp(hosts, options);
    const known = hosts.map((host) => ({ key: hostKey(host), ...this.identify(host) }));
    return new Map(known.flatMap(({ key, isLocal, addresses }) => {
      const first = known.find((other) =>
        isLocal && other.isLocal || other.addresses.some((one) => addresses.includes(one))
      );
      return first && first.key !== key ? [[key, first.key] as const] : [];
    }));
  }

  /** Resolves the names that are not cached, for at most `limitMs`. */
  async lookUp(
    hosts: Iterable<string>,
    { signal, limitMs: timeoutMs = LOOKUP_LIMIT_MS }: { signal: AbortSignal; limitMs?: number },
  ): Promise<void> {
    const unknown = [...new Set(hosts)].filter((host) =>
      !this.#found.has(host) && !this.#isLocal(host)
    ).slice(0, MAX_LOOKUPS);
    const lookUpAll = (signal: AbortSignal) =>
      inParallel(unknown, PARALLEL_LOOKUPS, async (host) => {
        if (signal.aborted) return;
        const addresses = await this.#resolve(host).catch(() => undefined);
        if (addresses !== undefined) this.#found.set(host, addresses);
      });
    try {
      await abandonAfter(lookUpAll, { act: "Looking up hosts", timeoutMs, signal });
    } catch {
      signal.throwIfAborted();
    }
  }
}

// Every host has these addresses, so they do not identify one.
function isUniqueAddress(address: string): boolean {
  return !/^127\.|^\[::1\]$|^\[fe80:/.test(address);
}
