import { join } from "node:path";
import { delay } from "../../../src/base/async/delay.ts";

/** Columns and rows. The text must fit the width of a page. */
const SIZE = ["96", "30"] as const;
const HOST = join(import.meta.dirname!, "host.sh");
const PROJECT = join(import.meta.dirname!, "..", "..", "..");
const NAMESPACES = ["--user", "--map-root-user", "--net", "--uts", "--mount", "--pid", "--fork"];
const START_LIMIT_MS = 10_000;
const POLL_INTERVAL_MS = 50;

/** The terminals `first` and `second` of an isolated host. Disposing them stops the host. */
export class Terminals implements AsyncDisposable {
  readonly #directory: string;
  readonly #host: Deno.ChildProcess;

  private constructor(directory: string, host: Deno.ChildProcess) {
    this.#directory = directory;
    this.#host = host;
  }

  static async open(): Promise<Terminals> {
    const directory = await Deno.makeTempDir({ prefix: "masterd-recording-" });
    const namespaces = [...NAMESPACES, "--mount-proc", "--kill-child"];
    const args = [...namespaces, HOST, PROJECT, socketIn(directory), ...SIZE];
    const host = new Deno.Command("unshare", { args, stdin: "null" }).spawn();
    const terminals = new Terminals(directory, host);
    try {
      await terminals.until("second", (text) => text.startsWith("$"), START_LIMIT_MS);
      return terminals;
    } catch (error) {
      await terminals[Symbol.asyncDispose]();
      throw error;
    }
  }

  async type(window: string, line: string): Promise<void> {
    await this.#tmux("send-keys", "-t", `recording:${window}`, line, "Enter");
  }

  async interrupt(window: string): Promise<void> {
    await this.#tmux("send-keys", "-t", `recording:${window}`, "C-c");
  }

  /** Returns the visible text, without blank lines at the end. */
  async text(window: string): Promise<string> {
    return (await this.#tmux("capture-pane", "-p", "-t", `recording:${window}`)).trimEnd();
  }

  /** Waits for a text that satisfies a condition. `onChange` receives each new text. */
  async until(
    window: string,
    condition: (text: string) => boolean,
    limitMs: number,
    onChange: (text: string) => void = () => {},
  ): Promise<string> {
    const signal = AbortSignal.timeout(limitMs);
    let last = "";
    while (!signal.aborted) {
      const text = await this.text(window).catch(() => "");
      if (text !== last) onChange(text);
      last = text;
      if (condition(text)) return text;
      await delay(POLL_INTERVAL_MS, { signal }).catch(() => {});
    }
    throw new Error(
      `The ${window} terminal did not show the expected text within ${limitMs} ms, but:\n${last}`,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#tmux("wait-for", "-S", "recorded").catch(() => this.#host.kill("SIGKILL"));
    await this.#host.status;
    await Deno.remove(this.#directory, { recursive: true });
  }

  async #tmux(...words: string[]): Promise<string> {
    const args = ["-S", socketIn(this.#directory), ...words];
    const { success, stdout, stderr } = await new Deno.Command("tmux", {
      args,
      signal: AbortSignal.timeout(START_LIMIT_MS),
    }).output();
    const decoder = new TextDecoder();
    if (!success) throw new Error(`tmux ${words[0]}: ${decoder.decode(stderr).trim()}`);
    return decoder.decode(stdout);
  }
}

function socketIn(directory: string): string {
  return `${directory}/tmux`;
}
