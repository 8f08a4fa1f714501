import { isDeepStrictEqual } from "node:util";
import type { UnappliedChange } from "../api/configuration_report.ts";
import { abortable, aborted } from "../base/async/abortable.ts";
import { backoff } from "../base/async/backoff.ts";
import { delay } from "../base/async/delay.ts";
import type { LatestValue } from "../base/async/latest_value.ts";
import { runTogether } from "../base/async/run_together.ts";
import type { Configuration } from "../config/configuration.ts";
import { StartError } from "../base/start_error.ts";
import type { LeaderDetails, LeaderInformation } from "../election/leadership.ts";
import type { Logger } from "../base/log/logger.ts";
import { monotonicNow } from "../base/clock.ts";
import { type ClientOptions, LeaderClient } from "./leader_client.ts";
import type { DriftCheck } from "../reload/drift/drift_check.ts";

/** Whether this worker is registered with a leader. */
export type RegistrationState =
  | { kind: "unregistered" }
  | { kind: "registered"; leaderSessionId: string };

export interface RegistrationOptions extends ClientOptions {
  configuration: Pick<Configuration, "registration" | "heartbeat">;
  state: LatestValue<RegistrationState>;
  drift?: Pick<DriftCheck, "report">;
  /** Aborts when the worker stops. Only then does it unregister; a former leader does not need that. */
  stopping: AbortSignal;
  logger: Logger;
}

const UNREGISTER_TIMEOUT_MS = 1000;
/** Delay after the first failed registration. */
const FIRST_PAUSE_MS = 100;
const MIN_HEARTBEAT_LIMIT_MS = 1000;
/** About the time that the next command of a script needs to start and to ask the leader. */
const RECHECK_INTERVAL_MS = 200;

/**
 * Registers with each new leader. While no leader is published, the worker stays registered with the last one,
 * which may still lead; otherwise, it rejects the heartbeats.
 */
export async function registerWithLeaders(
  leader: LatestValue<LeaderInformation | undefined>,
  options: RegistrationOptions,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    const current = await leader.until((value) => value !== undefined, { signal });
    await runTogether([
      (signal) => leader.until((value) => !isSameLeader(value, current!), { signal }),
      (signal) => registerIfReachable(current!, options, signal),
    ], signal);
  }
}

async function registerIfReachable(
  leader: LeaderInformation,
  options: RegistrationOptions,
  signal: AbortSignal,
): Promise<void> {
  const { details, address } = leader;
  if (details) return await stayRegistered({ ...leader, details }, options, signal);
  options.logger.warn("the leader is not masterd: waiting for another", { address });
  await aborted(signal);
}

function isSameLeader(value: LeaderInformation | undefined, leader: LeaderInformation): boolean {
  if (value === undefined) return true;
  return value.leaderSessionId === leader.leaderSessionId &&
    isSameAddress(value.details, leader.details);
}

function isSameAddress(a: LeaderDetails | undefined, b: LeaderDetails | undefined): boolean {
  return a?.host === b?.host && a?.rpcPort === b?.rpcPort;
}

/**
 * Throws if this worker is not registered for `timeoutMs`. Workers of Flink exit after 5 minutes by default, but
 * nothing restarts those that scripts have started, so that a longer outage of ZooKeeper would cost all workers.
 */
export async function limitUnregistered(
  state: LatestValue<RegistrationState>,
  timeoutMs: number | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (timeoutMs === undefined) return await aborted(signal);
  while (!signal.aborted) {
    await state.until(({ kind }) => kind === "unregistered", { signal });
    await runTogether([
      (signal) => state.until(({ kind }) => kind === "registered", { signal }),
      async (signal) => {
        await delay(timeoutMs, { signal });
        throw new StartError(
          `Cannot register with a leader: none accepted this worker within ${timeoutMs} ms ` +
            "(taskmanager.registration.timeout)",
        );
      },
    ], signal);
  }
}

