/**
 * Finds the commands that the advice of a rule can name. A call would show only one branch, so this reads the source of
 * the advice, and of all functions and constants that it uses. It relies on the layout of `deno fmt`.
 * @module
 */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { dirname, resolve } from "node:path";
import type { Rule } from "../../../src/diagnosis/rules/finding.ts";

const SOURCES = resolve(import.meta.dirname!, "../../../src");
const RULE_FILES = ["diagnosis/rules", "flink"].flatMap((directory) =>
  readdirSync(resolve(SOURCES, directory), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".ts")).map((name) => resolve(SOURCES, directory, name))
);
const COMMAND = /(?<=[`(]|[Rr]un )masterd [a-z$][^`\\)"]*|[a-z-]+\.sh\b/g;

const texts = new Map<string, string>();

export function possibleCommands(rule: Rule<never>): string[] {
  const { advice } = rule as { advice?: () => string };
  // Only its result shows the text of advice without parameters, which may be a closure.
  if (!advice?.length) return advice?.().match(COMMAND) ?? [];
  const files = RULE_FILES.filter((file) => codeOf(file).includes(`"${rule.name}"`));
  assert.ok(files.length > 0, `no file defines ${rule.name}`);
  const found = new Set([String(advice)]);
  // Advice may be a function that another file declares.
  for (const file of files) collect(`${advice.name} ${advice}`, file, found);
  return [...new Set([...found].join("\n").match(COMMAND))];
}

/** Adds the declarations that this code of a file uses, directly or through others. */
function collect(code: string, file: string, found: Set<string>): void {
  const withoutStrings = code.replace(/"(?:[^"\\\n]|\\.)*"/g, "");
  for (const name of new Set(withoutStrings.match(/\w+/g))) {
    const from = new RegExp(`^import \\{[^}]*\\b${name}\\b[^}]*\\} from "(\\..+)"`, "m")
      .exec(codeOf(file))?.[1];
    const owner = from === undefined ? file : resolve(dirname(file), from);
    const declaration = new RegExp(`^(export )?(const|function) ${name}\\b.*(\\n(?!\\w).*)*`, "m")
      .exec(codeOf(owner))?.[0];
    if (declaration === undefined || found.has(declaration)) continue;
    collect(declaration, owner, found.add(declaration));
  }
}

/** The text of a file without its comments. */
function codeOf(file: string): string {
  const text = texts.get(file) ?? Deno.readTextFileSync(file).replace(/^ *(\/\/|\/?\*).*\n/gm, "");
  texts.set(file, text);
  return text;
}
