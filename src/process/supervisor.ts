import type { SessionCredentials } from "zookeeper";
import { abortable } from "../async/abortable.ts";
import { AnySignal } from "../async/any_signal.ts";
import { delay } from "../async/delay.ts";
import type { Logger } from "../log/logger.ts";
import type { CommandOptions, RunContext } from "./command_options.ts";
import { CommandStartError } from "./command_state.ts";
import type { GuardLink } from "./guard_link.ts";
import { GuardPool, type ReadyGuard } from "./guard_pool.ts";
import { type GuardSystem, HOST, killOrphanedWorkload } from "./guard_system.ts";
import { type RunningCommand, SupervisedCommand } from "./running_command.ts";
import type { Workload } from "./workload.ts";

export interface SupervisorOptions {
  /** The program and arguments that start a guard process. */
  guard: readonly string[];
  guardEnvironment?: Readonly<Record<string, string>>;
  command: CommandOptions;
  logFile: string;
  logKept: number;
  logger: Logger;
  /**
   * Called with the workload before a command can run, and with undefined when its processes are dead, so that
   * another process can kill it if both the daemon and the guard die. If the first call throws, the command is
   * not started; the second must not throw.
   */
  onWorkload?: (workload: Workload | undefined) => void;
  /** A command is not started until this resolves. It is called when all processes of the previous one are dead. */
  beforeStart?: () => Promise<void>;
  /** Called with all sessions that the command has open through its relay; must not throw. */
  onSessions?: (sessions: readonly SessionCredentials[]) => void;
  /** The processes of this host by default. */
  system?: GuardSystem;
}

/** Runs one command at a time. Each runs under a guard process, which kills it at its deadline. */
export class Supervisor implements AsyncDisposable {
  readonly #options: SupervisorOptions;
  readonly #system: GuardSystem;
  readonly #guards: GuardPool;
  #running: { command: SupervisedCommand; finished: Promise<void> } | undefined;
  /** The last workload, if some of its processes may be alive. */
  #survivors: Workload | undefined;

  constructor(options: SupervisorOptions) {
    const { guard, guardEnvironment = {}, logger, system = HOST } = options;
    this.#options = options;
    this.#system = system;
    this.#guards = new GuardPool({
      argv: guard,
      environment: guardEnvironment,
      system,
      logger,
    });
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
    this.#running = { command, finished: this.#oversee(command, guard.link) };
    await command.started(signal);
    return command;
  }

  /** Activates the command that was started as a standby, unless it has exited. Rejects like `start`. */
  async activate(context: RunContext, { signal }: { signal: AbortSignal }): Promise<void> {
    const command = this.#running?.command;
    if (command === undefined) return;
    const { stopGraceMs: graceMs } = this.#order(context);
    await untilLongEnough(context, { graceMs, now: () => this.#system.now(), signal });
    signal.throwIfAborted();
    this.#requireTime(context);
    await abortable(command.activate(context, graceMs), signal);
  }

  /** Sends a signal, such as "SIGHUP", to the command's own process, if one runs. */
  signal(name: string): void {
    this.#running?.command.signal(name);
  }

  /** Stops the command gracefully and within its stop grace period, and then the guard. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#running?.command.stop();
    await this.#guards[Symbol.asyncDispose]();
    await this.#running?.finished;
  }

  async #prepare(
    guard: ReadyGuard,
    context: RunContext,
    signal: AbortSignal,
  ): Promise<SupervisedCommand> {
    const { onWorkload = () => {}, onSessions, logger } = this.#options;
    const order = this.#order(context);
    try {
      await this.#requireNothingLeft();
      await this.#options.beforeStart?.();
      const now = () => this.#system.now();
      await untilLongEnough(context, { graceMs: order.stopGraceMs, now, signal });
      this.#requireTime(context);
      onWorkload(guard.workload);
    } catch (error) {
      this.#guards.discard(guard.link);
      throw error;
    }
    return new SupervisedCommand({
      ...guard,
      system: this.#system,
      context,
      order: { ...order, environment: context.environment, isStandby: context.isStandby },
      logger,
      onSessions,
    });
  }

  #order({ maxStopGraceMs = Infinity }: RunContext) {
    const { command: { argv, ...limits }, logFile, logKept } = this.#options;
    const stopGraceMs = Math.min(limits.stopGraceMs, maxStopGraceMs);
    return { command: argv, ...limits, stopGraceMs, logFile, logKept };
  }

  /** Two commands must never run at the same time, even if the first one survives SIGKILL. */
  async #requireNothingLeft(): Promise<void> {
    if (this.#survivors === undefined) return;
    const { isGone } = await killOrphanedWorkload(this.#survivors, {
      system: this.#system,
      logger: this.#options.logger,
    });
    if (!isGone) {
      throw new CommandStartError("Cannot start the command: the previous one may be alive", {
        problem: "guard",
        isGone,
      });
    }
    this.#survivors = undefined;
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
    if (isGone) this.#options.onWorkload?.(undefined);
    else this.#survivors = command.workload;
    this.#running = undefined;
    this.#guards.release(link, { isDone: isGone });
  }
}

// The time that a guard needs to start a command. Each renewal of the lease adds more than that.
const START_MS = 50;

/**
 * Waits while the deadline is so close that the command would have to stop immediately after its start. This
 * happens to a new leader until its lease is renewed. Also returns when the deadline has passed; rejects with
 * the signal's reason.
 */
async function untilLongEnough(
  context: RunContext,
  options: { graceMs: number; now: () => number; signal: AbortSignal },
): Promise<void> {
  const { graceMs, now, signal } = options;
  const leftMs = () => context.deadline() - now();
  const isShort = () => leftMs() > 0 && leftMs() <= graceMs + START_MS;
  while (isShort()) await renewalWithin(leftMs(), context, signal);
}

async function renewalWithin(
  limitMs: number,
  context: RunContext,
  signal: AbortSignal,
): Promise<void> {
  const renewal = new AbortController();
  const unsubscribe = context.onRenewal(() => renewal.abort());
  using either = new AnySignal([signal, renewal.signal]);
  await delay(limitMs, { signal: either.signal }).catch(() => {});
  unsubscribe();
  signal.throwIfAborted();
}
