import { normalPriority } from "../../os/priority.ts";
import { trySignal } from "../../os/processes.ts";
import { shellSettings } from "../../os/shell_settings.ts";
import type { Confinement } from "../launch/confinement.ts";
import { encodeLaunch, type Launch, launcherCall, launchProblem } from "../launch/launch_script.ts";
import type { HostTools } from "../launch/shell.ts";
import type { Workload } from "../workload/workload.ts";

/** Whether the command is running, or why it could not start. */
export type LaunchOutcome =
  | { kind: "running" }
  | { kind: "refused"; problem: string }
  | { kind: "gone" };

/**
 * The process of the command, which leads its own session and process group. It starts as a shell that waits;
 * when the order arrives, the shell replaces itself with the command. That saves time during a failover.
 */
export class GuardedCommand {
  readonly #child: Deno.ChildProcess;
  readonly #chunks: AsyncIterator<Uint8Array>;
  #firstOutput = new Uint8Array();

  constructor(workload: Workload, tools: HostTools, confinement: Confinement = {}) {
    const { argv, env } = launcherCall(tools, {
      ...confinement,
      cgroup: workload.cgroup,
    });
    const [program, ...args] = [...normalPriority(), ...argv];
    // deno-lint-ignore masterd/run-tool -- it becomes the user's command
    this.#child = new Deno.Command(program!, {
      args,
      env: { ...shellSettings(), ...env, MASTERD_WORKLOAD_ID: workload.id },
      detached: true,
      stdin: "piped",
      stdout: "piped",
      stderr: "null",
    }).spawn();
    this.#chunks = this.#child.stdout[Symbol.asyncIterator]();
  }

  /** The pid does not change: each program replaces itself with the next (exec). */
  get pid(): number {
    return this.#child.pid;
  }

  /** Resolves when the command has exited; processes that it started may be alive. */
  get status(): Promise<Deno.CommandStatus> {
    return this.#child.status;
  }

  /** Starts the command; resolves when it runs or cannot run. */
  async run(launch: Launch): Promise<LaunchOutcome> {
    const input = this.#child.stdin.getWriter();
    // If the process is dead, the pipe is broken and the answer below is missing.
    input.write(new TextEncoder().encode(encodeLaunch(launch))).catch(() => {});
    const { value } = await this.#chunks.next();
    // Closing fails for the same reason.
    if (launch.isStandby) input.releaseLock();
    else await input.close().catch(() => {});
    if (value === undefined) return { kind: "gone" };
    this.#firstOutput = value.subarray(1);
    const problem = launchProblem(String.fromCharCode(value[0]), launch);
    return problem === undefined ? { kind: "running" } : { kind: "refused", problem };
  }

  /** Sends the variables of a leader to a standby; rejects if it has closed its input. */
  async activate(environment: Launch["environment"]): Promise<void> {
    const lines = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
    if (lines.some((line) => line.includes("\n"))) {
      throw new Error("A variable contains a line break");
    }
    const input = this.#child.stdin.getWriter();
    await input.write(new TextEncoder().encode(`${lines.join("\n")}\n\n`));
    await input.close();
  }

  /** The standard output and error of the command, in order. */
  async *output(): AsyncGenerator<Uint8Array, void, void> {
    yield this.#firstOutput;
    for (;;) {
      const { value } = await this.#chunks.next();
      if (value === undefined) return;
      yield value;
    }
  }

  /** Sends a signal to the command, not to its group. */
  signal(name: Deno.Signal): void {
    this.#child.kill(name);
  }

  /** Sends the stop signal to its process group. */
  terminate(name: Deno.Signal): void {
    trySignal(-this.pid, name);
    // A stopped process handles the signal only after SIGCONT.
    trySignal(-this.pid, "SIGCONT");
  }

  /** Stops or continues its process group. */
  setFrozen(isFrozen: boolean): void {
    trySignal(-this.pid, isFrozen ? "SIGSTOP" : "SIGCONT");
  }

  /** Kills its process group. */
  kill(): void {
    trySignal(-this.pid, "SIGKILL");
  }
}
