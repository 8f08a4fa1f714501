import { abandonAfter, isTimeoutError } from "../../base/async/abortable.ts";
import { AnySignal } from "../../base/async/any_signal.ts";
import { backoff } from "../../base/async/backoff.ts";
import { sleep } from "../../base/async/delay.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import type { Logger } from "../../base/log/logger.ts";
import { CommandStartError } from "../command_state.ts";
import { GuardLink } from "./guard_link.ts";
import type { GuardSystem } from "./guard_system.ts";
import { StartLimit } from "./start_limit.ts";
import type { Workload } from "../workload/workload.ts";

/** Several answers make the estimate of the guard's clock more exact. */
const CLOCK_REQUESTS = 3;
/** How long the result of a check that `wake` has started is valid. */
const CHECK_VALID_MS = 1000;
/** The start of a guard takes more processor time than a whole switchover, whose last steps follow the stop. */
const MOVE_MS = 300;

export interface GuardPoolOptions {
  argv: readonly string[];
  system: GuardSystem;
  logger: Logger;
}

/** A guard that can start a command immediately, and the workload of that command. */
export interface ReadyGuard {
  readonly link: GuardLink;
  readonly workload: Workload;
}

type Slot = { kind: "empty" } | { kind: "ready"; guard: ReadyGuard } | { kind: "acquired" };

/**
 * Keeps one guard ready, so that a new leader does not wait for a process to start. The next guard is
 * started as soon as the acquired one is released: without a guard, the session of a killed daemon would have
 * to expire.
 */
export class GuardPool implements AsyncDisposable {
  readonly #options: GuardPoolOptions;
  readonly #slot = new LatestValue<Slot>({ kind: "empty" });
  readonly #stop = new AbortController();
  /** The guards whose processes may still exist. */
  readonly #links = new Set<GuardLink>();
  /** The guards that exit by themselves as soon as they have written the last output of their command. */
  readonly #exiting = new WeakSet<GuardLink>();
  readonly #startLimit: StartLimit;
  readonly #filling: Promise<void>;
  #hasCgroup: boolean | undefined;
  #lastError: unknown;
  /** Set while the next guard may start late. Aborts when it is needed. */
  #pause: AbortController | undefined;
  #check: { link: GuardLink; answers: Promise<boolean>; startedAt: number } | undefined;

  constructor(options: GuardPoolOptions) {
    this.#options = options;
    this.#startLimit = new StartLimit(options.system.limits);
    this.#filling = this.#keepFilled();
  }

  /** Whether the latest guard got a cgroup; undefined until one is ready. */
  get hasCgroup(): boolean | undefined {
    return this.#hasCgroup;
  }

  /** Checks in advance that the guard responds, so that `acquire` does not have to wait for it. */
  wake(): void {
    this.#pause?.abort();
    const { value } = this.#slot;
    if (value.kind !== "ready") return;
    const { guard: { link } } = value;
    const answers = this.#answers(link, this.#stop.signal);
    // It rejects when the pool is closed, which can happen before `acquire` awaits it.
    answers.catch(() => {});
    this.#check = { link, answers, startedAt: this.#options.system.now() };
  }

