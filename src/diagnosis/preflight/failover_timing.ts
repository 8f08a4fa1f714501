/**
 * Timing with which the leader's command keeps running while the ZooKeeper servers replace their own leader. These are
 * estimates that only affect availability: safety depends on the lease alone.
 * @module
 */
import type { Problem } from "../../base/config_error.ts";
import { KEYS } from "../../config/keys.ts";
import { hostKey } from "../../net/locality.ts";
import { keyAgainstShortReserve, stopNeedsOf } from "../../config/stop_needs.ts";
import type { ZooCfg } from "../../config/zoo_cfg/zoo_cfg.ts";
import { leaseBudget, type LeaseTerms, urgentLimits } from "../../election/lease.ts";
import { longestStopGrace, reserveMs, type StopNeeds } from "../../supervisor/lease_reserve.ts";
import { summarizeLease } from "./lease_check.ts";
import type { Installation } from "./installation.ts";

/** The limits are numbers of ticks, as in zoo.cfg. */
export interface Timing extends LeaseTerms {
  readonly syncLimit: number;
  readonly initLimit: number;
  readonly maxSessionTimeoutMs?: number;
}

/** While the session timeout is being chosen, the grace period can be left to its default, a quarter of it. */
export type PlannedNeeds = Omit<StopNeeds, "stopGraceMs"> & { readonly stopGraceMs?: number };

/** ZooKeeper's usual values, which are assumed for existing servers. */
export const USUAL_TIMING: Timing = {
  sessionTimeoutMs: 10_000,
  tickTimeMs: 2000,
  initLimit: 10,
  syncLimit: 5,
};
/** Shorter ticks let a busy server lose its place in the ensemble, so only a short session gets them. */
export const ROBUST_TICK_MS = 250;
const ROBUST_SESSION_MS = 3000;
const SHORT_TICK_MS = 125;
const TICKS_MS = [2000, 1000, 500, ROBUST_TICK_MS];
const SYNC_LIMIT = 4;
/** As with the usual ticks: the time to copy a snapshot, and the longest session of other clients. */
const INIT_MS = 20_000;
const MAX_SESSION_MS = 40_000;
/** Servers wait 200 ms for late votes, and then synchronize. */
const ELECTION_MS = 500;
const RECONNECT_MS = 200;

/** Whether stopping fits into the lease while ZooKeeper works. */
export function leavesTimeToStop(terms: LeaseTerms, needs: PlannedNeeds): boolean {
  return terms.sessionTimeoutMs >= 2 * terms.tickTimeMs &&
    reservedMs(terms, needs) <= longestStopGrace(terms);
}

/**
 * The timing with the shortest session from `minSessionMs` on that survives the loss of ZooKeeper's leader. It has the
 * longest ticks that fit, which cause the fewest writes and tolerate the longest delays. Without `countsUrgency`, the
 * outage is estimated with the timeouts of the whole session.
 */
export function deriveTiming(
  minSessionMs: number,
  needs: PlannedNeeds,
  limits: { minTickMs?: number; maxTickMs?: number; minSyncMs?: number; countsUrgency?: boolean } =
    {},
): Timing {
  const { minTickMs = 0, maxTickMs = Infinity, minSyncMs = 0, countsUrgency } = limits;
  for (let sessionTimeoutMs = minSessionMs;; sessionTimeoutMs = nextSecond(sessionTimeoutMs)) {
    const timing = ticksFor(sessionTimeoutMs)
      .map((tickMs) => Math.max(minTickMs, Math.min(tickMs, maxTickMs)))
      .map((tickTimeMs): Timing => ({
        sessionTimeoutMs,
        tickTimeMs,
        syncLimit: Math.max(SYNC_LIMIT, Math.ceil(minSyncMs / tickTimeMs)),
        initLimit: Math.max(USUAL_TIMING.initLimit, Math.ceil(INIT_MS / tickTimeMs)),
        maxSessionTimeoutMs: Math.ceil(Math.max(MAX_SESSION_MS, sessionTimeoutMs)),
      }))
      .find((timing) => {
        const stallMs = toleratedMs(timing, needs);
        return outageMs(timing, countsUrgency ? stallMs : undefined) <= stallMs;
      });
    if (timing !== undefined) return timing;
  }
}

export function nextSecond(ms: number): number {
  return Math.floor(ms / 1000 + 1) * 1000;
}

export function zooCfgTiming(timing: Timing): string[] {
  const { tickTimeMs, initLimit, syncLimit, maxSessionTimeoutMs } = timing;
  return [
    `tickTime=${tickTimeMs}`,
    `initLimit=${initLimit}`,
    `syncLimit=${syncLimit}`,
    ...maxSessionTimeoutMs ? [`maxSessionTimeout=${maxSessionTimeoutMs}`] : [],
  ];
}

