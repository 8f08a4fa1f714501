import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  parseDocument,
  visit,
  type YAMLError,
} from "yaml";
import type { Problem } from "../../base/config_error.ts";
import { SECRET_NAME } from "../secrets.ts";
import type { InlineValue } from "./yaml_inline.ts";

/** The settings and problems of a part of a file. */
export interface YamlFragment {
  readonly entries: readonly YamlEntry[];
  readonly problems: readonly Problem[];
}

interface YamlEntry extends InlineValue {
  readonly key: string;
  readonly line: number;
}

/** Parses a map with the YAML package. `firstLine` is the number of the first line in the file. */
export function parseYamlFragment(lines: readonly string[], firstLine: number): YamlFragment {
  const counter = new LineCounter();
  const document = parseDocument(lines.join("\n"), {
    lineCounter: counter,
    uniqueKeys: false,
    prettyErrors: false,
    logLevel: "error",
  });
  const lineAt = (position: number) => counter.linePos(position).line + firstLine - 1;
  const problems = [...yamlProblems(document, lineAt, (line) => lines[line - firstLine] ?? "")];
  if (problems.length > 0) return { entries: [], problems };
  const entries: YamlEntry[] = [];
  flatten("", document.contents as Node | null, { entries, problems, lineAt });
  return { entries, problems };
}

/** The maximum possible nesting depth. It is calculated without the parser, which is recursive. */
export function countLevels(lines: readonly string[]): number {
  const indents: number[] = [];
  let deepest = 0;
  let brackets = 0;
  for (const line of lines) {
    const indent = line.search(/\S/);
    if (indent === -1) continue;
    while (indents.length > 0 && indents.at(-1)! >= indent) indents.pop();
    indents.push(indent);
    const [dashes] = /^\s*(?:[-?]\s+)*/.exec(line)!;
    const items = dashes.replace(/\s/g, "").length;
    for (const [bracket] of line.matchAll(/[[{}\]]/g)) {
      brackets += bracket === "[" || bracket === "{" ? 1 : -1;
      deepest = Math.max(deepest, brackets);
    }
    deepest = Math.max(deepest, indents.length - 1 + items);
  }
  return deepest;
}

interface Flattening {
  readonly entries: YamlEntry[];
  readonly problems: Problem[];
  readonly lineAt: (position: number) => number;
}

function flatten(prefix: string, map: Node | null, into: Flattening): void {
  if (!isMap<Node, Node | null>(map)) {
    const message = 'is not a setting; write "key: value"';
    into.problems.push({ line: into.lineAt(map?.range?.[0] ?? 0), message });
    return;
  }
  for (const { key: keyNode, value } of map.items) {
    const line = into.lineAt(keyNode.range?.[0] ?? 0);
    if (!isScalar(keyNode)) {
      into.problems.push({ line, message: "the key is not plain text; write key: value" });
      continue;
    }
    const key = prefix + scalarText(keyNode);
    if (isMap(value)) {
      flatten(`${key}.`, value, into);
      continue;
    }
    const found = readValue(value);
    if (found !== undefined) {
      into.entries.push({ key, ...found, line });
      continue;
    }
    const message = "nested lists and YAML aliases are not supported; write the value itself";
    into.problems.push({ line, key, message });
  }
}

function readValue(value: Node | null): { value: string; items?: string[] } | undefined {
  if (value === null) return { value: "" };
  if (isScalar(value)) return { value: scalarText(value) };
  if (!isSeq<Node | null>(value) || !value.items.every(isScalar)) return undefined;
  const items = value.items.map(scalarText);
  return { value: items.join(","), items };
}

// Returns numbers as they are written: 007 and 0x10, not 7 and 16.
function scalarText(scalar: { value: unknown; source?: string }): string {
  if (typeof scalar.value === "string") return scalar.value;
  return scalar.value === null ? "" : scalar.source ?? String(scalar.value);
}

const MAX_ERRORS = 20;

function* yamlProblems(
  document: Document,
  lineAt: (position: number) => number,
  textOf: (line: number) => string,
): Generator<Problem> {
  const seen = new Set<number>();
  for (const error of document.errors.slice(0, MAX_ERRORS)) {
    const line = lineAt(openingOf(error, document) ?? error.pos[0]);
    // After an error, the parser often reports the rest of the line, too.
    if (seen.has(line)) continue;
    seen.add(line);
    yield { line, message: `${error.message}; ${advice(error, textOf(line))}` };
  }
}

// The parser reports an unclosed quote or bracket at the end. The line to correct is the one where it starts.
function openingOf(error: YAMLError, document: Document): number | undefined {
  if (!/quote|^Flow/.test(error.message)) return undefined;
  let opening: number | undefined;
  visit(document, {
    Node(_, node) {
      const isOpen = isScalar(node) ? node.type?.startsWith("QUOTE_") : !isAlias(node) && node.flow;
      if (!isOpen || !node.range || node.range[0] > error.pos[0]) return;
      if (node.range[1] >= error.pos[0] - 1) opening = node.range[0];
    },
  });
  return opening;
}

function advice({ code, message }: YAMLError, line: string): string {
  if (code === "TAB_AS_INDENT") return "indent with spaces";
  if (message.startsWith("Missing closing")) return "close the quotes";
  const [, key, value] = /^\s*([\w.-]+):\s+([^'\s][^']*)$/.exec(line) ?? [];
  // The braces of a placeholder such as {host} are text; other brackets start a list or a map.
  const isOpen = /^[[{]/.test(value ?? "{") && !message.endsWith("node end");
  if (isOpen) return "put a comma between two entries, and close each bracket";
  const isShown = key !== undefined && !SECRET_NAME.test(key);
  return `put the value in quotes${isShown ? `: ${key}: '${value}'` : ""}`;
}
