import { aborted } from "../base/async/abortable.ts";
import { AnySignal } from "../base/async/any_signal.ts";
import { sleep } from "../base/async/delay.ts";
import type { LatestValue } from "../base/async/latest_value.ts";
import { runTasks } from "../base/async/run_together.ts";
import { describeError, type Logger } from "../base/log/logger.ts";
import { monotonicNow } from "../base/clock.ts";
import type { RunContext } from "./command_options.ts";
import {
  type CommandEnd,
  CommandStartError,
  type CommandState,
  type PastRuns,
  type RunEnd,
} from "./command_state.ts";
import {
  becomesReady,
  becomesUnhealthy,
  type CheckFailure,
  type HealthOptions,
  type ProbeContext,
} from "./health/health_checks.ts";
import { nextRestart, type RestartOptions, type RunOutcome } from "./restart_policy.ts";
import type { RunningCommand } from "./running_command.ts";
import type { Supervisor } from "./supervisor.ts";

export interface RestartLoopOptions {
  restart: () => RestartOptions;
  /** Without health checks, a command is ready as soon as it runs, and always healthy. */
  health?: LatestValue<HealthOptions | undefined>;
  /** Replaces the wait before a restart; must return soon after the signal aborts. */
  pause?: (ms: number, signal: AbortSignal) => Promise<void>;
  onState: (state: CommandState) => void;
  logger: Logger;
  signal: AbortSignal;
}

type Starter = Pick<Supervisor, "start">;

/**
 * Runs the command and restarts it whenever it exits, until the signal aborts. When this settles, also with an
 * error, the command has been stopped. Returns the end of its last run, if it was ever started.
 */
export async function runWithRestarts(
  supervisor: Starter,
  context: RunContext,
  options: RestartLoopOptions,
): Promise<RunEnd | undefined> {
  const { restart, pause = sleep, onState, logger, signal } = options;
  let past: PastRuns = { restarts: 0, lastEnd: undefined };
  let quickEnds = 0;
  while (!signal.aborted) {
    onState({ kind: "starting", ...past });
    const run = await runOnce(supervisor, context, { ...options, past });
    if (run === undefined) break;
    const { end: lastEnd, outcome, checkError } = run;
    const decision = nextRestart(quickEnds, outcome, restart());
    const { pauseMs, reason } = decision;
    quickEnds = decision.quickEnds;
    past = {
      restarts: past.restarts + 1,
      lastEnd,
      ...(reason && { reason }),
      ...(checkError && { checkError }),
    };
    if (signal.aborted) break;
    logger.warn("restarting the command after a pause", { pauseMs, quickEnds, reason });
    const hasRestartFailed = reason === "not-ready" || reason && past.restarts > 1 && quickEnds > 0;
    onState({
      kind: "waiting",
      pauseMs,
      ...past,
      lastEnd,
      ...hasRestartFailed && { hasRestartFailed },
    });
    await pause(pauseMs, signal);
  }
  onState({ kind: "idle" });
  return past.lastEnd;
}

/** The result of one run of the command, on which the next restart depends. */
interface Run {
  end: RunEnd;
  outcome: RunOutcome;
  checkError?: string;
}

/** `ended`: it exited, or the signal aborted. Otherwise it was stopped because it failed a health check. */
type Verdict = { reason: "ended"; checkError?: undefined } | CheckFailure;

type RunOptions = RestartLoopOptions & { past: PastRuns };

/** Runs the command once. Returns nothing if the signal aborted before it had started. */
async function runOnce(
  supervisor: Starter,
  context: RunContext,
  options: RunOptions,
): Promise<Run | undefined> {
  const { signal, logger } = options;
  try {
    const running = await supervisor.start(context, { signal });
    const startedAt = monotonicNow();
    const { verdict: { reason, checkError }, end } = await runUntilEnd(running, context, options);
    if (reason === "not-ready") return { end, outcome: { kind: reason }, checkError };
    const ranMs = monotonicNow() - startedAt;
    return { end, outcome: { kind: reason, ranMs }, checkError };
  } catch (error) {
    if (error instanceof CommandStartError) return notStarted(error, logger);
    if (signal.aborted && error === signal.reason) return undefined;
    throw error;
  }
}

