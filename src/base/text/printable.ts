// Control characters, except tab, line feed and carriage return.
// deno-lint-ignore no-control-regex
const CONTROL_CHARACTERS = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f]/;

/** Checks chunk by chunk whether a content is text that can be printed to a terminal. */
export class TextCheck {
  readonly #decoder = new TextDecoder("utf-8", { fatal: true });

  isText(chunk: Uint8Array): boolean {
    try {
      // The last character can continue in the next chunk.
      return !CONTROL_CHARACTERS.test(this.#decoder.decode(chunk, { stream: true }));
    } catch {
      return false;
    }
  }
}

/** Replaces control characters and line breaks in untrusted text, so that it cannot control the terminal. */
export function printable(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, "?");
}

const MAX_TEXT = 255;

/** Makes untrusted text safe to print: one line, no control characters, limited length. */
export function shortText(text: string, maxLength = MAX_TEXT): string {
  const line = printable(text.slice(0, maxLength + 1));
  return line.length > maxLength ? `${line.slice(0, maxLength - 1)}…` : line;
}
