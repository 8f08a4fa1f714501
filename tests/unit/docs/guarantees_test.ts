/** docs/internals/guarantees.md must lead from each guarantee to code and tests that exist. */
import assert from "node:assert/strict";
import { readPages, ROOT } from "./pages.ts";

const PAGES = await readPages();
const SECTIONS = PAGES.get("docs/internals/guarantees.md")!.split(/^## /m).slice(1);
/** A name in a file of `src`, or a file of `tests` with a part of the name or description of a test. */
const RULE = /`([\w]+)(?:\(\))?` in `(src\/[^`]+)`/g;
const TEST = /`(tests\/[^`]+)`: "([^"]+)"/g;

function flat(text: string): string {
  return text.replace(/\s+/g, " ");
}

function read(path: string): Promise<string> {
  return Deno.readTextFile(new URL(path, ROOT));
}

Deno.test("each guarantee of the manual has a section in the internals", () => {
  const guarantees = [...PAGES.get("docs/guarantees.md")!.matchAll(/^\d+\. \*\*(.*?)\.\*\*/gms)];
  assert.ok(guarantees.length > 0);
  const titles = SECTIONS.map((section) => section.split("\n")[0]);
  const missing = guarantees.map(([, text]) => flat(text!)).filter((text) =>
    !titles.includes(text)
  );
  assert.deepEqual(missing, []);
});

Deno.test("each of these sections names rules and tests that exist", async () => {
  for (const section of SECTIONS.map(flat)) {
    const [rules, tests] = [[...section.matchAll(RULE)], [...section.matchAll(TEST)]];
    assert.ok(rules.length > 0 && tests.length > 0, section);
    // No path may escape the two patterns.
    assert.equal(section.match(/`(?:src|tests)\//g)!.length, rules.length + tests.length, section);
    for (const [, name, file] of rules) {
      assert.match(
        await read(file!),
        RegExp(`(?:function\\*?|class) ${name}\\b`),
        `${file} lacks ${name}`,
      );
    }
    for (const [, file, name] of tests) {
      assert.ok((await read(file!)).includes(name!), `${file} lacks "${name}"`);
    }
  }
});