/** Warns if the silent loss of the host of ZooKeeper's leader would stop the command on another host. */
export function checkFailoverTiming({ loaded, masters, zooCfg }: Installation): Problem[] {
  const { zookeeper, jobmanager: { command } } = loaded.configuration;
  const lease = summarizeLease(loaded, zooCfg);
  const serverHosts = new Set(zooCfg?.servers.map(({ host }) => hostKey(host)));
  if (!command && !lease?.virtualIpRemoval) return [];
  if (!lease || !zooCfg || serverHosts.size < 3) return [];
  // `checkCleanupReserve()` has the simpler remedy.
  if (keyAgainstShortReserve(loaded.configuration)) return [];
  // Failsafe mode bridges the election, unless a master is lost, too.
  if (zookeeper.isFailsafe && !masters.some(({ host }) => serverHosts.has(hostKey(host)))) {
    return [];
  }
  const terms = { sessionTimeoutMs: lease.sessionTimeoutMs, tickTimeMs: zookeeper.tickTimeMs };
  const needs = stopNeedsOf(loaded.configuration);
  const syncLimit = Number(zooCfg.settings.get("syncLimit") ?? USUAL_TIMING.syncLimit);
  const leftMs = Math.round(Math.max(0, toleratedMs(terms, needs)));
  const isUrgent = needs.watchdogTimeoutMs !== undefined && zookeeper.tolerateSuspendedConnections;
  const neededMs = Math.round(
    outageMs({ ...terms, tickTimeMs: zooCfg.tickTimeMs, syncLimit }, isUrgent ? leftMs : undefined),
  );
  if (neededMs <= leftMs) return [];
  const hasOwnGrace = loaded.places.has(KEYS.jobmanagerStopGrace.name);
  const message =
    "if the host of ZooKeeper's leader fails, a healthy command on another host can be stopped: " +
    `ZooKeeper is unavailable for up to ${neededMs} ms, and the lease allows ${leftMs} ms; ` +
    advice(terms, hasOwnGrace ? needs : { ...needs, stopGraceMs: undefined }, zooCfg);
  return [{ file: zooCfg.file, key: "syncLimit", message }];
}

/** Ticks only get shorter. `masterd apply` then restarts the servers first. */
function advice(terms: LeaseTerms, needs: PlannedNeeds, { tickTimeMs, settings }: ZooCfg): string {
  const timing = deriveTiming(terms.sessionTimeoutMs, needs, {
    maxTickMs: Math.min(tickTimeMs, terms.tickTimeMs),
    // During the change, restarted servers follow a leader that still pings every half of an old tick.
    minSyncMs: tickTimeMs,
  });
  const oldMaxMs = Number(settings.get("maxSessionTimeout")) || 20 * tickTimeMs;
  const maxSessionTimeoutMs = Math.max(timing.maxSessionTimeoutMs!, oldMaxMs);
  const lines = zooCfgTiming({ ...timing, maxSessionTimeoutMs });
  const session = `${KEYS.sessionTimeout.name}: ${timing.sessionTimeoutMs} ms`;
  const keys = timing.tickTimeMs === terms.tickTimeMs
    ? session
    : `${KEYS.tickTime.name}: ${timing.tickTimeMs} ms and ${session}`;
  const isSame = lines.every((line) => line.split("=")[1] === settings.get(line.split("=")[0]!));
  const ofServers = isSame ? "" : `${lines.join(", ")} into zoo.cfg, and `;
  return `write ${ofServers}${keys} into flink-conf.yaml; then run masterd apply`;
}

function ticksFor(sessionTimeoutMs: number): number[] {
  const ticks = TICKS_MS.filter((tickMs) => SYNC_LIMIT * tickMs <= sessionTimeoutMs / 4);
  if (ticks.length > 0) return ticks;
  return sessionTimeoutMs < ROBUST_SESSION_MS ? [SHORT_TICK_MS] : [ROBUST_TICK_MS, SHORT_TICK_MS];
}

/**
 * Followers notice a silent leader after `syncLimit` ticks. While they elect another, a client may wait for the lost
 * server once, for at most a quarter of its session timeout. A leader that tolerates only `stallMs` waits less.
 */
export function outageMs(timing: Omit<Timing, "initLimit">, stallMs = Infinity): number {
  const { sessionTimeoutMs, tickTimeMs, syncLimit } = timing;
  const timeoutMs = Math.min(sessionTimeoutMs, urgentLimits(stallMs).timeoutMs);
  return syncLimit * tickTimeMs + Math.max(ELECTION_MS, timeoutMs / 4) + RECONNECT_MS;
}

/** How long a leader serves without ZooKeeper. */
export function toleratedMs(terms: LeaseTerms, needs: PlannedNeeds): number {
  return leaseBudget(terms).heldMs - reservedMs(terms, needs);
}

function reservedMs({ sessionTimeoutMs }: LeaseTerms, needs: PlannedNeeds): number {
  return reserveMs({ ...needs, stopGraceMs: needs.stopGraceMs ?? sessionTimeoutMs / 4 });
}
