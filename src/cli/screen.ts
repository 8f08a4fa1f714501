import type { Screen, Terminal } from "./byte_streams.ts";

const ENTER = "\x1b[?1049h\x1b[?25l";
const LEAVE = "\x1b[?25h\x1b[?1049l";
/** Synchronized update: the terminal shows all changes in between together. Other terminals ignore these sequences. */
const BEGIN = "\x1b[?2026h\x1b[H";
const END = "\x1b[J\x1b[?2026l";
/** Used if the terminal does not report its size. */
const DEFAULT_SIZE = { columns: 80, rows: 24 };
// deno-lint-ignore no-control-regex
const TOKENS = /\x1b\[[0-9;]*m|./gsu;

/** A full-screen display on a terminal. Disposing it restores the previous contents. */
export class LiveScreen implements Disposable {
  readonly #screen: Screen;

  constructor(screen: Screen) {
    this.#screen = screen;
    screen.write(ENTER);
  }

  /** Replaces the contents of the screen. To prevent flickering, it does so in one write and does not clear first. */
  show(lines: readonly string[]): void {
    const columns = this.#screen.columns || DEFAULT_SIZE.columns;
    const rows = this.#screen.rows || DEFAULT_SIZE.rows;
    const drawn = fitted(lines, rows).map((line) => `${cut(line, columns)}\x1b[K`);
    this.#screen.write(`${BEGIN}${drawn.join("\r\n")}${END}`);
  }

  [Symbol.dispose](): void {
    this.#screen.write(LEAVE);
  }
}

/** A line on a terminal that is overwritten. Disposing it removes the line. */
export class ProgressLine implements Disposable {
  readonly #terminal: Terminal | undefined;
  #shown = "";

  constructor(terminal: Terminal | undefined) {
    this.#terminal = terminal;
  }

  /** Shortens `text` so that `suffix` fits behind it. */
  show(text: string, suffix = ""): void {
    if (this.#terminal === undefined) return;
    const room = (this.#terminal.columns || DEFAULT_SIZE.columns) - suffix.length - 1;
    const line = cut(text, room) + suffix;
    if (line !== this.#shown) this.#terminal.write(`\r\x1b[2K${line}`);
    this.#shown = line;
  }

  [Symbol.dispose](): void {
    this.show("");
  }
}

function fitted(lines: readonly string[], rows: number): readonly string[] {
  if (lines.length <= rows) return lines;
  const shown = lines.slice(0, Math.max(0, rows - 1));
  return [...shown, `… ${lines.length - shown.length} more lines`];
}

/** Shortens a line to the width of the terminal. Color sequences do not count. */
export function cut(line: string, columns: number): string {
  const tokens = line.match(TOKENS) ?? [];
  if (tokens.filter((token) => !token.startsWith("\x1b")).length <= columns) return line;
  let room = columns - 1;
  const kept = tokens.filter((token) => token.startsWith("\x1b") || room-- > 0);
  return `${kept.join("")}…`;
}
