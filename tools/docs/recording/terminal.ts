import { join } from "node:path";
import { delay } from "../../../src/base/async/delay.ts";

/** Columns and rows. The text must fit the width of a page. */
const SIZE = ["100", "40"] as const;
const HOST = join(import.meta.dirname!, "host.sh");
const PROJECT = join(import.meta.dirname!, "..", "..", "..");
const NAMESPACES = ["--user", "--map-root-user", "--net", "--uts", "--mount", "--pid", "--fork"];
const START_LIMIT_MS = 10_000;
const POLL_INTERVAL_MS = 50;

/** The terminal of an isolated host. Disposing it stops the host. */
export class Terminal implements AsyncDisposable {
  readonly #directory: string;
  readonly #host: Deno.ChildProcess;

  private constructor(directory: string, host: Deno.ChildProcess) {
    this.#directory = directory;
    this.#host = host;
  }

  static async open(): Promise<Terminal> {
    const directory = await Deno.makeTempDir({ prefix: "masterd-recording-" });
    const namespaces = [...NAMESPACES, "--mount-proc", "--kill-child"];
    const args = [...namespaces, HOST, PROJECT, socketIn(directory), ...SIZE];
    const host = new Deno.Command("unshare", { args, stdin: "null" }).spawn();
    const terminal = new Terminal(directory, host);
    try {
      await terminal.until((text) => text.startsWith("$"), START_LIMIT_MS);
      return terminal;
    } catch (error) {
      await terminal[Symbol.asyncDispose]();
      throw error;
    }
  }

  async type(line: string): Promise<void> {
    await this.#tmux("send-keys", "-t", "recording", line, "Enter");
  }

  async clear(): Promise<void> {
    await this.#tmux("send-keys", "-t", "recording", "C-l");
    await this.until((text) => text === "$", START_LIMIT_MS);
  }

  /** Returns the visible text, without blanks at the ends. Lines that the terminal has wrapped are joined. */
  async text(): Promise<string> {
    const text = await this.#tmux("capture-pane", "-p", "-J", "-t", "recording");
    return text.replace(/ +$/gm, "").trimEnd();
  }

  /** Waits for a text that satisfies a condition. */
  async until(
    condition: (text: string) => boolean,
    limitMs: number,
  ): Promise<string> {
    const signal = AbortSignal.timeout(limitMs);
    let last = "";
    while (!signal.aborted) {
      // tmux fails until the host has started it.
      last = await this.text().catch(() => "");
      if (condition(last)) return last;
      await delay(POLL_INTERVAL_MS, { signal }).catch(() => {});
    }
    throw new Error(
      `The terminal did not show the expected text within ${limitMs} ms, but:\n${last}`,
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
