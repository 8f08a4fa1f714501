import { AnySignal } from "../../src/base/async/any_signal.ts";
import type { Logger } from "../../src/base/log/logger.ts";
import {
  leadershipEnd,
  type StartedCommand,
  type StartOptions,
} from "../../src/master/leader_command.ts";
import { CommandStartError, type CommandState } from "../../src/supervisor/command_state.ts";
import { CoolDown } from "../../src/supervisor/cool_down.ts";
import { ProgramSwitch } from "../../src/supervisor/program_switch.ts";
import { runWithRestarts } from "../../src/supervisor/restart_loop.ts";
import type { RunningCommand } from "../../src/supervisor/running_command.ts";
import type { Master } from "./master.ts";

/** Why the command does not work on a host. Without a start, the leader is not published. */
export interface Defect {
  kind: "crashes" | "cannot-start";
  until: number;
}

export const RESTART = {
  initialDelayMs: 1000,
  maxDelayMs: 16_000,
  attempts: 3,
  stableAfterMs: 60_000,
};
/** Much longer than any limit for a recovery. */
const COOL_DOWN_MS = 900_000;
const CRASH_AFTER_MS = 100;
const CONTEXT = { environment: {}, deadline: () => Infinity, onRenewal: () => () => {} };
const EXIT = { cause: "exit", code: 1, signal: null, leftovers: 0, isGone: true } as const;

/** Starts one run of the command under its guard. */
type Launch = (signal: AbortSignal) => StartedCommand;

/** The real restart loop and cool-down of a master, with a command that fails while its host has a defect. */
export class Restarts {
  /** How often this master has tried to start the command. */
  attempts = 0;
  isCoolingDown = false;
  readonly switch = new ProgramSwitch();
  /** Since when the current leadership has waited for `program start`, if it has begun so. */
  restingSince: number | undefined;
  readonly #coolDown = new CoolDown(COOL_DOWN_MS);
  #hasCrashed = false;

  constructor(readonly master: Master, readonly logger: Logger) {}

  get defect(): Defect | undefined {
    const { host: { defect }, cluster: { world } } = this.master;
    return defect && world.now < defect.until ? defect : undefined;
  }

  start({ canAnotherLead, signal }: StartOptions, launch: Launch): StartedCommand {
    const over = new AbortController();
    const ended = new AnySignal([signal, over.signal]);
    const ready = Promise.withResolvers<boolean>();
    const run = (signal: AbortSignal) =>
      runWithRestarts({ start: () => this.#run(() => launch(signal)) }, CONTEXT, {
        restart: () => RESTART,
        coolDown: this.#coolDown,
        canAnotherLead,
        onState: (state: CommandState) => {
          if (state.kind === "running" && state.isReady) ready.resolve(true);
          this.isCoolingDown = state.kind === "cooling-down";
        },
        logger: this.logger,
        signal,
      }).then(leadershipEnd);
    this.restingSince = this.switch.isStopped ? this.master.cluster.world.now : undefined;
    const rest = () => Promise.resolve(ready.resolve(true));
    const end = this.switch.follow({ run, rest }, ended.signal)
      .then((end) => end ?? { kind: "ended" as const }).finally(() => ready.resolve(false));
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

  /** The running command exits. */
  crash(): void {
    const { command } = this.master;
    if (command?.state.kind !== "running") return;
    this.#hasCrashed = true;
    command.handle({ kind: "exited" });
  }

  async #run(launch: () => StartedCommand): Promise<RunningCommand> {
    this.attempts++;
    if (this.defect?.kind === "cannot-start") {
      throw new CommandStartError("The program is missing", { problem: "command" });
    }
    this.#hasCrashed = false;
    const run = launch();
    if (this.defect) this.master.actor.after(CRASH_AFTER_MS, () => this.defect && this.crash());
    if (!await run.ready) throw new CommandStartError("It is too late", { problem: "deadline" });
    const ended = run.end.then(() =>
      this.#hasCrashed ? EXIT : { ...EXIT, cause: "deadline" as const }
    );
    return { pid: 1, workloadId: "", ended, signal() {}, stop: () => ended };
  }
}
