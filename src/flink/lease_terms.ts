/** Whether and how the daemons of this host prepare for the loss of a host. */
import { KEYS } from "../config/keys.ts";
import { normalHost } from "../net/locality.ts";
import { leaseBudget, urgentLimits } from "../election/lease.ts";
import type { Application } from "./application.ts";
import type { FlinkKind } from "./distribution.ts";
import type { FlinkInstallation } from "./installation.ts";
import { javaProperty, needsServerNames, usesRelay } from "./settings.ts";

const TOLERATE = KEYS.tolerateSuspendedConnections.name;
/** For a late timer, and for what the JobManager has sent just before it is frozen. */
const REACTION_MS = 250;

/** Why a JobManager of this host has no lease; undefined if it has one. */
export function whyNoLease(flink: FlinkInstallation): string | undefined {
  const { configuration: { flinkLeaseMs, zookeeper }, version: [major, minor], values } = flink;
  if (flinkLeaseMs === 0) return "it is turned off";
  // Each end of the lease would restart the jobs.
  if (values.get(TOLERATE)?.toLowerCase() === "false") return `${TOLERATE} is false`;
  if (new Set(flink.jobManagers.map(({ host }) => normalHost(host))).size < 2) {
    return "conf/masters has no other host that could take over";
  }
  if (!usesRelay(flink)) return "with Kerberos, the JobManagers bypass the relay";
  if (javaProperty("zookeeper.client.secure", { kind: "jobmanager", flink }) === "true") {
    return "the JobManagers encrypt their connections themselves";
  }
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
): { validMs: number; intervalMs: number; answerLimitMs: number; urgentTimeoutMs: number } {
  const budget = leaseBudget({ sessionTimeoutMs: leaseMs, tickTimeMs: leaseMs / 4 });
  const validMs = leaseMs - budget.marginMs - REACTION_MS;
  return {
    validMs,
    intervalMs: budget.beatIntervalMs,
    answerLimitMs: budget.answerLimitMs,
    urgentTimeoutMs: urgentLimits(validMs - budget.beatIntervalMs).timeoutMs,
  };
}

/**
 * After how long the relay leaves a ZooKeeper server whose host is silent; undefined if it does not. The lost host often
 * has such a server, and Flink would wait for it for two thirds of the session timeout before it sees the new leader.
 */
export function silenceLimitMs(kind: FlinkKind, flink: FlinkInstallation): number | undefined {
  const { configuration: { zookeeper: { servers, tls } } } = flink;
  // A TaskManager encrypts its own connection.
  const isSuitable = kind === "jobmanager" ||
    tls === undefined && !needsServerNames(flink, kind);
  return isSuitable && servers.length > 1 ? leaseMsOf(flink) : undefined;
}
