import { defineKey } from "../key.ts";
import type { SettingResolver } from "../setting_resolver.ts";
import { parsePositiveDuration } from "../values/duration.ts";
import { parseReachableHost } from "../values/listen_address.ts";

/** How workers register with the leader. */
export const KEYS = {
  taskmanagerHost: defineKey("taskmanager.host", parseReachableHost, {
    description: "Host name under which a worker registers. Default: the host name of the machine.",
  }),
  registrationTimeout: defineKey("taskmanager.registration.timeout", parsePositiveDuration, {
    oldNames: ["taskmanager.maxRegistrationDuration"],
    description: "Time without a registered leader after which a worker exits. Default: no limit.",
  }),
  heartbeatInterval: defineKey("heartbeat.interval", parsePositiveDuration, {
    default: "10 s",
    description: "Interval between heartbeats of a worker.",
  }),
  heartbeatTimeout: defineKey("heartbeat.timeout", parsePositiveDuration, {
    default: "50 s",
    description: "Time without a heartbeat after which the leader removes a worker.",
  }),
  registrationInitialTimeout: defineKey(
    "cluster.registration.initial-timeout",
    parsePositiveDuration,
    {
      description:
        "Timeout of a worker's first registration request. Default: 10 s, but not more than the maximum timeout.",
    },
  ),
  registrationMaxTimeout: defineKey("cluster.registration.max-timeout", parsePositiveDuration, {
    default: "30 s",
    description:
      "Maximum timeout of a registration request. The timeout doubles with each request.",
  }),
  registrationErrorDelay: defineKey("cluster.registration.error-delay", parsePositiveDuration, {
    default: "10 s",
    description: "Delay before a worker retries a failed registration.",
  }),
  registrationRefusedDelay: defineKey(
    "cluster.registration.refused-registration-delay",
    parsePositiveDuration,
    {
      default: "30 s",
      description: "Delay before a worker retries a registration that the leader rejected.",
    },
  ),
};

export function resolveWorker(resolver: SettingResolver) {
  return {
    host: resolver.get(KEYS.taskmanagerHost),
    registrationTimeoutMs: resolver.get(KEYS.registrationTimeout),
  };
}

export function resolveHeartbeat(resolver: SettingResolver) {
  const intervalMs = resolver.get(KEYS.heartbeatInterval);
  const timeoutMs = resolver.get(KEYS.heartbeatTimeout);
  if (intervalMs >= timeoutMs) {
    const message = `the timeout, ${timeoutMs} ms, is not longer than the interval, ` +
      `${intervalMs} ms; write several times the interval`;
    resolver.addConflict([KEYS.heartbeatTimeout, KEYS.heartbeatInterval], message);
  }
  return { intervalMs, timeoutMs };
}

/**
 * After a failover, thousands of workers register at the same time, and the last one must wait for all others. With
 * Flink's 100 ms, the leader would be busy with requests that were already abandoned.
 */
const FIRST_REGISTRATION_MS = 10_000;

export function resolveRegistration(resolver: SettingResolver) {
  const maxTimeoutMs = resolver.get(KEYS.registrationMaxTimeout);
  const initialTimeoutMs = resolver.getOr(
    KEYS.registrationInitialTimeout,
    Math.min(FIRST_REGISTRATION_MS, maxTimeoutMs),
  );
  if (initialTimeoutMs > maxTimeoutMs) {
    const message = `the maximum timeout, ${maxTimeoutMs} ms, is shorter than the initial one, ` +
      `${initialTimeoutMs} ms; write at least that`;
    resolver.addConflict(
      [KEYS.registrationMaxTimeout, KEYS.registrationInitialTimeout],
      message,
    );
  }
  return {
    initialTimeoutMs,
    maxTimeoutMs,
    errorDelayMs: resolver.get(KEYS.registrationErrorDelay),
    refusedDelayMs: resolver.get(KEYS.registrationRefusedDelay),
  };
}
