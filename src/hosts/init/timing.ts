import { ConfigError, ProblemList } from "../../config/config_error.ts";
import type { Key } from "../../config/key.ts";
import { KEYS } from "../../config/keys.ts";
import {
  deriveTiming,
  leavesTimeToStop,
  nextSecond,
  type StopNeeds,
  type Timing,
  USUAL_TIMING,
} from "../../diagnosis/preflight/failover_timing.ts";

const DEFAULT_FAILOVER_MS = 4000;

/**
 * The timing for these settings. The failover time is the session timeout. Its default grows until everything fits.
 * @throws {ConfigError} if the requested failover time is too short
 */
export function planTiming(given: ReadonlyMap<string, string>, failoverMs?: number): Timing {
  const { needs, sessionMs, tickMs } = readSettings(given);
  if (failoverMs !== undefined && sessionMs !== undefined) {
    throw invalidTime(`it sets ${KEYS.sessionTimeout.name}; write only one of the two`);
  }
  const wantedMs = failoverMs ?? sessionMs;
  const hasOwnServers = !given.has(KEYS.quorum.name);
  const timing = hasOwnServers
    ? deriveTiming(wantedMs ?? DEFAULT_FAILOVER_MS, needs, { minTickMs: tickMs, maxTickMs: tickMs })
    : forExistingServers(wantedMs ?? USUAL_TIMING.sessionTimeoutMs, needs, tickMs);
  if (failoverMs === undefined || timing.sessionTimeoutMs === failoverMs) return timing;
  const causes = [
    needs.hasVirtualIp && "a virtual IP address",
    needs.afterStopMs > 0 && `an after-stop-timeout of ${needs.afterStopMs} ms`,
    needs.stopGraceMs && `a stop-grace of ${needs.stopGraceMs} ms`,
    (tickMs || !hasOwnServers) && `a ${KEYS.tickTime.name} of ${timing.tickTimeMs} ms`,
  ].filter(Boolean).join(" and ");
  const seconds = timing.sessionTimeoutMs / 1000;
  throw invalidTime(`${failoverMs} ms are too short for ${causes}; write at least ${seconds}s`);
}

function forExistingServers(
  sessionTimeoutMs: number,
  needs: StopNeeds,
  tickTimeMs = USUAL_TIMING.tickTimeMs,
): Timing {
  const timing = { ...USUAL_TIMING, sessionTimeoutMs, tickTimeMs };
  while (!leavesTimeToStop(timing, needs)) {
    timing.sessionTimeoutMs = nextSecond(timing.sessionTimeoutMs);
  }
  return timing;
}

function readSettings(
  given: ReadonlyMap<string, string>,
): { needs: StopNeeds; sessionMs?: number; tickMs?: number } {
  const problems = new ProblemList();
  const read = ({ name, parse }: Key<number>, fallback?: string) => {
    const text = given.get(name)?.trim() || fallback;
    return text ? problems.attempt({ key: name }, () => parse(text, { homeDir: "/" })) : undefined;
  };
  const isSet = ({ name }: Key<unknown>) => Boolean(given.get(name)?.trim());
  const { jobmanagerAfterStop: hook, jobmanagerAfterStopTimeout: hookTimeout } = KEYS;
  const needs = {
    stopGraceMs: read(KEYS.jobmanagerStopGrace),
    afterStopMs: isSet(hook) ? read(hookTimeout, hookTimeout.default)! : 0,
    hasVirtualIp: isSet(KEYS.virtualIp),
  };
  const settings = { needs, sessionMs: read(KEYS.sessionTimeout), tickMs: read(KEYS.tickTime) };
  problems.throwIfAny();
  return settings;
}

function invalidTime(message: string): ConfigError {
  return new ConfigError([{ key: "--failover-time", message }]);
}
