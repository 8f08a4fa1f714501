import { SECRET_NAME } from "../secrets.ts";
import { isFullName } from "../key_lookup.ts";
import { readQuoted } from "./yaml_inline.ts";

/** A line of a configuration file. */
export interface ConfLine {
  /** Starts at 0. */
  readonly index: number;
  /** The column in which the text starts. */
  readonly indent: number;
  /** The trimmed text; empty if the line contains only a comment. */
  readonly content: string;
  /** Key and value, separated by the first colon before a blank or the line end; undefined without one. */
  readonly entry?: { readonly key: string; readonly rest: string };
}

const TAB_WIDTH = 8;

/** Splits a line into indentation, key and value. */
export function parseConfLine(text: string, index: number): ConfLine {
  let indent = 0;
  let start = 0;
  for (; text[start] === " " || text[start] === "\t"; start++) {
    indent += text[start] === "\t" ? TAB_WIDTH - indent % TAB_WIDTH : 1;
  }
  const content = text[start] === "#" ? "" : text.slice(start).trimEnd();
  return { index, indent, content, entry: splitEntry(content) };
}

/** Whether the line is a key and a value not only by Flink's rules, but also in YAML. */
export function isEntry({ content, entry }: ConfLine): boolean {
  return entry !== undefined && !/^(?:[[{&*!|>%@`]|[-?]\s)/.test(content);
}

function splitEntry(content: string): ConfLine["entry"] {
  const quoted = /^["']/.test(content) ? readQuoted(content) : undefined;
  let colon = content.indexOf(":", quoted?.length);
  while (colon !== -1 && /\S/.test(content.charAt(colon + 1))) {
    colon = content.indexOf(":", colon + 1);
  }
  if (colon < 1) return undefined;
  const before = content.slice(0, colon).trimEnd();
  if (before.includes("#") && /\s#/.test(before)) return undefined;
  const rest = content.slice(colon + 1).trimStart();
  const key = quoted?.length === before.length ? quoted.value : before;
  return { key, rest: rest.startsWith("#") ? "" : rest };
}

/** The known key at the start of a line without the separator (colon and blank): `rest.port=8081`. */
export function keyWithoutSeparator(content: string): string | undefined {
  const word = /^[\w.-]+(?=[\s:=\uff1a])(?!\s*:(?:\s|$))/.exec(content)?.[0];
  return word !== undefined && isFullName(word) ? word : undefined;
}

/** Suggests a correction for a line without a separator. */
export function correctLine(content: string): string {
  const dotted = /^[\w-]+(?:\.[\w-]+)+(?=\s*[:=\uff1a])/.exec(content)?.[0];
  const key = keyWithoutSeparator(content) ?? dotted;
  if (key === undefined) return 'write "key: value", or # before a comment';
  if (SECRET_NAME.test(key)) return `write ${key}, a colon, a space and the value`;
  return `write ${key}: ${content.slice(key.length).replace(/^\s*[:=\uff1a]?\s*/, "")}`;
}

/** Keys of Flink that end with the name of another key. */
const LONGER_NAMES =
  /^(?:(?:historyserver|jobmanager)\.web|(?:akka\.watch|client|yarn)\.heartbeat|flink\.hadoop)\./;

/**
 * Whether `name`, indented below `parent`, is a separate key: `high-availability` below `env.java.opts` is one.
 * `web.port` below `historyserver` is not, because `historyserver.web.port` is a key of Flink.
 */
export function isMisplaced(parent: string, name: string): boolean {
  const joined = `${parent}.${name}`;
  return isFullName(name) && !isFullName(joined) && !LONGER_NAMES.test(joined);
}
