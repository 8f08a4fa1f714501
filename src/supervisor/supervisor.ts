import type { SessionCredentials } from "#zookeeper";
import { abortable } from "../base/async/abortable.ts";
import { AnySignal } from "../base/async/any_signal.ts";
import { sleep } from "../base/async/delay.ts";
import { KeyedQueue } from "../base/async/keyed_queue.ts";
import { invariant } from "../base/invariant.ts";
import type { Logger } from "../base/log/logger.ts";
import type { CommandOptions, RunContext } from "./command_options.ts";
import { CommandStartError } from "./command_state.ts";
import type { GuardLink } from "./guard/guard_link.ts";
import { GuardPool, type ReadyGuard } from "./guard/guard_pool.ts";
import { type GuardSystem, HOST, killWithLimit } from "./guard/guard_system.ts";
import {
  firstHoldings,
  type Holdings,
  type HoldingsEvent,
  leftoversOf,
  mayKeep,
  mustLeave,
  nextHoldings,
  type Unfinished,
} from "./holdings.ts";
import { HookMounts } from "./workload/hook_mounts.ts";
import { cleanUpWorkload } from "./workload/hooks.ts";
import { type RunningCommand, SupervisedCommand } from "./running_command.ts";
import type { Workload } from "./workload/workload.ts";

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
  /** Whether the service answers although its command has ended; see `keepResources()`. */
  isStillServing?: (signal: AbortSignal) => Promise<boolean>;
  /** Called when a workload is forgotten, although some of its processes may have escaped the search. */
  onUntracked?: (reason: string) => void;
  /** The processes of this host by default. */
  system?: GuardSystem;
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
  readonly #hookMounts = new HookMounts();
  readonly #cwd = Deno.cwd();
  #running: { command: SupervisedCommand; finished: Promise<void> } | undefined;
  #holdings: Holdings;
  #recorded: Workload | undefined;

  constructor(options: SupervisorOptions) {
    const { guard, logger, system = HOST } = options;
    this.#options = options;
    this.#system = system;
    this.#holdings = firstHoldings(options.unfinished);
    this.#guards = new GuardPool({ argv: guard, system, logger });
  }

  /** Undefined until a guard is ready. */
  get protection(): Protection | undefined {
    const { hasCgroup } = this.#guards;
    const { run } = this.#holdings;
    return hasCgroup === undefined ? undefined : {
      protection: hasCgroup ? "cgroup" : "subreaper",
      untracked: this.#running?.command.workload.untracked,
      unfinished: leftoversOf(this.#holdings)[0]?.reason,
      ...run.kind === "active" && run.keptReason !== undefined && { kept: run.keptReason },
    };
  }

  get holdings(): Holdings {
    return this.#holdings;
  }

  /** Changes the holdings. Callers report what only they can see, such as the end of a term. */
  note(event: HoldingsEvent): void {
    this.#holdings = nextHoldings(this.#holdings, event);
  }

  /**
   * If the last command may still be active, kills it and runs its hook again; returns the reason if that fails.
   * Waiting does not make untracked processes known, so they count only with `needsProof`, which
   * precedes the release of a leadership. `isForced` frees a disk by force although this leader could stay.
   */
  async cleanUp({ needsProof = false, isForced = false } = {}): Promise<string | undefined> {
    invariant(
      !needsProof || !this.#running?.command.isActive,
      "leadership is released only after its command was stopped",
    );
    return await this.#cleanups.run(
      "",
      async () =>
        await this.#cleanUpLast({ needsProof, isForced }) ?? await this.#cleanUpKept({ isForced }),
    );
  }

  /**
   * Lets the next command start with what the after-stop hook could not release, if the last cleanup has found no
   * other problem. That hook stays due until a command is active, whose own hook replaces it. Returns whether a
   * command can start now.
   */
  async keepResources(
    { isMoveCancelled = false, signal }: { isMoveCancelled?: boolean; signal: AbortSignal },
  ): Promise<boolean> {
    const { isStillServing, logger } = this.#options;
    const { run } = this.#holdings;
    if (run.kind !== "unfinished") return true;
    const verdict = mayKeep(this.#holdings, { isMoveCancelled });
    if (verdict === "no" || verdict === "unless-healthy" && await isStillServing?.(signal)) {
      return false;
    }
    if (signal.aborted) return false;
    const { workload, reason } = run.leftover;
    return await this.#cleanups.run("", () => {
      const before = this.#holdings;
      this.note({ kind: "kept", workload });
      if (this.#holdings !== before) {
        logger.warn("keeping the resources of the last command", { reason });
        void this.#onWorkload(undefined);
      }
      return Promise.resolve(this.#holdings.run.kind !== "unfinished");
    });
  }

  async #cleanUpLast({ needsProof = false, isForced = false } = {}): Promise<string | undefined> {
    await this.untilSettled();
    const { run } = this.#holdings;
    if (run.kind !== "unfinished") return undefined;
    const reason = await this.#repeatCleanup(run.leftover, { needsProof, isForced });
    if (reason === undefined) void this.#onWorkload(undefined);
    return reason;
  }

  async #cleanUpKept({ isForced }: { isForced: boolean }): Promise<string | undefined> {
    const { run, kept } = this.#holdings;
    if (kept === undefined || run.kind === "active") return undefined;
    const reason = await this.#repeatCleanup(kept, { needsProof: true, isForced });
    if (reason === undefined) void this.#onWorkload(this.#recorded);
    return reason;
  }

  async #repeatCleanup(
    { workload }: Unfinished,
    { needsProof, isForced }: { needsProof: boolean; isForced: boolean },
  ): Promise<string | undefined> {
    const result = await cleanUpWorkload(workload, {
      kill: () => killWithLimit(workload, this.#system),
      afterStop: this.#system.afterStop,
      unitSystem: this.#system.unitSystem,
      isForced: isForced || mustLeave(this.#holdings),
      logger: this.#options.logger,
    });
    const remains = result.remains?.kind === "untracked" && !needsProof
      ? undefined
      : result.remains;
    if (result.remains && !remains) this.#options.onUntracked?.(result.remains.reason);
    this.#noteMounts();
    this.note({ kind: "cleaned", workload, remains, isCleanupDue: result.hasHookFailed ?? false });
    return remains?.reason;
  }

  #noteActivation(): void {
    const { beforeStart, cleanup } = this.#options.command;
    if (beforeStart && cleanup) this.#hookMounts.begin();
    this.note({ kind: "activated" });
  }

  #noteMounts(): void {
    this.note({ kind: "mounts-seen", hasHookMounts: this.#hookMounts.areLeft() });
  }

  #forgetKept(): void {
    if (this.#holdings.kept === undefined) return;
    this.note({ kind: "taken-over" });
    void this.#onWorkload(this.#recorded);
  }

  readonly #onWorkload = (workload: Workload | undefined): void | Promise<void> => {
    this.#recorded = workload;
    return this.#options.onWorkload?.(workload, this.#holdings.kept?.workload);
  };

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
    if (!context.isStandby) this.#noteActivation();
    this.#running = { command, finished: this.#oversee(command, guard.link) };
    await command.started(signal).catch((error) => {
      // The guard has run after-stop for this attempt, too.
      const hasRunHooks = error instanceof CommandStartError && error.problem === "command";
      if (hasRunHooks && !context.isStandby) this.#forgetKept();
      throw error;
    });
    this.#hookMounts.end();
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
    if (!command.hasEnded) this.#noteActivation();
    await abortable(command.activate(context, terms), signal);
    this.#hookMounts.end();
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
    const { argv, stopTimeoutMs: _, cleanup: __, ...settings } = this.#options.command;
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
    const { stopGraceMs, beforeStart, cleanup, cwd = this.#cwd } = this.#options.command;
    const call = <Hook>(hook?: Hook) =>
      hook && !isStandby ? { ...hook, environment, cwd } : undefined;
    return {
      environment,
      stopGraceMs: Math.min(stopGraceMs, maxStopGraceMs),
      beforeStart: call(beforeStart),
      afterStop: call(cleanup),
    };
  }

  /** Two commands must never run at the same time, even if the first one survives SIGKILL. */
  async #requireNothingLeft(signal: AbortSignal): Promise<void> {
    const reason = await this.#cleanups.run("", () => this.#cleanUpLast());
    if (reason === undefined || await this.keepResources({ signal })) return;
    this.note({ kind: "start-refused" });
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
    const { isGone, cause } = await command.ended;
    const unfinished = isGone ? undefined : { workload: command.workload, reason: command.remains };
    if (this.#holdings.run.kind === "active") {
      if (command.beforeStart !== "failed") this.note({ kind: "acquired" });
      this.#noteMounts();
    }
    this.note({ kind: "ended", unfinished });
    if (isGone) void this.#onWorkload(undefined);
    this.#running = undefined;
    this.#guards.release(link, { isDone: isGone, wasStopped: cause === "stop" });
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
