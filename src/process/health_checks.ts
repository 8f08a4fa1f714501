import { backoff } from "../async/backoff.ts";
import { delay } from "../async/delay.ts";
import type { Logger } from "../log/logger.ts";
import { monotonicNow } from "../os/clock.ts";
import { probe, type ProbeTarget } from "./probe.ts";

/** How the readiness and the health of a command are checked. */
export interface HealthOptions {
  target: ProbeTarget;
  /** A command that is not ready this long after its start has failed. */
  readyTimeoutMs: number;
  /** Interval between health checks. */
  intervalMs: number;
  /** Timeout of one check. */
  timeoutMs: number;
  /** The command is unhealthy after this many failed checks in a row. */
  failures: number;
}

export interface ProbeContext {
  health: HealthOptions;
  environment: Readonly<Record<string, string>>;
  logger: Logger;
}

const READY_PAUSES = { initialMs: 20, maxMs: 500 };

/** Checks until the command is ready or the timeout expires; returns whether it is ready. */
export async function becomesReady(context: ProbeContext, signal: AbortSignal): Promise<boolean> {
  const { health: { target, readyTimeoutMs, timeoutMs }, environment, logger } = context;
  const endsAt = monotonicNow() + readyTimeoutMs;
  const pauses = backoff(READY_PAUSES);
  while (true) {
    const leftMs = endsAt - monotonicNow();
    const limitMs = Math.max(0, Math.min(timeoutMs, leftMs));
    try {
      await probe(target, { environment, timeoutMs: limitMs, signal });
      return true;
    } catch (error) {
      signal.throwIfAborted();
      if (monotonicNow() >= endsAt) {
        logger.error("the command was not ready in time", {
          readyTimeoutMs,
          error: error as Error,
        });
        return false;
      }
    }
    await delay(Math.min(pauses.next().value, leftMs), { signal });
  }
}

/** Checks repeatedly: resolves when the command is unhealthy, rejects when the signal aborts. */
export async function becomesUnhealthy(context: ProbeContext, signal: AbortSignal): Promise<void> {
  const { health: { target, intervalMs, timeoutMs, failures }, environment, logger } = context;
  let failed = 0;
  while (failed < failures) {
    await delay(intervalMs, { signal });
    try {
      await probe(target, { environment, timeoutMs, signal });
      failed = 0;
    } catch (error) {
      signal.throwIfAborted();
      failed++;
      logger.warn("health check failed", { failed, error: error as Error });
    }
  }
}