/** Waits until the command exits, fails its health checks or must stop, and all its processes have ended. */
async function runUntilEnd(
  running: RunningCommand,
  context: RunContext,
  options: RunOptions,
): Promise<{ verdict: Verdict; end: CommandEnd }> {
  const exited = new AbortController();
  const exit = running.ended.then(() => exited.abort());
  using either = new AnySignal([options.signal, exited.signal]);
  const verdict = await checkHealth(running, context, options, either.signal)
    .catch((error) => ({ reason: "error" as const, error }));
  const failure = verdict.reason !== "ended" && verdict.reason !== "error" &&
    { ...options.past, ...verdict };
  if (!exited.signal.aborted) options.onState({ kind: "stopping", pid: running.pid, ...failure });
  // A command that has failed its checks gets only the grace period, because the service is down meanwhile.
  const graceMs = verdict.reason === "ended" ? running.stopTimeoutMs : undefined;
  const end = exited.signal.aborted ? await running.ended : await running.stop(graceMs);
  await exit;
  if (verdict.reason === "error") throw verdict.error;
  return { verdict, end };
}

async function checkHealth(
  { pid, workloadId, changes }: RunningCommand,
  { environment }: RunContext,
  { health, past, onState, logger }: RunOptions,
  signal: AbortSignal,
): Promise<Verdict> {
  // Processes that a probe leaves behind are killed together with those of the command.
  const probeEnvironment = { ...environment, MASTERD_WORKLOAD_ID: workloadId };
  const startedAt = new Date().toISOString();
  let isReady = false;
  /** A restart by an operator needs a new proof of readiness, but only a failed check shows the service as down. */
  let provenChange = changes?.latest.value;
  let verdict: Verdict | undefined;
  let slowStart: { readyTimeoutMs?: number; checkError: string } | undefined;
  const { reason: _reason, checkError: _error, ...recovered } = past;
  const show = () =>
    onState({
      kind: "running",
      pid,
      startedAt,
      isReady,
      ...(isReady ? recovered : { ...past, ...slowStart }),
    });
  const showSlowStart = (now: typeof slowStart) => {
    slowStart = now;
    show();
  };
  const check = async (probe: ProbeContext | undefined, signal: AbortSignal): Promise<Verdict> => {
    const change = changes?.latest.value;
    if (change?.isInProgress) return await unhealthyOrAborted(undefined, signal);
    if (!isReady || change !== provenChange) {
      if (slowStart) showSlowStart(undefined);
      const failure = probe && await becomesReady(probe, {
        onSlow: (checkError) =>
          showSlowStart({ readyTimeoutMs: probe.health.readyTimeoutMs, checkError }),
        onFailure(checkError) {
          if (!isReady) return;
          isReady = false;
          showSlowStart({ checkError });
        },
        signal,
      });
      if (failure) return failure;
      signal.throwIfAborted();
      provenChange = change;
      if (!isReady) {
        isReady = true;
        show();
      }
    }
    return await unhealthyOrAborted(probe, signal);
  };
  show();
  // With changed options, the timeout and the count of failures start again.
  while (verdict === undefined && !signal.aborted) {
    const used = health?.value;
    const change = changes?.latest.value;
    const probe = used && { health: used, environment: probeEnvironment, logger };
    await runTasks({
      async check(signal) {
        const result = await check(probe, signal);
        // A restart or reload that has not been noticed yet would explain the failure.
        await changes?.refresh(signal);
        if (changes?.latest.value === change) verdict = result;
      },
      newOptions: health && ((signal) => health.until((now) => now !== used, { signal })),
      newChange: changes && ((signal) => changes.latest.until((now) => now !== change, { signal })),
    }, signal);
  }
  return verdict ?? { reason: "ended" };
}

async function unhealthyOrAborted(
  probe: ProbeContext | undefined,
  signal: AbortSignal,
): Promise<CheckFailure> {
  if (probe) return await becomesUnhealthy(probe, signal);
  await aborted(signal);
  throw signal.reason;
}

function notStarted(error: CommandStartError, logger: Logger): Run {
  const { isPermanent, isGone } = error;
  logger.error("could not start the command", { error });
  return {
    end: { cause: "not-started", error: describeError(error), isGone },
    outcome: { kind: "not-started", isPermanent },
  };
}
