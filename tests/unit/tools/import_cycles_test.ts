import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { dirname, join, normalize } from "node:path";

const ROOT = new URL("../../..", import.meta.url).pathname;
// Code that is loaded on demand may import its loader.
const STATIC_IMPORT = /^(?:import|export)\b[^;]*?\bfrom "(\.[^"]+\.ts)";/gms;
const ANY_IMPORT = /\b(?:from |import |import\(\s*)"(\.[^"]+|#zookeeper)"/g;

/** The files that each file of src imports. */
async function importGraph(pattern: RegExp): Promise<Map<string, string[]>> {
  const graph = new Map<string, string[]>();
  for (const name of await readdir(join(ROOT, "src"), { recursive: true })) {
    if (!name.endsWith(".ts")) continue;
    const file = join("src", name);
    const source = await readFile(join(ROOT, file), "utf8");
    const imports = source.matchAll(pattern);
    const resolve = (path: string) =>
      path === "#zookeeper" ? "src/zookeeper/mod.ts" : normalize(join(dirname(file), path));
    graph.set(file, [...imports].map(([, path]) => resolve(path!)));
  }
  return graph;
}

/** The other top-level directories that each one imports. */
function directoryGraph(files: ReadonlyMap<string, readonly string[]>): Map<string, string[]> {
  const directoryOf = (file: string) => file.split("/", 2).join("/");
  const graph = new Map<string, string[]>();
  for (const [file, imports] of files) {
    const directory = directoryOf(file);
    const all = new Set([...graph.get(directory) ?? [], ...imports.map(directoryOf)]);
    all.delete(directory);
    graph.set(directory, [...all]);
  }
  return graph;
}

/** One cycle, as the path from a file back to itself; undefined if there is none. */
function findCycle(graph: ReadonlyMap<string, readonly string[]>): string[] | undefined {
  const finished = new Set<string>();
  const visit = (file: string, path: readonly string[]): string[] | undefined => {
    if (path.includes(file)) return [...path.slice(path.indexOf(file)), file];
    if (finished.has(file)) return undefined;
    for (const imported of graph.get(file) ?? []) {
      const cycle = visit(imported, [...path, file]);
      if (cycle !== undefined) return cycle;
    }
    finished.add(file);
    return undefined;
  };
  for (const file of graph.keys()) {
    const cycle = visit(file, []);
    if (cycle !== undefined) return cycle;
  }
  return undefined;
}

Deno.test("findCycle() finds a cycle of several files", () => {
  const graph = new Map([["a", ["b"]], ["b", ["c"]], ["c", ["b"]]]);
  assert.deepEqual(findCycle(graph), ["b", "c", "b"]);
});

Deno.test("no file of src imports itself through others", async () => {
  const graph = await importGraph(STATIC_IMPORT);
  assert.ok(graph.get("src/master/master.ts")!.includes("src/master/ports.ts"));
  assert.equal(findCycle(graph), undefined);
});

Deno.test("a cycle of three directories is found although their files have none", () => {
  const files = new Map([
    ["src/a/one.ts", ["src/a/two.ts", "src/b/one.ts"]],
    ["src/b/deep/two.ts", ["src/c/one.ts"]],
    ["src/c/two.ts", ["src/a/two.ts"]],
  ]);
  assert.equal(findCycle(files), undefined);
  assert.deepEqual(findCycle(directoryGraph(files)), ["src/a", "src/b", "src/c", "src/a"]);
});

Deno.test("no top-level directory of src imports itself through others", async () => {
  const graph = directoryGraph(await importGraph(ANY_IMPORT));
  assert.ok(graph.get("src/election")!.includes("src/zookeeper"));
  assert.equal(findCycle(graph), undefined);
});
