import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { resolve } from "node:path";

const ROOT = resolve(import.meta.dirname!, "../../..");
const SHIPPED = ["src", "bin", "conf", "examples", "tools/build/package"];
/** In TypeScript, the formatter puts a blank after the shift operator. */
const REDIRECTION = { typescript: /<<[^ =]|<< +(['"\\]|(END|EOF)\b)/, other: /<</ };

// Bash before 5.1, which is `sh` on RHEL 8, and zsh write them to a temporary file, and fail if the disk is full.
Deno.test("no shell program that runs on a host has a here-document or here-string", () => {
  const files = SHIPPED.flatMap((directory) =>
    readdirSync(`${ROOT}/${directory}`, { recursive: true, withFileTypes: true })
  ).filter((entry) => entry.isFile()).map(({ parentPath, name }) => `${parentPath}/${name}`);
  assert.ok(files.some((file) => file.endsWith("/launch/launch.sh")));
  const found = files.flatMap((file) => {
    const pattern = /\.(ts|m?js)$/.test(file) ? REDIRECTION.typescript : REDIRECTION.other;
    return Deno.readTextFileSync(file).split("\n")
      .flatMap((line, index) => pattern.test(line) ? [`${file}:${index + 1}`] : []);
  });
  assert.deepEqual(found, []);
});
