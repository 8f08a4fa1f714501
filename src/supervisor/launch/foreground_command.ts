import { readProcess, trySignal } from "../../os/processes.ts";
import { shellSettings } from "../../os/shell_settings.ts";
import type { Argv } from "../command_options.ts";
import { dyingWithParent, type HostTools, shellArgv } from "./shell.ts";
import type { Workload } from "../workload/workload.ts";
import script from "./foreground.sh" with { type: "text" };

/** These end a command and are sent to its whole process group, as a terminal does. */
const ENDING_SIGNALS: readonly Deno.Signal[] = ["SIGTERM", "SIGINT", "SIGQUIT"];
const OTHER_SIGNALS = ["SIGHUP", "SIGUSR1", "SIGUSR2"] as const;
/** A terminal sends these to every process in its foreground, also to the command. */
const TERMINAL_SIGNALS: readonly Deno.Signal[] = ["SIGINT", "SIGQUIT"];

export interface ForegroundOptions {
  workload: Workload;
  tools: HostTools;
  /** Added to the environment of this process. */
  environment: Readonly<Record<string, string>>;
}

/**
 * A command that uses the standard input, output and error of this process, and receives its signals. The kernel kills
 * it if this process dies.
 */
export class ForegroundCommand implements Disposable {
  /** Resolves when the command has exited; processes that it started may be alive. */
  readonly status: Promise<Deno.CommandStatus>;
  readonly #child: Deno.ChildProcess;
  readonly #hasTerminal = Deno.stdin.isTerminal();
  readonly #listeners = new DisposableStack();
  readonly #repeated = new AbortController();
  #hasExited = false;
  #stopSignal: Deno.Signal | undefined;

  constructor(
    argv: Argv,
    { workload: { id, cgroup = "" }, tools, environment }: ForegroundOptions,
  ) {
    const [program, ...args] = dyingWithParent(tools, [
      ...shellArgv(tools, script),
      "masterd",
      cgroup,
      ...argv,
    ]);
    // deno-lint-ignore masterd/run-tool -- it becomes the user's command
    this.#child = new Deno.Command(program, {
      args,
      env: { ...shellSettings(), ...environment, MASTERD_WORKLOAD_ID: id },
      // Without the process group of the terminal, the command could not read from it.
      detached: !this.#hasTerminal,
      stdin: "inherit",
      stdout: "inherit",
      stderr: "inherit",
    }).spawn();
    this.status = this.#child.status.finally(() => {
      this.#hasExited = true;
    });
    for (const name of ENDING_SIGNALS) this.#forward(name, this.#hasTerminal ? 1 : -1);
    for (const name of OTHER_SIGNALS) this.#forward(name, 1);
  }

  get pid(): number {
    return this.#child.pid;
  }

  /** The signal with which the command was asked to stop, if any. */
  get stopSignal(): Deno.Signal | undefined {
    return this.#stopSignal;
  }

  /** Aborts if such a signal arrives after the command has exited. */
  get stopRepeated(): AbortSignal {
    return this.#repeated.signal;
  }

  /** The process group that has received the stop signal. */
  get signalledGroup(): number {
    const isFromTerminal = this.#hasTerminal && this.#stopSignal !== "SIGTERM";
    return isFromTerminal ? readProcess(Deno.pid)?.group ?? this.pid : this.pid;
  }

  [Symbol.dispose](): void {
    this.#listeners.dispose();
  }

  #forward(name: Deno.Signal, sign: 1 | -1): void {
    const send = () => {
      if (ENDING_SIGNALS.includes(name)) {
        this.#stopSignal = name;
        if (this.#hasExited) this.#repeated.abort();
      }
      if (this.#hasExited || this.#hasTerminal && TERMINAL_SIGNALS.includes(name)) return;
      trySignal(sign * this.pid, name);
    };
    Deno.addSignalListener(name, send);
    this.#listeners.defer(() => Deno.removeSignalListener(name, send));
  }
}
