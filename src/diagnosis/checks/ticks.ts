/**
 * Finds ZooKeeper servers whose ticks are too long for the lease of a master. It asks the running servers, because
 * their files may have changed since their start, or belong to another installation.
 * @module
 */
import { grantedTimeoutMs, openServer, type OpenSocket, type Server } from "#zookeeper";
import { abandonAfter } from "../../base/async/abortable.ts";
import type { ZooKeeperConfiguration } from "../../config/configuration.ts";
import { formatHostPort } from "../../config/values/host_port.ts";
import type { ZooCfg } from "../../config/zoo_cfg/zoo_cfg.ts";
import { ask, transport } from "../../zookeeper/access/sockets.ts";
import { answering, type ClusterSnapshot, type TickConflict, type TickTime } from "../snapshot.ts";
import { failureText } from "../text.ts";

const LIMIT_MS = 5000;

/** Leaves out the masters and servers that are down, which have findings of their own. */
export async function findTickConflict(
  snapshot: Pick<ClusterSnapshot, "masters" | "servers">,
  { zookeeper, settings, omit, signal }: {
    zookeeper: Pick<ZooKeeperConfiguration, "servers" | "tls" | "tickTimeMs">;
    /** Of this host's zoo.cfg. */
    settings?: ZooCfg["settings"];
    /** Gets a note for each other server whose ticks remain unknown. */
    omit?: (note: string) => void;
    signal: AbortSignal;
  },
): Promise<TickConflict | undefined> {
  // A master that has not reported its value normally has that of this host.
  const assumed = answering(snapshot).map(({ name, configuration }): TickTime => (
    { name, ms: configuration?.tickTimeMs ?? zookeeper.tickTimeMs }
  ));
  if (assumed.length === 0) return undefined;
  const assumedMs = Math.min(...assumed.map(({ ms }) => ms));
  const { openSocket } = transport(zookeeper.tls);
  const found = await Promise.all(zookeeper.servers.map(async ({ host, port }) => {
    const name = formatHostPort({ host, port });
    const state = snapshot.servers?.find((one) => one.name === name)?.state;
    const skip = (reason: string): number => {
      omit?.(`the tick time of ZooKeeper server ${name} was not checked (${reason})`);
      return assumedMs;
    };
    if (state?.kind === "unknown") skip(state.reason);
    if (state?.kind !== "serving") return [];
    const ms = await abandonAfter(
      (signal) => readTickMs({ hostname: host, port }, { assumedMs, settings, openSocket, signal }),
      { act: "Asking for the tick time", timeoutMs: LIMIT_MS, signal },
    ).catch((error) => skip(failureText(error)));
    return ms > assumedMs ? [{ name, ms }] : [];
  }));
  signal.throwIfAborted();
  const servers = found.flat();
  const masters = assumed.filter(({ ms }) => servers.some((server) => server.ms > ms));
  return masters.length > 0 ? { servers, masters } : undefined;
}

/**
 * Few servers allow `conf`, but by default all grant sessions of 2 to 20 ticks. A limit that zoo.cfg sets says nothing
 * about the ticks, and `init` sets the upper one. The others must all be too long, because the server may have another
 * file. Then the highest estimate counts, so that the advice is safe. Shorter or unknown ticks may be returned as `assumedMs`.
 */
async function readTickMs(
  server: Server,
  { assumedMs, settings, ...access }: {
    assumedMs: number;
    settings: ZooCfg["settings"] | undefined;
    openSocket: OpenSocket;
    signal: AbortSignal;
  },
): Promise<number> {
  const shortestMs = await grantedTimeoutMs(server, 2 * assumedMs, access);
  if (shortestMs <= 2 * assumedMs) return assumedMs;
  const socket = await openServer(server, { ...access, timeoutMs: LIMIT_MS });
  const exact = /^tickTime=(\d{1,9})$/m.exec(await ask(socket, "conf", access.signal))?.[1];
  if (exact) return Number(exact);
  // More than ten times the lower limit is no default either.
  const longestMs = await grantedTimeoutMs(server, 11 * shortestMs, access);
  const isSet = (key: string, ms: number): boolean => Number(settings?.get(key)) === ms;
  const estimates = [
    ...isSet("minSessionTimeout", shortestMs) ? [] : [shortestMs / 2],
    ...isSet("maxSessionTimeout", longestMs) || longestMs > 10 * shortestMs ? [] : [longestMs / 20],
  ].map(Math.floor);
  return estimates.every((ms) => ms > assumedMs) ? Math.max(assumedMs, ...estimates) : assumedMs;
}
