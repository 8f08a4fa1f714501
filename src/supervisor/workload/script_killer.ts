import { signalChild } from "../../os/processes.ts";
import { RUN_FROM_ENVIRONMENT, scriptEnvironment } from "../launch/shell.ts";

/** Only the daemon holds its input open. The last line lists the scripts that are running. */
const SHELL_SCRIPT = `trap '' TERM INT HUP QUIT PIPE USR1 USR2
masterd_ids=
while TMOUT=0 read -r masterd_line; do masterd_ids=$masterd_line; done
for masterd_id in $masterd_ids; do "$@" release --workload "$masterd_id"; done`;

let current: ScriptKiller | undefined;

/** Until the result is disposed, the death of this process ends the script, if this process has a `ScriptKiller`. */
export function killAtExit(id: string): Disposable | undefined {
  return current?.add(id);
}

/** Has the running scripts of this process killed if it dies. Its shell starts with the first script. */
export class ScriptKiller implements AsyncDisposable {
  readonly #program: readonly string[];
  readonly #ids = new Set<string>();
  #shell: { child: Deno.ChildProcess; input: WritableStreamDefaultWriter<Uint8Array> } | undefined;
  #exited: Promise<void> | undefined;

  /** `program` starts masterd. */
  constructor(program: readonly string[]) {
    this.#program = program;
    current = this;
  }

  add(id: string): Disposable {
    if (this.#shell === undefined) this.#exited = this.#runShell();
    this.#ids.add(id);
    this.#send();
    return {
      [Symbol.dispose]: () => {
        this.#ids.delete(id);
        this.#send();
      },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    current = undefined;
    // The shell then acts when this process exits.
    if (this.#ids.size > 0) return;
    if (this.#shell) signalChild(this.#shell.child, "SIGKILL");
    await this.#exited;
  }

  #send(): void {
    const line = new TextEncoder().encode(`${[...this.#ids].join(" ")}\n`);
    // The pipe is broken if the shell is dead.
    this.#shell?.input.write(line).catch(() => {});
  }

  async #runShell(): Promise<void> {
    try {
      // deno-lint-ignore masterd/run-tool -- it outlives this process
      const child = new Deno.Command("sh", {
        args: ["-c", RUN_FROM_ENVIRONMENT, "masterd-script-killer"],
        env: scriptEnvironment(SHELL_SCRIPT, this.#program),
        cwd: "/",
        detached: true,
        stdin: "piped",
        stdout: "null",
        stderr: "null",
      }).spawn();
      const { input } = this.#shell = { child, input: child.stdin.getWriter() };
      await child.status;
      await input.abort();
    } catch {
      // The next script starts another shell.
    }
    this.#shell = undefined;
  }
}
