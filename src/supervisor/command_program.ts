/** A command as the leader's program, with or without a hot standby. */

import { listed } from "../base/text/phrases.ts";
import { readProcess } from "../os/processes.ts";
import type { RunContext } from "./command_options.ts";
import type { RunEnd } from "./command_state.ts";
import { HotStandby, type HotStandbyOptions } from "./hot_standby.ts";
import type { Program, ReloadOptions, ReloadResult, RestOptions } from "./program.ts";
import { type RestartLoopOptions, runWithRestarts } from "./restart_loop.ts";
import type { RestartOptions } from "./restart_policy.ts";
import type { Supervisor } from "./supervisor.ts";
import { findSignalTargets } from "./workload/signal_targets.ts";

interface CommandProgramOptions extends Pick<HotStandbyOptions, "switch" | "onState" | "logger"> {
  /** As last loaded. */
  settings: () => { standby: "cold" | "hot"; reloadSignal: Deno.Signal; restart: RestartOptions };
}

export class CommandProgram implements Program {
  readonly report = {};
  readonly evidence = [];
  readonly isProcess = true;
  readonly #supervisor: Supervisor;
  readonly #options: CommandProgramOptions;
  #hotStandby: HotStandby | undefined;

  constructor(supervisor: Supervisor, options: CommandProgramOptions) {
    this.#supervisor = supervisor;
    this.#options = options;
    options.switch.onStop(() => this.#hotStandby?.stop());
  }

  run(context: RunContext, options: RestartLoopOptions): Promise<RunEnd | undefined> {
    return runWithRestarts(this.#hotStandby ?? this.#supervisor, context, options);
  }

  async rest(_: RunContext, { onState, onRested, signal }: RestOptions): Promise<void> {
    await this.untilStopped(signal);
    onState({ kind: "idle" });
    onRested();
  }

  async untilStopped(signal: AbortSignal): Promise<void> {
    await this.#hotStandby?.untilStopped(signal);
  }

  standBy(
    environment: RunContext["environment"],
    signal: AbortSignal,
  ): AsyncDisposable | undefined {
    const { settings } = this.#options;
    if (settings().standby !== "hot") return undefined;
    this.#hotStandby ??= new HotStandby(this.#supervisor, {
      ...this.#options,
      restart: () => settings().restart,
      environment,
      signal,
    });
    return this.#hotStandby.keepRunning();
  }

  reload({ pid, isForced }: ReloadOptions): Promise<ReloadResult> {
    const { reloadSignal: name } = this.#options.settings();
    const targets = findSignalTargets(pid, name);
    const own = isForced && targets.length === 0 && readProcess(pid);
    if (own) targets.push(own);
    if (targets.length === 0) {
      const message =
        `the program does not handle ${name}. Set masterd.jobmanager.reload-signal, ` +
        "use `masterd program restart`, or send it anyway with --force";
      return Promise.resolve({ outcome: "refused", message });
    }
    for (const { pid } of targets) Deno.kill(pid, name);
    const receivers = listed(targets.map(({ name, pid }) => `${name} (PID ${pid})`));
    return Promise.resolve({ outcome: "done", message: `sent ${name} to ${receivers}` });
  }
}
