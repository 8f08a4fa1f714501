/**
 * Runs `masterd.jobmanager.validate`, which tests whether the program would accept its files. The result refuses planned
 * operations and is a finding. It is no defect: after a failure of the leader, a start that may fail is better than none.
 * @module
 */
import { abortable } from "../../base/async/abortable.ts";
import { delay, untilTickMs } from "../../base/async/delay.ts";
import type { LatestValue } from "../../base/async/latest_value.ts";
import { runTogether } from "../../base/async/run_together.ts";
import type { Logger } from "../../base/log/logger.ts";
import type { Hook } from "../../supervisor/command_options.ts";
import type { CommandState } from "../../supervisor/command_state.ts";
import { confined, type Confinement } from "../../supervisor/launch/confinement.ts";
import { runScript } from "../../supervisor/workload/script.ts";

export interface ValidationOptions {
  /** As last loaded; undefined if the key is not set. */
  script: () => Hook | undefined;
  confinement: Confinement;
  environment: Readonly<Record<string, string>>;
  command: LatestValue<CommandState>;
  /** Changes with the files that are watched for drift. */
  filesChecksum: () => Promise<string>;
  intervalMs?: number;
  logger: Logger;
}

export interface ValidationFailure {
  /** Such as the exit code. Anybody may read it. */
  readonly problem: string;
  /** The last lines. They may quote a password, so they are not part of the status. */
  readonly output: readonly string[];
}

const INTERVAL_MS = 5000;

export class Validation {
  readonly #options: ValidationOptions;
  #failure: ValidationFailure | undefined;
  /** The end of the last run that was requested. */
  #queue: Promise<unknown> = Promise.resolve();
  /** A script that waits for a dead disk survives SIGKILL. Further runs would pile up behind it. */
  #hasSurvivor = false;

  constructor(options: ValidationOptions) {
    this.#options = options;
  }

  /** The result of the last complete run. */
  get failure(): ValidationFailure | undefined {
    return this.#options.script() && this.#failure;
  }

  /** Tests the files as they are now. A run in progress may have read older ones, so a new run follows it. */
  async test(signal: AbortSignal): Promise<ValidationFailure | undefined> {
    const before = this.#queue;
    const run = abortable(before, signal).then(() => this.#run(signal));
    this.#queue = run.catch(() => before);
    await run;
    return this.failure;
  }

  /** Tests at the start, after each change, and as long as the test fails. Rejects with the signal's reason. */
  async watch(signal: AbortSignal): Promise<void> {
    const { script, command, filesChecksum, intervalMs = INTERVAL_MS } = this.#options;
    let tested: string | undefined;
    while (true) {
      const current = script() &&
        JSON.stringify([script(), await abortable(filesChecksum(), signal)]);
      if (current !== tested || this.failure) {
        // A start of the program goes first, and cancels the test: `nginx -t` binds the program's ports for a moment.
        await command.until((state) => !isStarting(state), { signal });
        await runTogether([
          (signal) => this.test(signal).then(() => tested = current),
          (signal) => command.until(isStarting, { signal }),
        ], signal);
      }
      await delay(untilTickMs(intervalMs), { signal });
    }
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { confinement, environment } = this.#options;
    const script = this.#options.script();
    if (script === undefined) return void (this.#failure = undefined);
    if (this.#hasSurvivor) return this.#report({ problem: "its last run still hangs", output: [] });
    let output: readonly string[] = [];
    const argv = confined(script.argv, confinement);
    const problem = await runScript(
      { ...script, argv, environment },
      {
        onLastLines: (lines) => output = lines,
        onSurvivor: (exit) => {
          this.#hasSurvivor = true;
          void exit.finally(() => this.#hasSurvivor = false);
        },
        signal,
      },
    );
    signal.throwIfAborted();
    this.#report(problem === undefined ? undefined : { problem, output });
  }

  #report(failure: ValidationFailure | undefined): void {
    const { logger } = this.#options;
    if (failure && failure.problem !== this.#failure?.problem) {
      logger.warn("the validation fails", { ...failure, output: failure.output.join("\n") });
    } else if (!failure && this.#failure) logger.info("the validation passes again");
    this.#failure = failure;
  }
}

function isStarting(state: CommandState): boolean {
  return state.kind === "starting" || state.kind === "running" && !state.isReady;
}
