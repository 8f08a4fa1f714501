import { abandonAfter } from "../../base/async/abortable.ts";
import { printable, shortText } from "../../base/text/printable.ts";

/** With the exit code, it fits into a text of the status. */
const MAX_LENGTH = 200;
/** More than is shown, because white space is removed. */
const KEPT_LENGTH = 4096;
const MAX_LINES = 200;
const LAST_LINES = 10;
const MAX_LINE_LENGTH = 400;

/** Reads what a script prints as fast as it arrives, and keeps the end. */
export class ScriptOutput {
  readonly #reader: ReadableStreamDefaultReader<Uint8Array>;
  readonly #onLine: ((line: string) => void) | undefined;
  readonly #reading: Promise<void>;
  #text = "";
  #unfinishedLine = "";
  #lines = 0;

  /** `onLine` gets the first lines. */
  constructor(stream: ReadableStream<Uint8Array>, onLine?: (line: string) => void) {
    this.#reader = stream.getReader();
    this.#onLine = onLine;
    // The result of a script does not depend on its output.
    this.#reading = this.#read().catch(() => {});
  }

  /** The end of the output as one printable line. */
  get summary(): string {
    const line = plain(this.#text);
    return (line.length > MAX_LENGTH ? `…${line.slice(1 - MAX_LENGTH)}` : line).toWellFormed();
  }

  /** The last lines as printable text, without immediate repetitions. */
  get lastLines(): string[] {
    return this.#text.split("\n").map(plain).filter(Boolean)
      .filter((line, index, all) => line !== all[index - 1]).slice(-LAST_LINES)
      .map((line) => shortText(line, MAX_LINE_LENGTH).toWellFormed());
  }

  /** Also returns after the timeout, because a process that the script has left behind can keep the pipe open. */
  async untilEnd(timeoutMs: number): Promise<void> {
    await abandonAfter(() => this.#reading, { act: "Reading", timeoutMs }).catch(() => {});
  }

  async close(): Promise<void> {
    await this.#reader.cancel().catch(() => {});
  }

  async #read(): Promise<void> {
    const decoder = new TextDecoder();
    while (true) {
      const { done, value } = await this.#reader.read();
      if (done) return this.#passOn("\n");
      const text = decoder.decode(value, { stream: true });
      this.#text = (this.#text + text).slice(-KEPT_LENGTH);
      this.#passOn(text);
    }
  }

  #passOn(text: string): void {
    if (this.#onLine === undefined || this.#lines > MAX_LINES) return;
    const lines = (this.#unfinishedLine + text).split("\n");
    this.#unfinishedLine = lines.pop()!.slice(0, KEPT_LENGTH);
    for (const line of lines.filter(Boolean)) {
      if (++this.#lines > MAX_LINES) return this.#onLine("(further lines are left out)");
      this.#onLine(plain(line.slice(0, KEPT_LENGTH)));
    }
  }
}

function plain(text: string): string {
  // deno-lint-ignore no-control-regex
  return printable(text.replace(/\x1b\[[\d;]*m/g, "").replace(/\s+/g, " ").trim());
}
