import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";

const ROOT = join(import.meta.dirname!, "../../..");
const SCRIPTS = globSync(["tests/{example,packages,vm}/*.sh", "tools/test/*.sh"], { cwd: ROOT });

/** Whether the code of a file names a script by its path, as its neighbor, or as one of its parts. */
function calls(caller: string, script: string): boolean {
  const code = readFileSync(join(ROOT, caller), "utf8").replace(/^\s*#.*/gm, "");
  if (
    code.includes(script.replace(/^tools/, "")) ||
    code.includes(`cluster.sh ${basename(script, ".sh")}`)
  ) return true;
  if (dirname(caller) !== dirname(script)) return false;
  const parts = code.match(/(?:set --|PARTS=\().*/g)?.join(" ").match(/\w+/g) ?? [];
  return code.includes(basename(script)) || parts.some((part) => `${part}.sh` === basename(script));
}

Deno.test("a target of make reaches each test script", () => {
  const reached = new Set(["Makefile"]);
  for (const caller of reached) {
    for (const script of [".ci/run", ...SCRIPTS]) if (calls(caller, script)) reached.add(script);
  }
  assert.deepEqual(SCRIPTS.filter((script) => !reached.has(script)), []);
});
