import { decodeText } from "../../base/text/text_file.ts";

/**
 * Like `decodeText()`, and replaces characters that editors and web pages insert: line ends become `\n`, special blanks
 * around keys and values become spaces.
 */
export function decodeConfText(bytes: Uint8Array): string {
  const text = decodeText(bytes).replaceAll("\r\r\n", "\n").replace(/\r\n?/g, "\n");
  if (!/[^\t\n\x20-\x7e]/.test(text)) return text;
  return text.replace(INVISIBLE, "").replace(/^[\v\f]+/gm, "").replace(BLANK_AT_EDGE, " ");
}

/** The message for a value that is not well-formed. */
export const NOT_UTF8 = "is not UTF-8 text; save the file as UTF-8";

// Copied text often contains soft hyphens, zero-width spaces and direction marks. The two zero-width joiners
// are kept, because some languages need them in names.
const INVISIBLE = /[\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060-\u2064\u2066-\u2069\ufeff]/g;

// U+DCA0 is an undecoded no-break space of Latin-1. Blanks between two words are kept, because they can
// belong to a file name.
const BLANK =
  "[\\v\\f\\u0085\\u00a0\\u1680\\u2000-\\u200a\\u2028\\u2029\\u202f\\u205f\\u3000\\udca0]";
const BLANK_AT_EDGE = new RegExp(`(?<![^\\s:=#])${BLANK}|${BLANK}(?![^\\s:=#])`, "gu");
