import { AnySignal } from "../../src/base/async/any_signal.ts";
import { LatestValue } from "../../src/base/async/latest_value.ts";
import { longestStopGrace } from "../../src/supervisor/lease_reserve.ts";
import type { Leadership } from "../../src/election/leadership.ts";
import type { RunContext } from "../../src/supervisor/command_options.ts";
import type { HealthOptions } from "../../src/supervisor/health/health_checks.ts";
import type { Logger } from "../../src/base/log/logger.ts";
import type { StartedCommand, StartOptions } from "../../src/master/leader_command.ts";
import { CommandStartError, type CommandState } from "../../src/supervisor/command_state.ts";
import { ProgramSwitch } from "../../src/supervisor/program_switch.ts";
import { runWithRestarts } from "../../src/supervisor/restart_loop.ts";
import type { RunningCommand } from "../../src/supervisor/running_command.ts";
import { untilLongEnough } from "../../src/supervisor/supervisor.ts";
import { IPS } from "./addresses.ts";
import type { Master } from "./master.ts";

/** `hangs`: it runs, but does not answer. `overloaded`: it answers for a while after each start, and then hangs. */
export const DEFECTS = ["crashes", "cannot-start", "hangs", "overloaded"] as const;

/** Why the command does not work on a host. Only a leader can notice it. */
export interface Defect {
  kind: typeof DEFECTS[number];
  until: number;
}

export const RESTART = {
  initialDelayMs: 1000,
  maxDelayMs: 16_000,
  attempts: 3,
  stableAfterMs: 60_000,
};
const CRASH_AFTER_MS = 100;
const OVERLOADED_AFTER_MS = 5000;
const HEALTH = {
  target: { kind: "tcp", host: "program", port: 1 },
  intervalMs: 2000,
  timeoutMs: 1000,
  failures: 3,
} as const;
const EXIT = { cause: "exit", code: 1, signal: null, leftovers: 0, isGone: true } as const;

export function readyTimeoutMs({ settings: { loadMs = 0 } }: Master["cluster"]): number {
  return loadMs + 5000;
}

/** Starts one run of the command under its guard. */
type Launch = (signal: AbortSignal) => StartedCommand;

/** The real restart loop and health checks of a master, with a command that fails while its host has a defect. */
export class Restarts {
  /** How often this master has tried to start the command. */
  attempts = 0;
  state: CommandState = { kind: "idle" };
  isLeading = false;
  readonly switch = new ProgramSwitch();
  /** Since when the current leadership has waited for `program start`, if it has begun so. */
  restingSince: number | undefined;
  #hasCrashed = false;
  #loadedAt = Infinity;

  constructor(readonly master: Master, readonly logger: Logger) {}

  get defect(): Defect | undefined {
    const { host: { defect }, cluster: { world } } = this.master;
    return defect && world.now < defect.until ? defect : undefined;
  }

  get isAnswering(): boolean {
    const { command, cluster: { world } } = this.master;
    if (command?.state.kind !== "running" || world.now < this.#loadedAt) return false;
    const { kind } = this.defect ?? {};
    return kind === "overloaded"
      ? world.now < this.#loadedAt + OVERLOADED_AFTER_MS
      : kind !== "hangs";
  }

  start(
    leadership: Leadership,
    { pause, signal }: StartOptions,
    launch: Launch,
  ): StartedCommand {
    const context: RunContext = {
      environment: {},
      maxStopGraceMs: longestStopGrace(this.master.cluster.settings),
      deadline: () => leadership.deadline(),
      onRenewal: (listener) => leadership.onRenewal(listener),
    };
    const over = new AbortController();
    const ended = new AnySignal([signal, over.signal]);
    const ready = Promise.withResolvers<boolean>();
    const run = (signal: AbortSignal) =>
      runWithRestarts({ start: () => this.#run(context, launch, signal) }, context, {
        health: new LatestValue<HealthOptions | undefined>(this.#health),
        restart: () => RESTART,
        pause,
        onState: (state: CommandState) => {
          if (state.kind === "running" && state.isReady) ready.resolve(true);
          this.state = state;
        },
        logger: this.logger,
        signal,
      });
    this.restingSince = this.switch.isStopped ? this.master.cluster.world.now : undefined;
    const rest = () => Promise.resolve(ready.resolve(true));
    this.isLeading = true;
    const end = this.switch.follow({ run, rest }, ended.signal)
      .then(() => ({})).finally(() => {
        this.isLeading = false;
        ready.resolve(false);
      });
    return {
      ready: ready.promise,
      end,
      async [Symbol.asyncDispose]() {
        over.abort();
        await end;
        ended[Symbol.dispose]();
      },
    };
  }

  applyDefect(): void {
    if (this.defect?.kind === "crashes" || this.defect?.kind === "cannot-start") this.crash();
  }

  /** The running command exits. */
  crash(): void {
    const { command } = this.master;
    if (command?.state.kind !== "running") return;
    this.#hasCrashed = true;
    command.handle({ kind: "exited" });
  }

  get #health(): HealthOptions {
    return {
      ...HEALTH,
      readyTimeoutMs: readyTimeoutMs(this.master.cluster),
      probe: () =>
        this.isAnswering
          ? Promise.resolve()
          : Promise.reject(new Error("The check failed", { cause: new Error("No answer") })),
    };
  }

  #load(): void {
    const { command, host: { kernel }, cluster: { world, settings } } = this.master;
    const { loadMs = 0, bindsAddress } = settings;
    const after = (ms: number, act: () => void) =>
      command!.guard.after(ms, () => command!.isActive && act());
    this.#loadedAt = world.now + loadMs;
    if (bindsAddress) after(loadMs, () => kernel.has(IPS[0]) || this.crash());
    after(CRASH_AFTER_MS, () => this.applyDefect());
  }

  async #run(context: RunContext, launch: Launch, signal: AbortSignal): Promise<RunningCommand> {
    const { actor, stopGraceMs: graceMs } = this.master;
    await untilLongEnough(context, { graceMs, now: () => actor.now, signal });
    this.attempts++;
    if (this.defect?.kind === "cannot-start") {
      throw new CommandStartError("The program is missing", { problem: "command" });
    }
    this.#hasCrashed = false;
    const run = launch(signal);
    this.#load();
    if (!await run.ready) throw new CommandStartError("It is too late", { problem: "deadline" });
    const ended = run.end.then(() =>
      this.#hasCrashed ? EXIT : { ...EXIT, cause: "deadline" as const }
    );
    const stop = () => Promise.resolve(run[Symbol.asyncDispose]()).then(() => ended);
    return { pid: 1, workloadId: "", ended, signal() {}, stop };
  }
}
