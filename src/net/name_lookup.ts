/**
 * Resolves host names for the whole process. A slow or failing name server must not interrupt a service whose addresses
 * have not changed, so the last good addresses of each name stay in use.
 * @module
 */
import { lookup } from "node:dns";
import { sleep, untilTickMs } from "../base/async/delay.ts";
import { LastKnown } from "../base/async/last_known.ts";
import { Semaphore } from "../base/async/semaphore.ts";
import { isIPv4 } from "./ip_address.ts";

/** A working name server answers sooner, so a server that has moved is found at the first attempt. */
const PATIENCE_MS = 100;
/** glibc waits 5 s for each name server that does not answer. */
const SLOW_MS = 3000;
const REFRESH_MS = 5000;
const MAX_NAMES = 1000;

/** Each lookup occupies one of Deno's 32 threads for blocking calls, which pipes and files need, too. */
const MAX_THREADS = 16;
const threads = new Semaphore(MAX_THREADS);
const names = new Map<string, { addresses: LastKnown<string[]>; error?: Error }>();

/** All IP addresses of a host, in the order of the system's resolver. The caller limits the wait. */
export async function resolve(hostname: string): Promise<string[]> {
  if (isIPv4(hostname) || hostname.includes(":")) return [hostname];
  const { addresses } = entryOf(hostname);
  try {
    return await addresses.get();
  } catch (error) {
    if (addresses.last === undefined) throw error;
    return addresses.last;
  }
}

/** Keeps the addresses of these hosts current, also of those that are not needed before a failure. */
export async function keepResolved(
  hostnames: () => Iterable<string>,
  signal: AbortSignal,
): Promise<void> {
  const pending = new Set<string>();
  while (!signal.aborted) {
    for (const hostname of new Set(hostnames()).difference(pending)) {
      pending.add(hostname);
      // lookupProblem() reports a failure.
      resolve(hostname).catch(() => {}).finally(() => pending.delete(hostname));
    }
    await sleep(untilTickMs(REFRESH_MS), signal);
  }
}

/** What is wrong with the latest lookup of a name, and whether there are addresses from an earlier one. */
export function lookupProblem(hostname: string): { text: string; isKnown: boolean } | undefined {
  const { addresses, error } = names.get(hostname) ?? {};
  if (addresses === undefined) return undefined;
  const isKnown = addresses.last !== undefined;
  if (error) return { text: `fails (${(error as { code?: string }).code ?? error})`, isKnown };
  const seconds = Math.round(addresses.durationMs / 1000);
  return addresses.durationMs > SLOW_MS ? { text: `takes ${seconds} s`, isKnown } : undefined;
}

/** Waits for the lookups that continue after their callers have taken the last known addresses. */
export async function lookupsEnded(): Promise<void> {
  using taken = new DisposableStack();
  for (let count = 0; count < MAX_THREADS; count++) taken.use(await threads.take());
}

function entryOf(hostname: string) {
  const entry = names.get(hostname) ?? {
    addresses: new LastKnown(async () => {
      try {
        const found = await lookUp(hostname);
        entry.error = undefined;
        return found;
      } catch (error) {
        throw entry.error = error as Error;
      }
    }, { patienceMs: PATIENCE_MS }),
  };
  // The name that was used least recently comes first.
  names.delete(hostname);
  names.set(hostname, entry);
  if (names.size > MAX_NAMES) names.delete(names.keys().next().value!);
  return entry;
}

async function lookUp(hostname: string): Promise<string[]> {
  using _ = await threads.take();
  return await new Promise((resolve, reject) => {
    lookup(hostname, { all: true }, (error, addresses) => {
      if (error !== null) reject(error);
      else resolve(addresses.map(({ address }) => address));
    });
  });
}
