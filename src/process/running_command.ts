import type { SessionCredentials } from "zookeeper";
import { delay } from "../async/delay.ts";
import type { Logger } from "../log/logger.ts";
import { parseSession } from "../relay/session_text.ts";
import type { RunContext } from "./command_options.ts";
import { type CommandEnd, CommandStartError } from "./command_state.ts";
import type { CommandReport, GuardLink } from "./guard_link.ts";
import type { RunOrder } from "./guard_protocol.ts";
import { type GuardSystem, killOrphanedWorkload } from "./guard_system.ts";
import type { Workload } from "./workload.ts";

const NEVER_RAN: CommandEnd = {
  cause: "stop",
  code: null,
  signal: null,
  leftovers: 0,
  isGone: true,
};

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
  /** Sends SIGTERM, and SIGKILL after the grace period or at the deadline; resolves like `ended`. */
  stop(graceMs?: number): Promise<CommandEnd>;
}

export interface SupervisedCommandOptions {
  link: GuardLink;
  workload: Workload;
  system: GuardSystem;
  context: RunContext;
  /** Without the deadline, which comes from the context. */
  order: Omit<RunOrder, "kind" | "deadline">;
  logger: Logger;
  /** Called with all sessions that the command has open through its relay. */
  onSessions?: (sessions: readonly SessionCredentials[]) => void;
}

type Progress =
  | { kind: "starting" }
  | { kind: "running"; pid: number; group: { kill(logger: Logger): Promise<void> } }
  | { kind: "finished" };

/** The command of one guard. If the guard fails, the daemon kills the command itself. */
export class SupervisedCommand implements RunningCommand {
  #options: SupervisedCommandOptions;
  readonly #started = Promise.withResolvers<number>();
  readonly #activated = Promise.withResolvers<void>();
  readonly #ended = Promise.withResolvers<CommandEnd>();
  readonly #finished = new AbortController();
  #progress: Progress = { kind: "starting" };
  #pid = 0;
  #unsubscribe: () => void = () => {};
  #startableUntil = Infinity;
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

  get workload(): Workload {
    return this.#options.workload;
  }

