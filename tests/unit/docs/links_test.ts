import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { readPages, ROOT } from "./pages.ts";

/** Returns the links of a page to files of the project, except in code. */
function links(text: string): string[] {
  const prose = text.replace(/```.*?```|`[^`\n]*`/gs, "");
  return [...prose.matchAll(/\]\(([^)\s]+)\)/g)].map(([, link]) => link!)
    .filter((link) => !/^[a-z]+:/.test(link));
}

/** Returns the anchors that GitHub generates for the headings of a page. */
function anchors(text: string): string[] {
  const found = text.replace(/```.*?```/gs, "").matchAll(/^#+ (.*)$/gm);
  return [...found].map(([, heading]) =>
    heading!.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, "").replaceAll(" ", "-")
  );
}

/** Returns the problem of a link, or undefined. */
async function fault(page: URL, link: string): Promise<string | undefined> {
  const target = new URL(link, page);
  const anchor = decodeURIComponent(target.hash.slice(1));
  target.hash = "";
  const text = await Deno.readTextFile(target).catch((error: Error) => error);
  // A directory exists but cannot be read as a file.
  if (text instanceof Deno.errors.NotFound) return `${link} leads nowhere`;
  if (anchor === "" || typeof text !== "string" || anchors(text).includes(anchor)) return undefined;
  return `${link} leads to no heading`;
}

Deno.test("every link in the manual exists in the project", async () => {
  const faults = await Promise.all([...await readPages()].map(async ([name, text]) => {
    const page = new URL(name, ROOT);
    const found = links(text).map((link) => fault(page, link));
    return (await Promise.all(found)).filter(Boolean).map((problem) => `${name}: ${problem}`);
  }));
  assert.deepEqual(faults.flat(), []);
});

Deno.test("every page that a message, a comment or an example names exists, with its heading", async () => {
  const files = ["src", "bin", "conf", "examples", "tools"].flatMap((directory) =>
    readdirSync(new URL(directory, ROOT), { recursive: true, withFileTypes: true })
  ).filter((entry) => entry.isFile());
  const named = files.flatMap(({ parentPath, name }) =>
    Deno.readTextFileSync(`${parentPath}/${name}`).match(/\bdocs\/[a-z/-]+\.md(?:#[a-z0-9-]+)?/g) ??
      []
  );
  assert.ok(named.length > 50);
  const faults = await Promise.all([...new Set(named)].map((link) => fault(ROOT, link)));
  assert.deepEqual(faults.filter(Boolean), []);
});

Deno.test("docs/README.md links to every page of the manual", async () => {
  const pages = await readPages();
  const listed = ["README.md", ...links(pages.get("docs/README.md")!)].map((link) =>
    `docs/${link}`
  );
  const missing = pages.keys().filter((path) => path.startsWith("docs/") && !listed.includes(path));
  assert.deepEqual([...missing], []);
});

Deno.test("links() and anchors() parse pages like GitHub does", () => {
  assert.deepEqual(links("[a](b.md#c) `[no](x)` [out](https://a) ```\n[no](y)\n```"), ["b.md#c"]);
  assert.deepEqual(anchors("# What `x` is, and why\n```\n# no\n```\n## B"), [
    "what-x-is-and-why",
    "b",
  ]);
});
