import type { SessionCredentials } from "#zookeeper";
import { delay, sleep, untilTickMs } from "../base/async/delay.ts";
import { invariant } from "../base/invariant.ts";
import type { Logger } from "../base/log/logger.ts";
import { RESUME_CHECK_MS } from "../base/clock.ts";
import { parseSession } from "../zookeeper/relay/session_text.ts";
import type { RunContext } from "./command_options.ts";
import { type CommandEnd, CommandStartError, KILLED_MESSAGE } from "./command_state.ts";
import type { CommandReport, GuardLink } from "./guard/guard_link.ts";
import type { ActivateOrder, RunOrder } from "./guard/guard_protocol.ts";
import { type GuardSystem, killWithLimit } from "./guard/guard_system.ts";
import type { LatestValue } from "../base/async/latest_value.ts";
import { cleanUpWorkload } from "./workload/hooks.ts";
import type { KillResult, Workload } from "./workload/workload.ts";

const NEVER_RAN: CommandEnd = {
  cause: "stop",
  code: null,
  signal: null,
  leftovers: 0,
  isGone: true,
};

const MIN_GRACE_MS = 1000;

/** Restarts and reloads that an operator requests from systemd, during which the command does not end. */
export interface OutsideChanges {
  /** It is replaced when one begins, and when one has ended. */
  readonly latest: LatestValue<{ isInProgress: boolean }>;
  /** Looks for one now. */
  refresh(signal: AbortSignal): Promise<void>;
}

/** A command that runs under a guard. */
export interface RunningCommand {
  /** Also the number of its process group. */
  readonly pid: number;
  /** The MASTERD_WORKLOAD_ID in the environment of its processes. */
  readonly workloadId: string;
  /** Resolves when its whole workload is dead, or with `isGone: false` if it may not be; never rejects. */
  readonly ended: Promise<CommandEnd>;
  /** Sends a signal, such as "SIGHUP", to the command's own process. */
  signal(name: string): void;
  readonly changes?: OutsideChanges;
  /** The grace period for a planned stop. */
  readonly stopTimeoutMs?: number;
  /** Sends the stop signal, and SIGKILL after the grace period or at the deadline; resolves like `ended`. */
  stop(graceMs?: number): Promise<CommandEnd>;
}

export interface SupervisedCommandOptions {
  link: GuardLink;
  workload: Workload;
  system: GuardSystem;
  context: RunContext;
  /** Without the deadline, which comes from the context. */
  order: Omit<RunOrder, "kind" | "deadline">;
  stopTimeoutMs: () => number | undefined;
  logger: Logger;
  /** Called when the workload must be recorded again. */
  onWorkload?: (workload: Workload) => void | Promise<void>;
  /** Called with all sessions that the command has open through its relay. */
  onSessions?: (sessions: readonly SessionCredentials[], hasLease?: boolean) => void;
}

/** The command of one guard. If the guard fails, the daemon kills the command itself. */
export class SupervisedCommand implements RunningCommand {
  #options: SupervisedCommandOptions;
  readonly #started = Promise.withResolvers<number>();
  readonly #activated = Promise.withResolvers<void>();
  readonly #ended = Promise.withResolvers<CommandEnd>();
  readonly #finished = new AbortController();
  #progress: "starting" | "running" | "finished" = "starting";
  #remains: string | undefined;
  #beforeStart: "failed" | "succeeded" | undefined;
  #pid = 0;
  #unsubscribe: () => void = () => {};
  #takingOver: Promise<void> | undefined;

  constructor(options: SupervisedCommandOptions) {
    this.#options = options;
  }

  get pid(): number {
    return this.#pid;
  }

  get workloadId(): string {
    return this.workload.id;
  }

  get ended(): Promise<CommandEnd> {
    return this.#ended.promise;
  }

  get hasEnded(): boolean {
    return this.#progress === "finished";
  }

  /** Whether it may act as the leader's command. */
  get isActive(): boolean {
    return !this.hasEnded && !this.#options.context.isStandby;
  }

  get workload(): Workload {
    return this.#options.workload;
  }

  get stopTimeoutMs(): number | undefined {
    return this.#options.stopTimeoutMs();
  }

  /** How its hook has exited, if the command is known not to have run after it. */
  get beforeStart(): "failed" | "succeeded" | undefined {
    return this.#beforeStart;
  }

  /** Why the command has ended with `isGone: false`. */
  get remains(): string {
    return this.#remains ?? "processes of the command may be alive";
  }

