import type { SessionCredentials } from "#zookeeper";
import { abortable } from "../base/async/abortable.ts";
import { AnySignal } from "../base/async/any_signal.ts";
import { sleep } from "../base/async/delay.ts";
import { KeyedQueue } from "../base/async/keyed_queue.ts";
import { invariant } from "../base/invariant.ts";
import type { Logger } from "../base/log/logger.ts";
import type { CommandOptions, Hook, RunContext } from "./command_options.ts";
import { CommandStartError } from "./command_state.ts";
import type { GuardLink } from "./guard/guard_link.ts";
import { GuardPool, type ReadyGuard } from "./guard/guard_pool.ts";
import { type GuardSystem, HOST, killWithLimit } from "./guard/guard_system.ts";
import { cleanUpWorkload } from "./workload/hooks.ts";
import { type RunningCommand, SupervisedCommand } from "./running_command.ts";
import type { Remains, Workload } from "./workload/workload.ts";

export interface SupervisorOptions {
  /** The program and arguments that start a guard process. */
  guard: readonly string[];
  command: CommandOptions;
  logFile: string;
  logKept: number;
  logger: Logger;
  /**
   * Called with the workload before a command can run, and with undefined when its processes are dead, so that
   * another process can kill it if both the daemon and the guard die. The command starts only after the first call
   * has succeeded; later calls must not fail. For `kept`, see `keepResources()`.
   */
  onWorkload?: (workload: Workload | undefined, kept?: Workload) => void | Promise<void>;
  /** A command is not started until this resolves. It is called when all processes of the previous one are dead. */
  beforeStart?: (signal: AbortSignal) => Promise<void>;
  /** Called with all sessions that the command has open through its relay; must not throw. */
  onSessions?: (sessions: readonly SessionCredentials[], hasLease?: boolean) => void;
  /** The workload of a dead daemon whose after-stop hook has not succeeded yet. */
  unfinished?: Unfinished;
  /** Whether the next command may start with the resources of the last one; see `keepResources()`. */
  mayKeep?: (options: { isMoveCancelled: boolean; signal: AbortSignal }) => Promise<boolean>;
  /** The processes of this host by default. */
  system?: GuardSystem;
}

/** A workload whose command has ended, but that may still be active. */
export interface Unfinished {
  workload: Workload;
  reason: string;
}

/** How the processes of a command are found on this host, and what is wrong with that. */
export interface Protection {
  protection: "cgroup" | "subreaper";
  /** Why the running command could survive. */
  untracked?: string;
  /** Why the last command may still be active. */
  unfinished?: string;
  /** Why the running command was started with the resources of the previous one. */
  kept?: string;
}

/** Runs one command at a time. Each runs under a guard process, which kills it at its deadline. */
export class Supervisor implements AsyncDisposable {
  #options: SupervisorOptions;
  readonly #system: GuardSystem;
  readonly #guards: GuardPool;
  /** A hot standby starts in the background, and one run of a hook would kill the other. */
  readonly #cleanups = new KeyedQueue();
  readonly #cwd = Deno.cwd();
  #running: { command: SupervisedCommand; finished: Promise<void> } | undefined;
  #unfinished: Unfinished & Partial<Remains> | undefined;
  #kept: Unfinished | undefined;
  #keptReason: string | undefined;
  #isRefusing = false;
  /** The workload whose after-stop hook has succeeded at its latest cleanup by this process. */
  #released: Workload | undefined;
  #recorded: Workload | undefined;

  constructor(options: SupervisorOptions) {
    const { guard, logger, system = HOST } = options;
    this.#options = options;
    this.#system = system;
    this.#unfinished = options.unfinished;
    this.#guards = new GuardPool({ argv: guard, system, logger });
  }