  /** Waits for a guard that is ready and responds. */
  async acquire(signal: AbortSignal): Promise<ReadyGuard> {
    this.#pause?.abort();
    const { ms } = this.#startLimit;
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(this.#notReady(ms)), ms);
    using any = new AnySignal([signal, this.#stop.signal, late.signal]);
    try {
      while (true) {
        const guard = await this.#takeReady(any.signal);
        if (await this.#recentCheck(guard.link) ?? await this.#answers(guard.link, any.signal)) {
          return guard;
        }
        this.discard(guard.link);
      }
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * Starts a new guard to replace an acquired one. With `isDone`, the old guard must exit, and is killed if it does
   * not; otherwise it still has to kill its workload. `wasStopped` lets a move of the leadership go first.
   */
  release(link: GuardLink, options: { isDone: boolean; wasStopped?: boolean }): void {
    this.#pause = options.isDone && options.wasStopped ? new AbortController() : undefined;
    this.#slot.set({ kind: "empty" });
    if (!options.isDone || link.gone.aborted) return;
    this.#exiting.add(link);
    const timer = setTimeout(() => link.kill(), this.#options.system.limits.answerMs);
    link.gone.addEventListener("abort", () => clearTimeout(timer), { once: true });
  }

  /** Kills an acquired guard that runs no command. */
  discard(link: GuardLink): void {
    link.kill();
    this.release(link, { isDone: true });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort(new Error("The supervisor was closed"));
    await this.#filling;
    for (const link of this.#links) if (!this.#exiting.has(link)) link.kill();
    const { answerMs: timeoutMs } = this.#options.system.limits;
    await abandonAfter(() => Promise.all([...this.#links].map((link) => link.exited)), {
      act: "The end of the guard processes",
      timeoutMs,
    }).catch((error) => this.#options.logger.warn("a guard process does not exit", { error }));
  }

  async #keepFilled(): Promise<void> {
    const { signal } = this.#stop;
    const { system: { limits }, logger } = this.#options;
    let pauses = backoff(limits.pauses);
    while (!signal.aborted) {
      try {
        await this.#slot.until(({ kind }) => kind === "empty", { signal });
        await this.#afterPause(signal);
        await this.#fill(signal);
        pauses = backoff(limits.pauses);
      } catch (error) {
        if (signal.aborted) return;
        this.#lastError = error;
        const pauseMs = Math.round(pauses.next().value);
        logger.warn("no guard process is ready", { error: error as Error, pauseMs });
        await sleep(pauseMs, signal);
      }
    }
  }

  async #afterPause(signal: AbortSignal): Promise<void> {
    if (this.#pause === undefined) return;
    using either = new AnySignal([signal, this.#pause.signal]);
    await sleep(MOVE_MS, either.signal);
    this.#pause = undefined;
    signal.throwIfAborted();
  }

  /** Starts a guard and waits until it is acquired; rejects if it fails before. */
  async #fill(signal: AbortSignal): Promise<void> {
    const { argv, system } = this.#options;
    const link = new GuardLink(system.spawn(argv), system);
    this.#keep(link);
    await this.#offer({ link, workload: await this.#getReady(link, signal) }, signal);
  }

  async #getReady(link: GuardLink, signal: AbortSignal): Promise<Workload> {
    const limit = { limitMs: this.#startLimit.ms, signal };
    try {
      const workload = await link.ready(limit);
      for (let count = 0; count < CLOCK_REQUESTS; count++) await link.requestClock(limit);
      this.#hasCgroup = workload.cgroup !== undefined;
      return workload;
    } catch (error) {
      if (isTimeoutError(error)) this.#startLimit.double();
      link.kill();
      throw error;
    }
  }

  async #offer(guard: ReadyGuard, signal: AbortSignal): Promise<void> {
    const offer: Slot = { kind: "ready", guard };
    const { gone } = guard.link;
    const withdraw = () => {
      if (this.#slot.value === offer) this.#slot.set({ kind: "empty" });
    };
    this.#slot.set(offer);
    gone.addEventListener("abort", withdraw, { once: true });
    if (gone.aborted) withdraw();
    const { kind } = await this.#slot.until((slot) => slot !== offer, { signal });
    if (kind === "empty") throw new Error("The guard process exited before it was needed");
  }

  #keep(link: GuardLink): void {
    this.#links.add(link);
    link.gone.addEventListener("abort", () => void this.#forget(link), { once: true });
  }

  async #forget(link: GuardLink): Promise<void> {
    await link.exited;
    this.#links.delete(link);
  }

  async #takeReady(signal: AbortSignal): Promise<ReadyGuard> {
    while (true) {
      await this.#slot.until(({ kind }) => kind === "ready", { signal });
      const slot = this.#slot.value;
      // Another caller may have been faster.
      if (slot.kind !== "ready") continue;
      this.#slot.set({ kind: "acquired" });
      return slot.guard;
    }
  }

  #recentCheck(link: GuardLink): Promise<boolean> | undefined {
    const check = this.#check;
    const isRecent = check?.link === link &&
      this.#options.system.now() - check.startedAt < CHECK_VALID_MS;
    return isRecent ? check.answers : undefined;
  }

  async #answers(link: GuardLink, signal: AbortSignal): Promise<boolean> {
    const { system: { limits }, logger } = this.#options;
    try {
      await link.requestClock({ limitMs: limits.answerMs, signal });
      return true;
    } catch (error) {
      if (signal.aborted) {
        this.discard(link);
        throw signal.reason;
      }
      logger.warn("a guard process that was ready does not respond", { error: error as Error });
      return false;
    }
  }

  #notReady(readyMs: number): CommandStartError {
    return new CommandStartError(
      `Cannot start the command: no guard process was ready within ${readyMs} ms`,
      { problem: "guard", cause: this.#lastError },
    );
  }
}
