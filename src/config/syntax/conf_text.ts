import { Buffer } from "node:buffer";

/**
 * Decodes UTF-8 or UTF-16, and replaces characters that editors and web pages insert: line ends become
 * `\n`, special blanks around keys and values become spaces. Each byte that is not UTF-8 becomes a lone
 * surrogate, U+DC00 plus the byte. In a comment it is harmless; in a value `isWellFormed()` detects it.
 */
export function decodeConfText(bytes: Uint8Array): string {
  const text = decode(bytes).replaceAll("\r\r\n", "\n").replace(/\r\n?/g, "\n");
  if (!/[^\t\n\x20-\x7e]/.test(text)) return text;
  return text.replace(INVISIBLE, "").replace(/^[\v\f]+/gm, "").replace(BLANK_AT_EDGE, " ");
}

/** The message for a value that contains such surrogates. */
export const NOT_UTF8 = "is not UTF-8 text; save the file as UTF-8";

/** Decodes bytes that are not UTF-8 as Latin-1, the encoding of Java properties files. */
export function undecodedAsLatin1(text: string): string {
  if (text.isWellFormed()) return text;
  return text.replace(/[\uDC80-\uDCFF]/gu, (unit) => {
    return String.fromCharCode(unit.charCodeAt(0) - ESCAPE_BASE);
  });
}

const ESCAPE_BASE = 0xdc00;

// Copied text often contains soft hyphens, zero-width spaces and direction marks. The two zero-width joiners
// are kept, because some languages need them in names.
const INVISIBLE = /[\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060-\u2064\u2066-\u2069\ufeff]/g;

// U+DCA0 is an undecoded no-break space of Latin-1. Blanks between two words are kept, because they can
// belong to a file name.
const BLANK =
  "[\\v\\f\\u0085\\u00a0\\u1680\\u2000-\\u200a\\u2028\\u2029\\u202f\\u205f\\u3000\\udca0]";
const BLANK_AT_EDGE = new RegExp(`(?<![^\\s:=#])${BLANK}|${BLANK}(?![^\\s:=#])`, "gu");

function decode(bytes: Uint8Array): string {
  const utf16 = utf16Name(bytes);
  if (utf16 !== undefined) return new TextDecoder(utf16).decode(bytes);
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    return decodeUtf8Parts(Buffer.from(bytes).toString("latin1"));
  }
}

/** Detects UTF-16 by the byte order mark or, as YAML specifies, by the NUL of a leading ASCII character. */
function utf16Name([first, second]: Uint8Array): string | undefined {
  if (first === 0xff && second === 0xfe) return "utf-16le";
  if (first === 0xfe && second === 0xff) return "utf-16be";
  if (first === undefined || second === undefined || (first === 0) === (second === 0)) {
    return undefined;
  }
  return second === 0 ? "utf-16le" : "utf-16be";
}

// The character classes of well-formed UTF-8, from table 3-7 of the Unicode standard.
const UTF8_OR_BYTE =
  /[\xc2-\xdf][\x80-\xbf]|\xe0[\xa0-\xbf][\x80-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]{2}|\xed[\x80-\x9f][\x80-\xbf]|\xf0[\x90-\xbf][\x80-\xbf]{2}|[\xf1-\xf3][\x80-\xbf]{3}|\xf4[\x80-\x8f][\x80-\xbf]{2}|[\x80-\xff]/g;

/** Decodes text that is only partly UTF-8; each character of `bytes` is one byte. */
function decodeUtf8Parts(bytes: string): string {
  return bytes.replace(UTF8_OR_BYTE, (part) => {
    if (part.length === 1) return String.fromCharCode(ESCAPE_BASE + part.charCodeAt(0));
    return Buffer.from(part, "latin1").toString("utf8");
  });
}