  /** Undefined until a guard is ready. */
  get protection(): Protection | undefined {
    const { hasCgroup } = this.#guards;
    const isActive = this.#running?.command.isActive;
    return hasCgroup === undefined ? undefined : {
      protection: hasCgroup ? "cgroup" : "subreaper",
      untracked: this.#running?.command.workload.untracked,
      unfinished: isActive ? undefined : (this.#unfinished ?? this.#kept)?.reason,
      ...isActive && this.#keptReason !== undefined && { kept: this.#keptReason },
    };
  }

  /** Whether no command is active, and the after-stop hook of the last one is not known to have succeeded. */
  get isHookFailing(): boolean {
    return !this.#running?.command.isActive &&
      [this.#unfinished, this.#kept].some((last) =>
        last?.workload.afterStop !== undefined && last.workload !== this.#released
      );
  }

  /** Whether a command is running, or has left something behind. */
  get hasWorkload(): boolean {
    return (this.#running ?? this.#unfinished ?? this.#kept) !== undefined;
  }

  /** Whether the last start was refused, because the previous command may be alive. */
  get isRefusing(): boolean {
    return this.#isRefusing;
  }

  /**
   * If the last command may still be active, kills it and runs its hook again; returns the reason if that fails.
   * Waiting does not make untracked processes known, so they count only with `needsProof`, which
   * precedes the release of a leadership.
   */
  async cleanUp({ needsProof = false } = {}): Promise<string | undefined> {
    invariant(
      !needsProof || !this.#running?.command.isActive,
      "leadership is released only after its command was stopped",
    );
    return await this.#cleanups.run(
      "",
      async () => await this.#cleanUpLast({ needsProof }) ?? await this.#cleanUpKept(),
    );
  }

  /**
   * Lets the next command start with what the after-stop hook could not release, if the last cleanup has found no
   * other problem. That hook stays due until a command is active, whose own hook replaces it. Returns whether a
   * command can start now. A cancelled move accepts any failure of the hook, so that it does not end a service
   * that worked. It does not lift an earlier refusal.
   */
  async keepResources(
    { isMoveCancelled = false, signal }: { isMoveCancelled?: boolean; signal: AbortSignal },
  ): Promise<boolean> {
    const last = this.#unfinished;
    if (last === undefined) return true;
    if (last.kind !== "hook-failed") return false;
    isMoveCancelled &&= !this.#isRefusing;
    const mayKeep = (isMoveCancelled || last.hasHookExited) &&
      await this.#options.mayKeep?.({ isMoveCancelled, signal });
    if (!mayKeep || signal.aborted) return false;
    await this.#cleanups.run("", () => Promise.resolve(this.#keep(last)));
    return this.#unfinished === undefined;
  }

  #keep(last: Unfinished): void {
    if (this.#unfinished?.workload !== last.workload) return;
    const { reason } = this.#kept = last;
    this.#options.logger.warn("keeping the resources of the last command", { reason });
    this.#unfinished = undefined;
    void this.#onWorkload(undefined);
  }

  async #cleanUpKept(): Promise<string | undefined> {
    if (this.#kept === undefined || this.#running?.command.isActive) return undefined;
    const { workload } = this.#kept;
    const remains = await this.#remainsOf(workload);
    if (remains === undefined) this.#forgetKept();
    else this.#kept = { workload, reason: remains.reason };
    return remains?.reason;
  }

  #forgetKept(): void {
    if (this.#kept === undefined) return;
    this.#kept = undefined;
    void this.#onWorkload(this.#recorded);
  }

  readonly #onWorkload = (workload: Workload | undefined): void | Promise<void> => {
    this.#recorded = workload;
    return this.#options.onWorkload?.(workload, this.#kept?.workload);
  };

  async #remainsOf(workload: Workload): Promise<Remains | undefined> {
    const kill = () => killWithLimit(workload, this.#system);
    const { logger } = this.#options;
    const { remains, hasHookFailed } = await cleanUpWorkload(workload, { kill, logger });
    this.#released = hasHookFailed ? undefined : workload;
    return remains;
  }

