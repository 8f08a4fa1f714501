import { RUN_FROM_ENVIRONMENT, scriptEnvironment } from "../launch/shell.ts";
import type { Workload } from "./workload.ts";
import script from "./workload_killer.sh" with { type: "text" };

/** How to run `masterd release` after the death of this process. */
export interface ReleaseCall {
  program: readonly string[];
  sessionFile?: string;
}

/** A shell in its own session, which has the workload killed and its sessions closed if this process dies. */
export class WorkloadKiller implements AsyncDisposable {
  readonly #child: Deno.ChildProcess;
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;

  constructor({ id, cgroup = "" }: Workload, { program, sessionFile = "" }: ReleaseCall) {
    // deno-lint-ignore masterd/run-tool -- it outlives this process
    this.#child = new Deno.Command("sh", {
      args: ["-c", RUN_FROM_ENVIRONMENT, "masterd-killer"],
      env: scriptEnvironment(script, [id, cgroup, sessionFile, ...program]),
      stdin: "piped",
      stdout: "null",
      stderr: "inherit",
      detached: true,
    }).spawn();
    this.#input = this.#child.stdin.getWriter();
  }

  /** Resolves when the shell has exited. */
  get ended(): Promise<Deno.CommandStatus> {
    return this.#child.status;
  }

  /**
   * The state must be `running` while the workload can have processes, with its process group if it has one. Has no
   * effect on a dead shell.
   */
  async setState(state: "idle" | "running" | `running ${number}` | "dismissed"): Promise<void> {
    await this.#input.write(new TextEncoder().encode(`${state}\n`)).catch(() => {});
  }

  /** Lets the shell act on its state, as if this process had died. */
  async [Symbol.asyncDispose](): Promise<void> {
    // The pipe is broken if the shell is dead.
    await this.#input.close().catch(() => {});
    await this.#child.status;
  }
}
