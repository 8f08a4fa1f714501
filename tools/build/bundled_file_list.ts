/**
 * Generates the module that imports the files of an installation. Unlike `deno compile --include`, imports need no
 * option, and also work in a bundle.
 * @module
 */
import { execFileSync } from "node:child_process";
import { resolve } from "node:path";

const ROOT = resolve(import.meta.dirname!, "../..");
export const LIST_FILE = `${ROOT}/src/hosts/bundled_file_list.ts`;

/** Lists only files that git knows, so that no private file of a clone is published. */
export function bundledFileList(): string {
  const args = [
    "ls-files",
    "bin",
    "conf",
    "docs/*.md",
    "docs/openapi.yaml",
    "examples",
    "LICENSE",
    "third_party/NOTICES",
  ];
  const paths = execFileSync("git", args, { cwd: ROOT, encoding: "utf8" }).trim().split("\n");
  const nameOf = (path: string) => path.replace(/\W+/g, "_").toUpperCase();
  return [
    "// deno-fmt-ignore-file",
    "// @ts-nocheck: Only Deno resolves imports of text, so editors would report each line.",
    "// The files that the single binary contains. `make manual` generates this list.",
    ...paths.map((path) => `import ${nameOf(path)} from "../../${path}" with { type: "text" };`),
    "",
    "export const BUNDLED_FILES: Readonly<Record<string, string>> = {",
    ...paths.map((path) => `  "${path.replace(/^conf/, "conf.example")}": ${nameOf(path)},`),
    "};",
    "",
  ].join("\n");
}

if (import.meta.main) Deno.writeTextFileSync(LIST_FILE, bundledFileList());