  async #cleanUpLast({ needsProof = false } = {}): Promise<string | undefined> {
    await this.untilSettled();
    if (this.#unfinished === undefined) return undefined;
    const { workload } = this.#unfinished;
    const remains = await this.#remainsOf(workload);
    const isDone = remains === undefined || remains.kind === "untracked" && !needsProof;
    this.#unfinished = isDone ? undefined : { workload, ...remains };
    if (isDone) void this.#onWorkload(undefined);
    return this.#unfinished?.reason;
  }

  /** Returns when `protection` reflects the end of a command that has ended. */
  async untilSettled(): Promise<void> {
    if (this.#running?.command.hasEnded) await this.#running.finished;
  }

  /** The stop timeout also applies to the running command. */
  reconfigure(
    { stopTimeoutMs, beforeStart }: Pick<CommandOptions, "stopTimeoutMs" | "beforeStart">,
  ): void {
    const command = { ...this.#options.command, stopTimeoutMs, beforeStart };
    this.#options = { ...this.#options, command };
  }

  /** Makes the next `start` faster. */
  prepare(): void {
    this.#guards.wake();
  }

  /**
   * Starts the command, but never while the previous one may be alive. Rejects with a CommandStartError or the
   * signal's reason if it does not start.
   */
  async start(context: RunContext, options: { signal: AbortSignal }): Promise<RunningCommand> {
    const { signal } = options;
    const guard = await this.#guards.acquire(signal);
    const command = await this.#prepare(guard, context, signal);
    invariant(this.#running === undefined, "a daemon runs one command at a time");
    this.#keptReason = this.#kept?.reason;
    this.#running = { command, finished: this.#oversee(command, guard.link) };
    await command.started(signal).catch((error) => {
      // The guard has run after-stop for this attempt, too.
      const hasRunHooks = error instanceof CommandStartError && error.problem === "command";
      if (hasRunHooks && !context.isStandby) this.#forgetKept();
      throw error;
    });
    if (!context.isStandby) this.#forgetKept();
    return command;
  }

  /** Activates the command that was started as a standby, unless it has exited. Rejects like `start`. */
  async activate(context: RunContext, { signal }: { signal: AbortSignal }): Promise<void> {
    const command = this.#running?.command;
    if (command === undefined) return;
    const terms = this.#terms(context);
    await untilLongEnough(context, {
      graceMs: terms.stopGraceMs,
      now: () => this.#system.now(),
      signal,
    });
    try {
      signal.throwIfAborted();
      if (terms.afterStop) await abortable(command.recordHook(terms.afterStop), signal);
      this.#requireTime(context);
    } catch (error) {
      // The hook must not run for a standby that was never active.
      if (terms.afterStop) void command.recordHook(undefined);
      throw error;
    }
    this.#keptReason = this.#kept?.reason;
    await abortable(command.activate(context, terms), signal);
    // A standby that has exited may never have got its hooks.
    if (!command.hasEnded) this.#forgetKept();
  }

  /** Sends a signal, such as "SIGHUP", to the command's own process, if one runs. */
  signal(name: string): void {
    this.#running?.command.signal(name);
  }

  /** Kills the command, also during its stop, and returns when it has ended. */
  async kill(): Promise<void> {
    await this.#running?.command.stop(0);
  }

  /** Stops the command gracefully and within its stop timeout, and then the guard. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#running?.command.stop(this.#options.command.stopTimeoutMs);
    await this.#running?.finished;
    await this.#guards[Symbol.asyncDispose]();
  }

  async #prepare(
    guard: ReadyGuard,
    context: RunContext,
    signal: AbortSignal,
  ): Promise<SupervisedCommand> {
    const { onSessions, logger, logFile, logKept } = this.#options;
    const { argv, stopTimeoutMs: _, ...settings } = this.#options.command;
    const order = { command: argv, ...settings, logFile, logKept, ...this.#terms(context) };
    const workload = { ...guard.workload, ...(order.afterStop && { afterStop: order.afterStop }) };
    try {
      await this.#requireNothingLeft(signal);
      await this.#options.beforeStart?.(signal);
      const now = () => this.#system.now();
      await untilLongEnough(context, { graceMs: order.stopGraceMs, now, signal });
      this.#requireTime(context);
      await this.#record(workload, context, signal);
    } catch (error) {
      this.#guards.discard(guard.link);
      throw error;
    }
    return new SupervisedCommand({
      link: guard.link,
      workload,
      onWorkload: this.#onWorkload,
      stopTimeoutMs: () => this.#options.command.stopTimeoutMs,
      system: this.#system,
      context,
      order: { ...order, reportsUntracked: true, isStandby: context.isStandby },
      logger,
      onSessions,
    });
  }

  /** A command may start only when a release would find it. The disk can take longer than the leadership lasts. */
  async #record(workload: Workload, context: RunContext, signal: AbortSignal): Promise<void> {
    try {
      await abortable(Promise.resolve(this.#onWorkload(workload)), signal);
      this.#requireTime(context);
    } catch (error) {
      void this.#onWorkload(undefined);
      throw error;
    }
  }

  /** What an order takes from its context. */
  #terms({ maxStopGraceMs = Infinity, environment, isStandby }: RunContext) {
    const { stopGraceMs, beforeStart, afterStop, cwd = this.#cwd } = this.#options.command;
    const call = (hook?: Hook) => hook && !isStandby ? { ...hook, environment, cwd } : undefined;
    return {
      environment,
      stopGraceMs: Math.min(stopGraceMs, maxStopGraceMs),
      beforeStart: call(beforeStart),
      afterStop: call(afterStop),
    };
  }

  /** Two commands must never run at the same time, even if the first one survives SIGKILL. */
  async #requireNothingLeft(signal: AbortSignal): Promise<void> {
    const reason = await this.#cleanups.run("", () => this.#cleanUpLast());
    this.#isRefusing = reason !== undefined && !await this.keepResources({ signal });
    if (!this.#isRefusing) return;
    signal.throwIfAborted();
    throw new CommandStartError(
      `Cannot start the command: the previous one may be alive: ${reason}`,
      { problem: "guard", isGone: false },
    );
  }

  #requireTime(context: RunContext): void {
    if (this.#system.now() < context.deadline()) return;
    throw new CommandStartError("Cannot start the command: its deadline has passed", {
      problem: "deadline",
    });
  }

  async #oversee(command: SupervisedCommand, link: GuardLink): Promise<void> {
    await command.run();
    const { isGone } = await command.ended;
    if (isGone) void this.#onWorkload(undefined);
    else this.#unfinished = { workload: command.workload, reason: command.remains };
    this.#running = undefined;
    this.#guards.release(link, { isDone: isGone });
  }
}

// The time that a guard needs to start a command. Each renewal of the lease adds more than that.
const START_MS = 50;
/** After about this many leases, a short one is no longer due to a recent election. */
const SHORT_LEASES = 2;

/**
 * Waits while the deadline is so close that the command would have to stop immediately after its start. This
 * happens to a new leader until its lease is renewed. Also returns when the deadline has passed; rejects with
 * the signal's reason.
 */
export async function untilLongEnough(
  context: RunContext,
  options: { graceMs: number; now: () => number; signal: AbortSignal },
): Promise<void> {
  const { graceMs, now, signal } = options;
  const leftMs = () => context.deadline() - now();
  const isShort = () => leftMs() > 0 && leftMs() <= graceMs + START_MS;
  const giveUpAt = now() + SHORT_LEASES * (context.maxStopGraceMs ?? Infinity);
  while (isShort()) {
    if (now() > giveUpAt) {
      throw new CommandStartError(
        "Cannot start the command: ZooKeeper answers too slowly for a lease that covers stop-grace",
        { problem: "guard", isPermanent: true },
      );
    }
    await renewalWithin(leftMs(), context, signal);
  }
}

async function renewalWithin(
  limitMs: number,
  context: RunContext,
  signal: AbortSignal,
): Promise<void> {
  const renewal = new AbortController();
  const unsubscribe = context.onRenewal(() => renewal.abort());
  using either = new AnySignal([signal, renewal.signal]);
  await sleep(limitMs, either.signal);
  unsubscribe();
  signal.throwIfAborted();
}