  /** Runs the command until its workload is dead; also resolves if it never starts. */
  async run(): Promise<void> {
    const { link, order, context } = this.#options;
    this.#started.promise.catch(() => {});
    link.listen((report) => this.#handle(report));
    this.#startableUntil = context.deadline() - order.stopGraceMs;
    link.send({ ...order, kind: "run", deadline: link.toGuardTime(context.deadline()) });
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

  /** Makes a standby active, with the deadline of this context. Also resolves if the command ends instead. */
  async activate(context: RunContext, stopGraceMs: number): Promise<void> {
    if (this.#progress.kind === "finished") return;
    const { link, order } = this.#options;
    this.#options = { ...this.#options, context, order: { ...order, stopGraceMs } };
    this.#unsubscribe();
    this.#unsubscribe = context.onRenewal(() => this.#renew());
    const deadline = link.toGuardTime(context.deadline());
    link.send({ kind: "activate", environment: context.environment, deadline, stopGraceMs });
    await Promise.race([this.#activated.promise, this.ended]);
  }

  signal(name: string): void {
    const send = () => this.#options.link.send({ kind: "signal", signal: name });
    // The guard can only signal a command that has started.
    this.#started.promise.then(send, () => {});
  }

  async stop(graceMs: number = this.#options.order.stopGraceMs): Promise<CommandEnd> {
    const { link, system: { limits }, logger } = this.#options;
    if (this.#progress.kind === "finished") return await this.ended;
    // The deadline may have moved closer without a notification, and it limits the grace period.
    this.#renew();
    link.send({ kind: "stop", graceMs });
    if (await this.#endsWithin(this.#timeToKill(graceMs + limits.killSlackMs))) return this.ended;
    // If the guard is only slow, it is harmless that the daemon kills the command first.
    if (this.#progress.kind === "running") await this.#progress.group.kill(logger);
    if (!await this.#endsWithin(limits.answerMs)) await this.#takeOver("guard-frozen");
    return await this.ended;
  }

  #renew(): void {
    const { link, context } = this.#options;
    link.send({ kind: "deadline", deadline: link.toGuardTime(context.deadline()) });
  }

  // Waiting for a slow guard must not delay the next leader, so it ends at the deadline.
  #timeToKill(limitMs: number): number {
    const { context, system } = this.#options;
    return Math.max(0, Math.min(limitMs, context.deadline() - system.now()));
  }

  #handle(report: CommandReport): void {
    const { logger } = this.#options;
    switch (report.kind) {
      case "started":
        return this.#becomeRunning(report.pid);
      case "activated":
        logger.info("command activated", { pid: this.#pid });
        return this.#activated.resolve();
      case "not-started":
        return this.#settle(this.#startError(report.error, report.isPermanent));
      case "sessions":
        return this.#options.onSessions?.(report.sessions.map(parseSession));
      case "expiring":
        return logger.warn("the lease is about to expire: stopping the command", {
          pid: this.#pid,
        });
      case "ended": {
        const { code, signal, cause, leftovers } = report;
        const isGone = leftovers === 0;
        return this.#settle({ cause, code, signal, leftovers: leftovers ?? 0, isGone });
      }
    }
  }

  #becomeRunning(pid: number): void {
    if (this.#progress.kind !== "starting") return;
    this.#pid = pid;
    this.#progress = { kind: "running", pid, group: this.#options.system.openGroup(pid) };
    this.#options.logger.info("command started", { pid, workloadId: this.workloadId });
    this.#started.resolve(pid);
  }

  // The guard refuses to start a command near its deadline, but its report does not contain this reason.
  #startError(message: string, isPermanent: boolean): CommandStartError {
    // The guard decided by the deadline at the time of the order, which may have moved since.
    const isLate = this.#options.system.now() >= this.#startableUntil;
    return new CommandStartError(message, {
      problem: isLate ? "deadline" : "command",
      isPermanent: isPermanent && !isLate,
    });
  }

  /** The guard is dead or does not respond: the daemon kills the workload and the guard. */
  #takeOver(cause: "guard-died" | "guard-frozen"): Promise<void> {
    if (this.#progress.kind === "finished") return Promise.resolve();
    return this.#takingOver ??= this.#killAll(cause);
  }

  async #killAll(cause: "guard-died" | "guard-frozen"): Promise<void> {
    const { link, logger } = this.#options;
    logger.error("the guard process failed: killing the command", {
      cause,
      pid: this.#pid,
      guardPid: link.pid,
    });
    const progress = this.#progress;
    if (progress.kind === "running") await progress.group.kill(logger);
    link.kill();
    const { leftovers, isGone } = await killOrphanedWorkload(this.workload, this.#options);
    this.#settle(
      progress.kind === "running"
        ? { cause, code: null, signal: "SIGKILL", leftovers, isGone }
        : new CommandStartError("Cannot start the command: its guard process failed", {
          problem: "guard",
          isGone,
        }),
    );
  }

  /** Called at the end of every command, even if it did not start. */
  #settle(outcome: CommandEnd | CommandStartError): void {
    if (this.#progress.kind === "finished") return;
    this.#progress = { kind: "finished" };
    if (outcome instanceof CommandStartError) {
      this.#started.reject(outcome);
      this.#ended.resolve({ ...NEVER_RAN, isGone: outcome.isGone });
    } else {
      this.#logEnd(outcome);
      this.#started.reject(
        this.#startError("The command was stopped before it had started", false),
      );
      this.#ended.resolve(outcome);
    }
    this.#finished.abort();
  }

  #logEnd({ cause, code, signal, leftovers, isGone }: CommandEnd): void {
    this.#options.logger.info("command ended", {
      pid: this.#pid,
      cause,
      code: code ?? undefined,
      signal: signal ?? undefined,
      leftovers,
      isGone,
    });
  }

  async #endsWithin(ms: number): Promise<boolean> {
    await delay(ms, { signal: this.#finished.signal }).catch(() => {});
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
        await delay(limits.checkIntervalMs, { signal });
      } catch {
        if (link.gone.aborted) await this.#takeOver("guard-died");
        else if (!signal.aborted && ++misses === 2) await this.#takeOver("guard-frozen");
      }
    }
  }
}
