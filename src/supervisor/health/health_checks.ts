import { backoff } from "../../base/async/backoff.ts";
import { delay, sleep } from "../../base/async/delay.ts";
import { describeError, type Logger } from "../../base/log/logger.ts";
import { monotonicNow } from "../../base/clock.ts";
import { type Listener, listListeners } from "../../net/listeners.ts";
import { portOf } from "./network_probe.ts";
import { describeProbe, probe, type ProbeTarget } from "./probe.ts";
import { TimeLimit } from "../../base/async/time_limit.ts";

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
  /** The result of `findForeignListeners` for the current process. */
  foreignListeners?: () => readonly Listener[];
  probe?: typeof probe;
}

export interface ProbeContext {
  health: HealthOptions;
  environment: Readonly<Record<string, string>>;
  logger: Logger;
}

/** Why a command is stopped after its checks. */
export interface CheckFailure {
  reason: "not-ready" | "unhealthy";
  checkError: string;
  /** The time since the last check that it passed. */
  unhealthyMs?: number;
}

const SLOW_START = "the command is not ready after half of masterd.jobmanager.ready-timeout; " +
  "to give it more time, raise that key and run masterd apply";
const READY_PAUSES = { initialMs: 20, maxMs: 500 };
/** A local port accepts or refuses at once. That of another host must not delay the start. */
const LOCAL_CONNECT_MS = 50;

/**
 * The sockets of this host that pass the check although the command has not started yet. A proxy in front of
 * the command is not among them, because its URL fails without the command.
 */
export async function findForeignListeners(
  target: ProbeTarget,
  options: { timeoutMs: number; signal: AbortSignal },
): Promise<Listener[]> {
  if (target.kind === "command") return [];
  const failureOf = (target: ProbeTarget, timeoutMs: number) =>
    probe(target, { ...options, environment: {}, timeoutMs })
      .then(() => undefined, (error: Error) => error);
  const port = portOf(target);
  // The usual case, and faster than listing the sockets.
  const failure = await failureOf(port, LOCAL_CONNECT_MS);
  if (failure?.cause instanceof Deno.errors.ConnectionRefused) return [];
  const listeners = listListeners(port.port);
  if (target.kind === "tcp" || listeners.length === 0) return listeners;
  return await failureOf(target, options.timeoutMs) ? [] : listeners;
}

/**
 * Checks until the command is ready, or returns a failure when the timeout expires. Calls `onSlow` after half of it,
 * while an operator can still raise it.
 */
export async function becomesReady(
  context: ProbeContext,
  { onSlow, onFailure, signal }: {
    onFailure?: (checkError: string) => void;
    onSlow: (checkError: string) => void;
    signal: AbortSignal;
  },
): Promise<CheckFailure | undefined> {
  const { health: { target, readyTimeoutMs }, logger } = context;
  using limit = new TimeLimit({ ms: readyTimeoutMs, signal });
  using half = new TimeLimit({ ms: readyTimeoutMs / 2, signal });
  const pauses = backoff(READY_PAUSES);
  let error = new Error(`The check of ${describeProbe(target)} failed`, {
    cause: new Error("Its first run has not finished"),
  });
  let lastCheckPendingMs: number | undefined;
  half.signal.addEventListener("abort", () => {
    if (signal.aborted) return;
    logger.warn(SLOW_START, { readyTimeoutMs, error });
    onSlow(causeOf(error));
  });
  while (!limit.signal.aborted) {
    const startedAt = monotonicNow();
    try {
      await check(context, limit.signal);
      return undefined;
    } catch (failure) {
      // A check that was interrupted does not know why the command is not ready.
      if (limit.signal.aborted) lastCheckPendingMs = Math.round(monotonicNow() - startedAt);
      else {
        error = failure as Error;
        onFailure?.(causeOf(error));
      }
    }
    await sleep(pauses.next().value, limit.signal);
  }
  signal.throwIfAborted();
  logger.error("the command was not ready in time", { readyTimeoutMs, error, lastCheckPendingMs });
  return { reason: "not-ready", checkError: causeOf(error) };
}

/** Checks repeatedly: resolves when the command is unhealthy, rejects when the signal aborts. */
export async function becomesUnhealthy(
  context: ProbeContext,
  signal: AbortSignal,
): Promise<CheckFailure> {
  const { health: { intervalMs, failures }, logger } = context;
  let passedAt = monotonicNow();
  for (let failed = 0;;) {
    await delay(intervalMs, { signal });
    try {
      await check(context, signal);
      failed = 0;
      passedAt = monotonicNow();
    } catch (error) {
      signal.throwIfAborted();
      failed++;
      logger.warn("health check failed", { failed, error: error as Error });
      if (failed < failures) continue;
      const unhealthyMs = Math.round(monotonicNow() - passedAt);
      return { reason: "unhealthy", checkError: causeOf(error as Error), unhealthyMs };
    }
  }
}

/** For the status, which must not show the target: arguments and URLs can contain passwords. */
function causeOf({ cause }: Error): string {
  return describeError(cause as Error);
}

function check({ health, environment }: ProbeContext, signal: AbortSignal): Promise<void> {
  const { target, timeoutMs, foreignListeners } = health;
  const options = { environment, timeoutMs, foreignListeners: foreignListeners?.(), signal };
  return (health.probe ?? probe)(target, options);
}
