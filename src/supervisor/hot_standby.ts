import { abortable } from "../base/async/abortable.ts";
import { AnySignal } from "../base/async/any_signal.ts";
import { sleep } from "../base/async/delay.ts";
import { describeError, type Logger } from "../base/log/logger.ts";
import { monotonicNow } from "../base/clock.ts";
import type { RunContext } from "./command_options.ts";
import { CommandStartError, type CommandState, type RunEnd } from "./command_state.ts";
import type { ProgramSwitch } from "./program_switch.ts";
import { nextRestart, type RestartOptions } from "./restart_policy.ts";
import type { RunningCommand } from "./running_command.ts";
import type { Supervisor } from "./supervisor.ts";

export interface HotStandbyOptions {
  /** The variables of the command before its activation. */
  environment: RunContext["environment"];
  restart: () => RestartOptions;
  switch: ProgramSwitch;
  onState: (state: CommandState) => void;
  logger: Logger;
  /** Aborts when the daemon stops. The supervisor then stops the command. */
  signal: AbortSignal;
}

/** Keeps a command running but idle, so that `start` only has to activate it. */
export class HotStandby {
  readonly #supervisor: Supervisor;
  readonly #options: HotStandbyOptions;
  /** The process that was not activated yet. */
  #idle: Promise<RunningCommand> | undefined;
  #stopping: Promise<unknown> = Promise.resolve();

  constructor(supervisor: Supervisor, options: HotStandbyOptions) {
    this.#supervisor = supervisor;
    this.#options = options;
  }

  /** Starts a standby, and restarts it until the result is disposed of. That leaves the process running. */
  keepRunning(): AsyncDisposable {
    const disposed = new AbortController();
    const ended = new AnySignal([this.#options.signal, disposed.signal]);
    const restarting = this.#options.switch.follow({
      run: (signal) => this.#restartUntil(signal),
      rest: async (signal) => {
        await this.untilStopped(signal);
        this.#options.onState({ kind: "idle" });
      },
    }, ended.signal);
    return {
      [Symbol.asyncDispose]: async () => {
        disposed.abort();
        await restarting;
      },
    };
  }

  /** Begins to stop the process that was not activated yet. */
  stop(): void {
    const idle = this.#idle;
    if (idle === undefined) return;
    this.#idle = undefined;
    // A start that has failed has left nothing to stop.
    this.#stopping = idle.then((command) => command.stop(command.stopTimeoutMs), () => {});
  }

  async untilStopped(signal: AbortSignal): Promise<void> {
    await abortable(this.#stopping, signal);
  }

  /** Like `Supervisor.start`. If there is no standby, a new one finds its activation when it is initialized. */
  async start(context: RunContext, { signal }: { signal: AbortSignal }): Promise<RunningCommand> {
    const command = await abortable(this.#standby(), signal);
    this.#idle = undefined;
    try {
      await this.#supervisor.activate(context, { signal });
      return command;
    } catch (error) {
      // The activation may have arrived.
      await command.stop(0);
      throw error;
    }
  }

  #standby(): Promise<RunningCommand> {
    if (this.#idle !== undefined) return this.#idle;
    const { environment, signal } = this.#options;
    const context: RunContext = {
      environment,
      isStandby: true,
      deadline: () => Infinity,
      onRenewal: () => () => {},
    };
    const idle = this.#idle = this.#stopping.then(() =>
      this.#supervisor.start(context, { signal })
    );
    const forget = () => {
      if (this.#idle === idle) this.#idle = undefined;
    };
    idle.then(({ ended }) => ended).then(forget, forget);
    return idle;
  }

  async #restartUntil(signal: AbortSignal): Promise<void> {
    const { restart, onState, logger } = this.#options;
    let quickEnds = 0;
    let lastEnd: RunEnd | undefined;
    for (let restarts = 0; !signal.aborted; restarts++) {
      const startedAt = monotonicNow();
      lastEnd = await this.#runOnce({ restarts, lastEnd }, signal);
      const outcome = { kind: "ended", ranMs: monotonicNow() - startedAt } as const;
      if (signal.aborted) return;
      const decision = nextRestart(quickEnds, outcome, restart());
      const { pauseMs } = decision;
      quickEnds = decision.quickEnds;
      logger.warn("restarting the hot standby after a pause", { pauseMs, quickEnds });
      onState({ kind: "waiting", pauseMs, restarts: restarts + 1, lastEnd });
      await sleep(pauseMs, signal);
    }
  }

  async #runOnce(
    past: { restarts: number; lastEnd: RunEnd | undefined },
    signal: AbortSignal,
  ): Promise<RunEnd> {
    const { onState, logger } = this.#options;
    try {
      const { pid, ended } = await abortable(this.#standby(), signal);
      onState({ kind: "standby", pid, ...past });
      return await abortable(ended, signal);
    } catch (error) {
      if (!signal.aborted) {
        logger.error("could not start the hot standby", { error: error as Error });
      }
      const isGone = !(error instanceof CommandStartError) || error.isGone;
      return { cause: "not-started", error: describeError(error as Error), isGone };
    }
  }
}
