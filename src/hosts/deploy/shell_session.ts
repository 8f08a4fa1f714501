import { abandonAfter } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import { OperationError } from "../errors.ts";
import type { Host } from "../host.ts";
import {
  describeFailure,
  forEachLine,
  type HostFailure,
  printableLine,
  spawnShell,
  type SshSettings,
  stopShell,
} from "../ssh.ts";
import { SHARING_NOTE } from "../shared_connections.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { withoutComments } from "../../supervisor/launch/shell.ts";
import stepLoopScript from "./step_loop.sh" with { type: "text" };

/** A step has failed or the connection was lost. The session has ended. */
export class StepError extends Error {
  override readonly name = "StepError";

  constructor(readonly failure: HostFailure, readonly errors: readonly string[]) {
    super(failure.reason);
  }
}

export interface SessionOptions {
  /** Steps find its real path in `$home`. */
  readonly homeDir: string;
  readonly ssh: SshSettings;
  readonly signal: AbortSignal;
}

const END_OF_STEP = "\0/masterd: end of step/\0";
const CLOSE_TIMEOUT_MS = 10_000;
const DRAIN_TIMEOUT_MS = 3000;
const SIGNAL_DELAY_MS = 100;
const MAX_OUTPUT = 32 * 1024 * 1024;
const encoder = new TextEncoder();

function stepLoop({ homeDir, ssh }: SessionOptions): string {
  const args = [homeDir, `${ssh.timeoutMs / 1000}`, END_OF_STEP.replaceAll("\0", "")];
  return `set -- ${args.map(quoted).join(" ")}\n${withoutComments(stepLoopScript)}`;
}

/** A shell on a host that runs one step after another. Its locks and traps last until the connection ends. */
export class ShellSession implements AsyncDisposable {
  readonly #host: Host;
  readonly #options: SessionOptions;
  readonly #child: Deno.ChildProcess;
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;
  readonly #output: ReadableStreamDefaultReader<Uint8Array>;
  readonly #errors: string[] = [];
  readonly #drained = new AbortController();
  readonly #readingErrors: Promise<void>;
  #keepAlive: ReturnType<typeof setInterval> | undefined;
  #closing: Promise<void> | undefined;
  /** That of the step in which the shell has exited. */
  #lastOutput = "";

  static async open(host: Host, options: SessionOptions): Promise<ShellSession> {
    const child = await spawnShell(host, stepLoop(options), { ...options, stdin: "piped" });
    const session = new ShellSession(host, child, options);
    // Discards the output of the shell's startup files.
    await session.run(":");
    return session;
  }

  private constructor(host: Host, child: Deno.ChildProcess, options: SessionOptions) {
    this.#host = host;
    this.#options = options;
    this.#child = child;
    this.#input = this.#child.stdin.getWriter();
    this.#output = this.#child.stdout.getReader();
    const collect = (line: string) =>
      SHARING_NOTE.test(line) || this.#errors.push(printableLine(line));
    this.#readingErrors = forEachLine(this.#child.stderr, collect, this.#drained.signal);
  }

  /** Runs a step and returns its output. The step must read all of `input` from descriptor 3. */
  async run(script: string, input?: AsyncIterable<Uint8Array>): Promise<string> {
    const { ssh, signal } = this.#options;
    signal.throwIfAborted();
    clearInterval(this.#keepAlive);
    let output: string | undefined;
    try {
      [output] = await abandonAfter(
        () => Promise.all([this.#receive(), this.#send(script, input)]),
        {
          act: `Calling ${this.#host.name}`,
          timeoutMs: ssh.timeoutMs,
          signal,
        },
      );
    } catch (error) {
      await this.#close(0);
      throw (error as Error).name === "TimeoutError" ? this.#failure(undefined) : error;
    }
    if (output === undefined) {
      await this.#close(CLOSE_TIMEOUT_MS);
      // Ctrl-C reaches ssh, too, which may exit before this process handles the signal.
      await delay(SIGNAL_DELAY_MS, { signal });
      throw this.#failure((await this.#child.status).code);
    }
    // Without these empty steps, the shell assumes that this host has died, and releases its locks.
    this.#keepAlive = setInterval(() => this.#write(new Uint8Array(1)), ssh.timeoutMs / 4);
    return output;
  }

  /** Runs a step that ends each field with a zero byte, and returns rows of `width` fields. */
  async rows<Row extends string[]>(script: string, width: Row["length"]): Promise<Row[]> {
    const fields = (await this.run(script)).split("\0").slice(0, -1);
    const length = Math.floor(fields.length / width);
    return Array.from({ length }, (_, row) => fields.slice(row * width, (row + 1) * width) as Row);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#close(CLOSE_TIMEOUT_MS);
  }

  async #send(script: string, input?: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#write(encoder.encode(`${script || ":"}\0`));
    for await (const bytes of input ?? []) if (!await this.#write(bytes)) return;
  }

  /** Returns false if the shell has exited. Its exit code and error output tell why. */
  #write(bytes: Uint8Array): Promise<boolean> {
    return this.#input.write(bytes).then(() => true, () => false);
  }

  /** Returns undefined if the shell exits. */
  async #receive(): Promise<string | undefined> {
    const decoder = new TextDecoder();
    for (let text = ""; text.length < MAX_OUTPUT;) {
      const { done, value } = await this.#output.read();
      if (done) return void (this.#lastOutput = text);
      text += decoder.decode(value, { stream: true });
      if (text.endsWith(END_OF_STEP)) return text.slice(0, -END_OF_STEP.length);
    }
    throw new OperationError("The shell prints too much output: check its startup files.");
  }

  #close(timeoutMs: number): Promise<void> {
    return this.#closing ??= this.#end(timeoutMs);
  }

  async #end(timeoutMs: number): Promise<void> {
    clearInterval(this.#keepAlive);
    // Not awaited: it waits for a write that may be blocked.
    this.#input.close().catch(() => {});
    await abandonAfter(() => this.#child.status, { act: "Closing the shell", timeoutMs })
      .catch(() => stopShell(this.#child));
    const timer = setTimeout(() => this.#drained.abort(), DRAIN_TIMEOUT_MS);
    await Promise.allSettled([this.#readingErrors, this.#output.cancel()]);
    clearTimeout(timer);
  }

  #failure(code: number | undefined): StepError {
    const errors = this.#errors;
    const output = this.#lastOutput.split(/[\0\n]/);
    const failure = describeFailure(this.#host, { code, output, errors, ssh: this.#options.ssh });
    // The messages of steps are clear without the exit code.
    return new StepError(
      { ...failure, reason: failure.reason.replace(/^exit code 1: /, "") },
      errors,
    );
  }
}

/** A command whose failure is reported in one line: the message, then the output of the command. */
export function explained(command: string, message: string): string {
  return `said=$({ ${command}; } 2>&1) || ` +
    `{ printf '[ERROR] %s: %s\\n' ${quoted(message)} "\${said//$'\\n'/ }" >&2; exit 1; }`;
}

/** Calls a program with any number of paths, or not at all without paths. */
export function forPaths(program: string, paths: readonly string[]): string {
  if (paths.length === 0) return ":";
  return `printf '%s\\0' ${paths.map(quoted).join(" ")} | xargs -0 ${program} --`;
}
