/** A value that is written on one line, parsed as YAML. */
export interface InlineValue {
  /** The items of a list are joined by commas. */
  readonly value: string;
  readonly items?: readonly string[];
}

/** A value that starts with an IPv6 address. YAML would interpret the bracket as a list. */
const ADDRESS = /^\[[\dA-Fa-f.]*:[\dA-Fa-f.]*:[\dA-Fa-f:.]*\]/;

/** A name in braces, as in Flink's `{host}.jobmanager`. YAML would interpret it as a map without values. */
const PLACEHOLDER = /^\{(?:[^{}:"']|:(?=[^\s{},]))+\}(?=$|\s+#)/;

const QUOTED = /"[^"\\]*(?:\\.[^"\\]*)*"|'[^']*(?:''[^']*)*'/y;

/**
 * Parses a value without the YAML package, because loading the package takes longer than parsing a typical file.
 * Returns "rejected" for invalid YAML, and undefined if only the package can parse the value.
 */
export function readInline(text: string): InlineValue | "rejected" | undefined {
  const first = text[0] ?? "";
  if (/^[\w/]?$/.test(first)) return { value: plainScalar(withoutComment(text)) };
  if (ADDRESS.test(text) || PLACEHOLDER.test(text)) return { value: withoutComment(text) };
  if (first === "[") {
    const items = parseYamlList(text);
    return items && { value: items.join(","), items };
  }
  if (/["']/.test(first)) {
    const quoted = readQuoted(text);
    if (quoted === undefined) return undefined;
    return isEnd(text.slice(quoted.length)) ? { value: quoted.value } : "rejected";
  }
  if (/[*%@`]/.test(first)) return "rejected";
  if (/[{&!|>]/.test(first)) return undefined;
  return { value: plainScalar(withoutComment(text)) };
}

/** Parses a value as Flink does: up to the first `#`, and as plain text if that is not valid YAML. */
export function readByFlinkRules(text: string): InlineValue {
  const value = text.split("#", 1)[0]!.trimEnd();
  const found = readInline(value);
  return typeof found === "object" ? found : { value };
}

/** Removes a comment, which starts with a blank and `#` in YAML. */
export function withoutComment(text: string): string {
  const comment = text.includes("#") ? text.search(/\s#/) : -1;
  return comment === -1 ? text : text.slice(0, comment).trimEnd();
}

// Plain items cannot contain the characters with which YAML marks maps, comments and nested values.
const ITEM =
  /\s*(?:("[^"\\]*(?:\\.[^"\\]*)*"|'[^']*(?:''[^']*)*')\s*|([^\s"'[\]{},&*!|>%@`#][^[\]{},]*))?([,\]])/y;

/** Parses a list on one line, `[java, "-jar", "a b.jar"]`; undefined if the text is not a list. */
export function parseYamlList(text: string): string[] | undefined {
  if (!text.startsWith("[")) return undefined;
  const items: string[] = [];
  for (let position = 1; position < text.length; position = ITEM.lastIndex) {
    ITEM.lastIndex = position;
    const [, quoted, plain, delimiter] = ITEM.exec(text) ?? [];
    const item = quoted === undefined ? plainItem(plain) : readQuoted(quoted)?.value;
    if (item !== undefined) items.push(item);
    // An item can be missing only at the end, after a trailing comma or in an empty list.
    else if (delimiter !== "]" || quoted !== undefined || plain !== undefined) return undefined;
    if (delimiter === "]") return isEnd(text.slice(ITEM.lastIndex)) ? items : undefined;
  }
  return undefined;
}

function plainItem(text: string | undefined): string | undefined {
  if (text === undefined || /:(?:\s|$)|\s#|^[-?](?:\s|$)/.test(text)) return undefined;
  return plainScalar(text.trimEnd());
}

function plainScalar(text: string): string {
  return /^(?:~|null|Null|NULL)$/.test(text) ? "" : text;
}

/** Parses the quoted text at the start; undefined if the quotes are not closed on this line. */
export function readQuoted(text: string): { value: string; length: number } | undefined {
  QUOTED.lastIndex = 0;
  const quoted = QUOTED.exec(text)?.[0];
  if (quoted === undefined) return undefined;
  const { length } = quoted;
  if (quoted.startsWith("'")) return { value: quoted.slice(1, -1).replaceAll("''", "'"), length };
  if (!quoted.includes("\\")) return { value: quoted.slice(1, -1), length };
  const value = unescape(quoted.slice(1, -1));
  return value === undefined ? undefined : { value, length };
}

const ESCAPES: Readonly<Record<string, string>> = {
  ...{ "0": "\0", a: "\x07", b: "\b", t: "\t", n: "\n", v: "\v", f: "\f", r: "\r", e: "\x1b" },
  ...{ " ": " ", "\t": "\t", '"': '"', "/": "/", "\\": "\\" },
  ...{ N: "\x85", _: "\xa0", L: "\u2028", P: "\u2029" },
};

/** Replaces the escape sequences of a double-quoted text; undefined if one is invalid in YAML. */
function unescape(text: string): string | undefined {
  let isValid = true;
  const value = text.replace(
    /\\(?:x([\dA-Fa-f]{2})|u([\dA-Fa-f]{4})|U((?:000[\dA-Fa-f]|0010)[\dA-Fa-f]{4})|(.))/gs,
    (_, byte, unit, character, name) => {
      const code = byte ?? unit ?? character;
      const found = code === undefined ? ESCAPES[name] : String.fromCodePoint(parseInt(code, 16));
      isValid &&= found !== undefined;
      return found ?? "";
    },
  );
  return isValid ? value : undefined;
}

function isEnd(text: string): boolean {
  return /^\s*$|^\s+#/.test(text);
}