/** Keeps this worker registered with one leader until the signal aborts. */
async function stayRegistered(
  leader: LeaderInformation & { details: LeaderDetails },
  options: RegistrationOptions,
  signal: AbortSignal,
): Promise<void> {
  const { state } = options;
  const { leaderSessionId, details } = leader;
  const client = new LeaderClient(details, { ...options, leaderSessionId });
  try {
    while (true) {
      const heartbeatIntervalMs = await register(client, leader.address, options, signal);
      const { epoch } = details;
      options.logger.info("registered with leader", { address: leader.address, epoch });
      state.set({ kind: "registered", leaderSessionId });
      await keepAlive(client, heartbeatIntervalMs, options, signal);
      state.set({ kind: "unregistered" });
    }
  } finally {
    const wasRegistered = state.value.kind === "registered";
    state.set({ kind: "unregistered" });
    if (wasRegistered && options.stopping.aborted) {
      await client.unregister({ timeoutMs: UNREGISTER_TIMEOUT_MS });
    }
  }
}

/** Retries until the leader accepts; returns the heartbeat interval that it requests. */
async function register(
  client: LeaderClient,
  address: string,
  options: RegistrationOptions,
  signal: AbortSignal,
): Promise<number> {
  const { configuration: { registration }, logger } = options;
  const { initialTimeoutMs, maxTimeoutMs, errorDelayMs, refusedDelayMs } = registration;
  const pause = backoff({
    initialMs: Math.min(FIRST_PAUSE_MS, errorDelayMs),
    maxMs: errorDelayMs,
  });
  let timeoutMs = initialTimeoutMs;
  while (true) {
    const outcome = await client.register({ timeoutMs, signal });
    switch (outcome.kind) {
      case "registered":
        return outcome.heartbeatIntervalMs;
      case "timeout":
        logger.warn("registration timed out", { address, timeoutMs });
        // A leader may be busy with thousands of workers. They must not all return at the same time.
        await delay(Math.random() * timeoutMs, { signal });
        timeoutMs = Math.min(timeoutMs * 2, maxTimeoutMs);
        break;
      case "refused":
        logger.warn("registration refused", { address, reason: outcome.message });
        await delay(refusedDelayMs, { signal });
        break;
      default: {
        const error = outcome.kind === "failed" ? outcome.error : outcome.kind;
        logger.warn("registration failed", { address, error });
        await delay(pause.next().value, { signal });
      }
    }
  }
}

/** Sends heartbeats; returns when the leader no longer knows this worker or does not respond for too long. */
async function keepAlive(
  client: LeaderClient,
  intervalMs: number,
  options: RegistrationOptions,
  signal: AbortSignal,
): Promise<void> {
  const { configuration: { heartbeat }, logger } = options;
  let deadlineMs = monotonicNow() + heartbeat.timeoutMs;
  let unapplied: UnappliedChange[] | undefined;
  while (monotonicNow() < deadlineMs) {
    await runTogether([
      (signal) => delay(intervalMs, { signal }),
      (signal) => untilOutdated(unapplied, options, signal),
    ], signal);
    signal.throwIfAborted();
    unapplied = (await options.drift?.report(intervalMs / 10))?.unapplied;
    const leftMs = Math.max(1, deadlineMs - monotonicNow());
    const timeoutMs = Math.min(leftMs, Math.max(intervalMs, MIN_HEARTBEAT_LIMIT_MS));
    const outcome = await client.heartbeat({ unapplied, timeoutMs, signal });
    switch (outcome.kind) {
      case "alive":
        deadlineMs = monotonicNow() + heartbeat.timeoutMs;
        break;
      case "unknown":
        logger.warn("the leader does not know this worker: registering again");
        return;
      case "refused":
        logger.warn("leader refused the heartbeat", { reason: outcome.message });
        return;
      default: {
        const error = outcome.kind === "failed" ? outcome.error : outcome.kind;
        logger.warn("heartbeat failed", { error });
      }
    }
  }
  logger.warn("leader lost: no answer to heartbeats", { timeoutMs: heartbeat.timeoutMs });
}

/**
 * Waits until the unapplied changes differ from the reported ones. Until the next heartbeat, the leader would repeat a
 * warning whose cause is gone, and a rolling restart would refuse a corrected file. Without a warning, it does not poll.
 */
async function untilOutdated(
  reported: UnappliedChange[] | undefined,
  { drift }: RegistrationOptions,
  signal: AbortSignal,
): Promise<void> {
  if (drift === undefined || !reported?.length) return await aborted(signal);
  while (true) {
    await delay(RECHECK_INTERVAL_MS, { signal });
    const report = await abortable(drift.report(), signal);
    if (!isDeepStrictEqual(report?.unapplied, reported)) return;
  }
}