  /** Runs the command until its workload is dead; also resolves if it never starts. */
  async run(): Promise<void> {
    const { link, order, context } = this.#options;
    // It can reject while nothing waits for it. The end of the command reports a failed start.
    this.#started.promise.catch(() => {});
    link.listen((report) => this.#handle(report));
    link.send({ ...order, kind: "run", deadline: link.toGuardTime(context.deadline()) });
    if (context.relayDeadline) this.#renew();
    this.#unsubscribe = context.onRenewal(() => this.#renew());
    const onGone = () => void this.#takeOver("guard-died");
    link.gone.addEventListener("abort", onGone, { once: true });
    if (link.gone.aborted) onGone();
    try {
      await this.#watchGuard();
    } finally {
      this.#unsubscribe();
      link.gone.removeEventListener("abort", onGone);
    }
  }

  /** Resolves when the command runs. If the signal aborts before, the command is stopped and this rejects. */
  async started(signal: AbortSignal): Promise<void> {
    const stop = () => void this.stop(0);
    signal.addEventListener("abort", stop, { once: true });
    if (signal.aborted) stop();
    try {
      await this.#started.promise;
    } catch (error) {
      signal.throwIfAborted();
      throw error;
    } finally {
      signal.removeEventListener("abort", stop);
    }
    if (!signal.aborted) return;
    await this.stop(0);
    throw signal.reason;
  }

  /** Records the hook that a release must run once this standby is active. Rejects if that fails. */
  async recordHook(afterStop: Workload["afterStop"]): Promise<void> {
    if (this.#progress !== "finished") await this.#updateWorkload({ afterStop });
  }

  /** Makes a standby active, with the deadline of this context. Also resolves if the command ends instead. */
  async activate(
    context: RunContext,
    terms: Omit<ActivateOrder, "kind" | "deadline">,
  ): Promise<void> {
    if (this.#progress === "finished") return;
    const { link, order } = this.#options;
    const { stopGraceMs } = terms;
    this.#options = { ...this.#options, context, order: { ...order, stopGraceMs } };
    this.#unsubscribe();
    this.#unsubscribe = context.onRenewal(() => this.#renew());
    const deadline = link.toGuardTime(context.deadline());
    link.send({ kind: "activate", ...terms, deadline });
    await Promise.race([this.#activated.promise, this.ended]);
  }

  /** A grace period that is short for the sake of the lease is too short for other stops. */
  get #unplannedGraceMs(): number {
    return Math.max(
      this.#options.order.stopGraceMs,
      Math.min(MIN_GRACE_MS, this.stopTimeoutMs ?? 0),
    );
  }

  signal(name: string): void {
    const send = () => this.#options.link.send({ kind: "signal", signal: name });
    // The guard can only signal a command that has started.
    this.#started.promise.then(send, () => {});
  }

  async stop(graceMs: number = this.#unplannedGraceMs): Promise<CommandEnd> {
    const { link, system, logger } = this.#options;
    const { killSlackMs, answerMs } = system.limits;
    if (this.#progress === "finished") return await this.ended;
    // The deadline may have moved closer without a notification, and it limits the grace period.
    this.#renew();
    link.send({ kind: "stop", graceMs });
    if (await this.#endsBefore(system.now() + graceMs + killSlackMs)) return this.ended;
    // If the guard is only slow, it is harmless that the daemon kills the command first.
    await this.#kill()
      .catch((error) => logger.error("could not kill the command", { error }));
    const hookMs = this.workload.afterStop?.timeoutMs ?? 0;
    if (!await this.#endsWithin(answerMs + hookMs)) await this.#takeOver("guard-frozen");
    return await this.ended;
  }

  #kill(): Promise<KillResult> {
    return killWithLimit(this.workload, this.#options.system, { group: this.#pid || undefined });
  }

  #renew(): void {
    const { link, context } = this.#options;
    link.send({ kind: "deadline", deadline: link.toGuardTime(context.deadline()) });
    if (context.relayDeadline === undefined) return;
    link.send({ kind: "relay-deadline", deadline: link.toGuardTime(context.relayDeadline()) });
  }

  // Waiting for a slow guard must not delay the next leader, so it also ends at the deadline, which moves.
  async #endsBefore(time: number): Promise<boolean> {
    const { context, system } = this.#options;
    while (true) {
      const leftMs = Math.min(time, context.deadline()) - system.now();
      if (await this.#endsWithin(Math.max(0, Math.min(leftMs, RESUME_CHECK_MS)))) return true;
      if (leftMs <= 0) return false;
    }
  }

  #updateWorkload(change: Partial<Workload>): void | Promise<void> {
    const workload = { ...this.workload, ...change };
    this.#options = { ...this.#options, workload };
    return this.#options.onWorkload?.(workload);
  }

  #handle(report: CommandReport): void {
    const { logger } = this.#options;
    switch (report.kind) {
      case "started":
        return this.#becomeRunning(report.pid);
      case "activated":
        logger.info("command activated", { pid: this.#pid });
        return this.#activated.resolve();
      case "untracked":
        if (this.#progress === "finished") return;
        if (report.reason) {
          logger.warn("the command could survive its guard", { reason: report.reason });
        }
        return void this.#updateWorkload({ untracked: report.reason });
      case "not-started":
        this.#remains = report.remains;
        this.#beforeStart = report.beforeStart;
        return this.#settle(this.#startError(report));
      case "sessions":
        return this.#options.onSessions?.(report.sessions.map(parseSession), report.hasLease);
      case "connected":
        return this.#options.context.onConnected?.(report.sessionIds);
      case "expiring":
        return logger.warn("the lease is about to expire: stopping the command", {
          pid: this.#pid,
        });
      case "ended": {
        const { kind: _, cause, leftovers, remains, beforeStart, ...end } = report;
        this.#beforeStart = beforeStart;
        const isGone = leftovers === 0 && remains === undefined;
        this.#remains = remains;
        return this.#settle({ cause, ...end, leftovers: leftovers ?? 0, isGone });
      }
    }
  }

  #becomeRunning(pid: number): void {
    if (this.#progress !== "starting") return;
    this.#pid = pid;
    this.#progress = "running";
    this.#options.logger.info("command started", { pid, workloadId: this.workloadId });
    this.#started.resolve(pid);
  }

  #startError(
    { error, isPermanent, isLate }: { error: string; isPermanent?: boolean; isLate?: boolean },
  ): CommandStartError {
    return new CommandStartError(error, {
      problem: isLate ? "deadline" : "command",
      isPermanent,
      isGone: this.#remains === undefined,
    });
  }

  /** The guard is dead or does not respond: the daemon kills the workload and the guard. */
  #takeOver(cause: "guard-died" | "guard-frozen"): Promise<void> {
    if (this.#progress === "finished") return Promise.resolve();
    return this.#takingOver ??= this.#killAll(cause);
  }

  async #killAll(cause: "guard-died" | "guard-frozen"): Promise<void> {
    const { link, system: { afterStop, unitSystem }, logger } = this.#options;
    logger.error("the guard process failed: killing the command", {
      cause,
      pid: this.#pid,
      guardPid: link.pid,
    });
    link.kill();
    const kill = () => this.#kill();
    const { left: leftovers = 0, remains } = await cleanUpWorkload(this.workload, {
      kill,
      afterStop,
      unitSystem,
      logger,
    });
    // A new guard would have the same bug, so another master gets its turn.
    const limit = { limitMs: this.#options.system.limits.killSlackMs };
    invariant(
      cause !== "guard-died" || !await link.hasViolated(limit),
      "the guard of the command keeps its invariants",
    );
    const isGone = remains === undefined;
    this.#remains = remains?.reason;
    this.#settle(
      this.#progress === "running"
        ? { cause, code: null, signal: "SIGKILL", leftovers, isGone }
        : new CommandStartError("Cannot start the command: its guard process failed", {
          problem: "guard",
          isGone,
        }),
    );
  }

  /** Called at the end of every command, even if it did not start. */
  #settle(outcome: CommandEnd | CommandStartError): void {
    if (this.#progress === "finished") return;
    invariant(
      !outcome.isGone ||
        this.#remains === undefined && !("leftovers" in outcome && outcome.leftovers),
      "a command counts as dead only if nothing of it remains",
    );
    this.#progress = "finished";
    if (outcome instanceof CommandStartError) {
      this.#started.reject(outcome);
      this.#ended.resolve({ ...NEVER_RAN, isGone: outcome.isGone });
    } else {
      this.#logEnd(outcome);
      this.#started.reject(
        this.#startError({
          error: "The command was stopped before it had started",
          isLate: outcome.cause === "deadline",
        }),
      );
      this.#ended.resolve(outcome);
    }
    this.#finished.abort();
  }

  #logEnd({ cause, code, signal, leftovers, isGone, wasKilled, error }: CommandEnd): void {
    const { logger } = this.#options;
    if (wasKilled) logger.warn(KILLED_MESSAGE, { cause });
    if (error !== undefined) logger.warn("the command cannot run like this", { reason: error });
    logger.info("command ended", {
      pid: this.#pid,
      cause,
      code: code ?? undefined,
      signal: signal ?? undefined,
      leftovers,
      isGone,
    });
  }

  async #endsWithin(ms: number): Promise<boolean> {
    await sleep(ms, this.#finished.signal);
    return this.#finished.signal.aborted;
  }

  /**
   * Checks regularly whether the guard responds, because otherwise it cannot kill the command. One timeout is
   * not enough: if this process itself was frozen, it notices the timeout before it reads the answer.
   */
  async #watchGuard(): Promise<void> {
    const { link, system: { limits } } = this.#options;
    const { signal } = this.#finished;
    let misses = 0;
    while (!signal.aborted) {
      try {
        await link.requestClock({ limitMs: limits.answerMs, signal });
        misses = 0;
        await delay(untilTickMs(limits.checkIntervalMs), { signal });
      } catch {
        if (link.gone.aborted) await this.#takeOver("guard-died");
        else if (!signal.aborted && ++misses === 2) await this.#takeOver("guard-frozen");
      }
    }
  }
}
