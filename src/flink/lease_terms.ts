/** Whether and how the daemons of this host prepare for the loss of a host. */
import { KEYS } from "../config/keys.ts";
import { normalHost } from "../net/locality.ts";
import { leaseBudget } from "../election/lease.ts";
import type { Application } from "./application.ts";
import type { FlinkKind } from "./distribution.ts";
import type { FlinkInstallation } from "./installation.ts";
import { needsServerNames, usesRelay } from "./settings.ts";

const TOLERATE = KEYS.tolerateSuspendedConnections.name;
/** ZooKeeper's Java client sleeps for 100 ms before it reports a lost connection. */
const REACTION_MS = 250;

/** Why a JobManager of this host has no lease; undefined if it has one. */
export function whyNoLease(flink: FlinkInstallation): string | undefined {
  const { configuration: { flinkLeaseMs, zookeeper }, version: [major, minor], values } = flink;
  if (flinkLeaseMs === 0) return "it is turned off";
  // masterd's own default of this key differs from Flink's.
  if ((values.get(TOLERATE) ?? "false").toLowerCase() !== "false") return `${TOLERATE} is true`;
  if (new Set(flink.jobManagers.map(({ host }) => normalHost(host))).size < 2) {
    return "conf/masters has no other host that could take over";
  }
  if (!usesRelay(flink)) return "with Kerberos, the JobManagers bypass the relay";
  // Their ensemble tracker cannot be turned off. Before 1.15, each component also has a latch of its own.
  if (major < 2 && minor < 18) return "Flink before 1.18 can bypass the relay";
  if (flinkLeaseMs >= zookeeper.sessionTimeoutMs) return "the session timeout is not longer";
}

/** The length of the lease of a JobManager on this host, if it has one. */
export function leaseMsOf(flink: FlinkInstallation): number | undefined {
  return whyNoLease(flink) === undefined ? flink.configuration.flinkLeaseMs : undefined;
}

/** The arguments of an application take precedence over the settings on which the lease relies. */
export function changesZooKeeperSettings(application: Application | undefined): boolean {
  return application?.arguments?.some((word) => word.includes("high-availability.zookeeper.")) ??
    false;
}

/** The timing of the heartbeats. Each acknowledged one is valid for `validMs` after it was sent. */
export function leaseTiming(
  leaseMs: number,
): { validMs: number; intervalMs: number; answerLimitMs: number } {
  const budget = leaseBudget({ sessionTimeoutMs: leaseMs, tickTimeMs: leaseMs / 4 });
  return {
    validMs: leaseMs - budget.marginMs - REACTION_MS,
    intervalMs: budget.beatIntervalMs,
    answerLimitMs: budget.answerLimitMs,
  };
}

/**
 * After how long the relay leaves a ZooKeeper server whose host is silent; undefined if it does not. The lost host often
 * has such a server, and Flink would wait for it for two thirds of the session timeout before it sees the new leader.
 */
export function silenceLimitMs(kind: FlinkKind, flink: FlinkInstallation): number | undefined {
  const { configuration: { zookeeper: { servers, tls } }, values } = flink;
  // A TaskManager encrypts its own connection, and keeps its tasks only with the setting that masterd adds.
  const isSuitable = kind === "jobmanager" ||
    tls === undefined && !values.has(TOLERATE) && !needsServerNames(flink, kind);
  return isSuitable && servers.length > 1 ? leaseMsOf(flink) : undefined;
}
