/**
 * Chooses whether the servers or the masters restart first. At no moment may a master count on shorter ticks than a
 * server has, because its lease would be too long. And a server should grant the session that a master asks for.
 * @module
 */
import type { ZooKeeperConfiguration } from "../../config/configuration.ts";
import { KEYS } from "../../config/keys.ts";
import { sessionLimitMs } from "../../config/stop_needs.ts";
import type { ZooCfg } from "../../config/zoo_cfg/zoo_cfg.ts";

type MasterTimes = Pick<ZooKeeperConfiguration, "tickTimeMs" | "sessionTimeoutMs">;

/** What the daemons run with, and what conf has. */
export interface TimeChange {
  readonly masters: readonly MasterTimes[];
  readonly servers: readonly ZooCfg[];
  readonly wanted: { readonly master: MasterTimes; readonly server: ZooCfg };
}

export type RestartOrder =
  /** `isForTicks`: no daemon of the other kind may start before these have restarted. */
  | { readonly first: "servers" | "masters"; readonly isForTicks: boolean }
  /** `reason` is a sentence without its period. */
  | { readonly first: "none"; readonly reason: string };

export function chooseOrder({ masters, servers, wanted }: TimeChange): RestartOrder {
  const lengthens = masters.some(({ tickTimeMs }) => tickTimeMs < wanted.server.tickTimeMs) &&
    servers.some(({ tickTimeMs }) => tickTimeMs < wanted.server.tickTimeMs);
  const longestMs = Math.max(0, ...servers.map(({ tickTimeMs }) => tickTimeMs));
  const shortens = wanted.master.tickTimeMs < longestMs && wanted.server.tickTimeMs < longestMs;
  // A leader pings its followers twice per tick.
  const syncLimit = Number(wanted.server.settings.get("syncLimit")) || Infinity;
  if (servers.length > 1 && wanted.server.tickTimeMs * syncLimit <= longestMs / 2) {
    const limit = Math.ceil(longestMs / wanted.server.tickTimeMs);
    return {
      first: "none",
      reason: `Restarted servers could not follow a leader with ticks of ${longestMs} ms. ` +
        `To avoid a stop, apply the change with syncLimit=${limit} first`,
    };
  }
  if (lengthens && shortens) {
    return {
      first: "none",
      reason: "The servers run with different ticks. To avoid a stop, first apply only a " +
        `${KEYS.tickTime.name} of ${longestMs} ms`,
    };
  }
  if (lengthens || shortens) return { first: lengthens ? "masters" : "servers", isForTicks: true };
  const cutsOld = masters.some((master) => !grants(wanted.server, master));
  const grantsNew = servers.every((server) => grants(server, wanted.master));
  return { first: cutsOld && grantsNew ? "masters" : "servers", isForTicks: false };
}

function grants(server: ZooCfg, { sessionTimeoutMs }: MasterTimes): boolean {
  return sessionTimeoutMs <=
    (sessionLimitMs("maxSessionTimeout", server) ?? 20 * server.tickTimeMs);
}
