import { TEST_TIMEOUT_MS } from "./test_timeout.ts";
import { requirePrograms } from "./programs.ts";
import { TextLineStream } from "./text_line_stream.ts";

const KEPT_LINES = 5000;

/** One output line of a child process and its arrival time (`performance.now()`). */
export interface ProcessLine {
  from: "stdout" | "stderr";
  text: string;
  atMs: number;
}

export interface TestProcessOptions {
  args?: readonly string[];
  cwd?: string;
  env?: Record<string, string>;
  /** Whether the child inherits none of this process's environment. */
  clearEnv?: boolean;
  /** Called for each line, in order of arrival. */
  onLine?: (line: ProcessLine) => void;
}

/**
 * A child process whose output is collected line by line. It is killed when it is disposed, and
 * when this process dies.
 */
export class TestProcess implements AsyncDisposable {
  readonly #name: string;
  readonly #child: Deno.ChildProcess;
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;
  readonly #lines: ProcessLine[] = [];
  readonly #listeners = new Set<(line: ProcessLine) => void>();
  readonly #ended: Promise<Deno.CommandStatus>;
  #hasExited = false;

  static start(program: string, options: TestProcessOptions = {}): TestProcess {
    requirePrograms(
      [program],
      `${options.cwd ?? "."}:${options.env?.PATH}:${Deno.env.get("PATH")}`,
    );
    return new TestProcess(program, options);
  }

  private constructor(program: string, options: TestProcessOptions) {
    const { args = [], onLine, ...rest } = options;
    this.#name = program.split("/").at(-1) ?? program;
    if (onLine) this.#listeners.add(onLine);
    // setpriv replaces itself with the program, so that the PID is the program's own.
    this.#child = new Deno.Command("setpriv", {
      ...rest,
      args: ["--pdeathsig", "KILL", "--", program, ...args],
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.#input = this.#child.stdin.getWriter();
    this.#ended = this.#collect();
  }

  get pid(): number {
    return this.#child.pid;
  }

  /** The last lines of both streams, oldest first. */
  get lines(): readonly ProcessLine[] {
    return this.#lines;
  }

  /** The last lines as one text, for error messages. */
  get text(): string {
    return this.#lines.map((line) => line.text).join("\n");
  }

  /** Resolves when the process has exited and all its output has arrived. */
  get ended(): Promise<Deno.CommandStatus> {
    return this.#ended;
  }

  /** Waits until the process exits; rejects at the timeout (by default `TEST_TIMEOUT_MS`). */
  async ends(options: { limitMs?: number } = {}): Promise<Deno.CommandStatus> {
    const { limitMs = TEST_TIMEOUT_MS } = options;
    const late = Promise.withResolvers<never>();
    const error = () => new Error(`${this.#name} still runs after ${limitMs} ms:\n${this.text}`);
    const timer = setTimeout(() => late.reject(error()), limitMs);
    try {
      return await Promise.race([this.#ended, late.promise]);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Waits until the process exits, and returns its lines by stream. */
  async output(): Promise<{ code: number; out: string[]; errors: string[] }> {
    const { code } = await this.ends();
    const linesOf = (stream: ProcessLine["from"]) =>
      this.#lines.filter(({ from }) => from === stream).map(({ text }) => text);
    return { code, out: linesOf("stdout"), errors: linesOf("stderr") };
  }

  /** Writes a line to the standard input of the process. */
  async writeLine(text: string): Promise<void> {
    await this.#input.write(new TextEncoder().encode(`${text}\n`));
  }

  /**
   * Returns the first matching line, starting at index `from`; waits for new lines if necessary.
   * Rejects if the process exits first or the timeout (by default `TEST_TIMEOUT_MS`) passes.
   */
  waitForLine(
    expected: string | RegExp | ((text: string) => boolean),
    options: { from?: number; limitMs?: number } = {},
  ): Promise<ProcessLine> {
    const { from = 0, limitMs = TEST_TIMEOUT_MS } = options;
    const matches = (text: string) => {
      if (typeof expected === "string") return text.includes(expected);
      return expected instanceof RegExp ? expected.test(text) : expected(text);
    };
    const present = this.#lines.slice(from).find((line) => matches(line.text));
    if (present) return Promise.resolve(present);
    return new Promise((resolve, reject) => {
      const finish = (settle: () => void) => {
        clearTimeout(timer);
        this.#listeners.delete(listener);
        settle();
      };
      const listener = (line: ProcessLine) => {
        if (matches(line.text)) finish(() => resolve(line));
      };
      const timer = setTimeout(() => finish(() => reject(this.#noLine("in time"))), limitMs);
      this.#listeners.add(listener);
      this.#ended.then(() => finish(() => reject(this.#noLine("before it ended"))));
    });
  }

  /** Sends a signal; does nothing if the process has already exited. */
  signal(signal: Deno.Signal): void {
    // Its PID may then belong to another process, or to a thread of the test runner.
    if (!this.#hasExited) signalProcess(this.pid, signal);
  }

  /** Stops the process with SIGTERM, or with SIGKILL if that takes too long. */
  async stop(): Promise<Deno.CommandStatus> {
    this.signal("SIGTERM");
    const timer = setTimeout(() => this.signal("SIGKILL"), TEST_TIMEOUT_MS);
    try {
      return await this.ends({ limitMs: 2 * TEST_TIMEOUT_MS });
    } finally {
      clearTimeout(timer);
    }
  }

  /** Kills the process with SIGKILL. Rejects if a surviving child keeps its output open. */
  async kill(): Promise<Deno.CommandStatus> {
    this.signal("SIGKILL");
    return await this.ends();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
  }

  async #collect(): Promise<Deno.CommandStatus> {
    const [status] = await Promise.all([
      this.#child.status.finally(() => this.#hasExited = true),
      this.#read("stdout"),
      this.#read("stderr"),
    ]);
    await this.#input.abort().catch(() => {});
    return status;
  }

  async #read(from: "stdout" | "stderr"): Promise<void> {
    const lines = this.#child[from].pipeThrough(new TextDecoderStream()).pipeThrough(
      new TextLineStream(),
    );
    for await (const text of lines) this.#add({ from, text, atMs: performance.now() });
  }

  #add(line: ProcessLine): void {
    this.#lines.push(line);
    if (this.#lines.length > KEPT_LINES) this.#lines.shift();
    for (const listener of this.#listeners) listener(line);
  }

  #noLine(when: string): Error {
    return new Error(
      `${this.#name} did not write the awaited line ${when}; it wrote:\n${this.text}`,
    );
  }
}

/** Sends a signal, and does nothing if the process has already exited. */
export function signalProcess(pid: number, signal: Deno.Signal): void {
  try {
    Deno.kill(pid, signal);
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}
