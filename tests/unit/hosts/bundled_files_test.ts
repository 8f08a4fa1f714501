import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { BUNDLED_FILES } from "../../../src/hosts/bundled_file_list.ts";
import { writeBundledFiles } from "../../../src/hosts/bundled_files.ts";
import { bundledFileList, LIST_FILE } from "../../../tools/build/bundled_file_list.ts";
import { TestDirectory } from "../../support/test_directory.ts";

Deno.test("the binary contains all files of the repository that an installation has", () => {
  assert.ok(Deno.readTextFileSync(LIST_FILE) === bundledFileList(), "Run make manual");
});

Deno.test("writeBundledFiles() makes the same files executable as the repository", async () => {
  await using home = await TestDirectory.create();
  const isExecutable = (path: string) => (Deno.statSync(path).mode! & 0o100) !== 0;
  writeBundledFiles(BUNDLED_FILES, home.path());
  for (const path of Object.keys(BUNDLED_FILES)) {
    const source = `${import.meta.dirname}/../../../${path.replace("conf.example", "conf")}`;
    assert.equal(isExecutable(home.path(path)), isExecutable(source), path);
  }
});

Deno.test("writeBundledFiles() replaces the files of another version, but never the operator's", async () => {
  await using home = await TestDirectory.create({ foreign: "mine" });
  const write = (text: string) =>
    writeBundledFiles({ "bin/plain": text, edited: text, foreign: text }, home.path());
  assert.deepEqual(write("1"), {
    written: ["bin/plain", "edited"],
    kept: ["foreign"],
    outdated: ["foreign"],
  });
  await home.write("edited", "mine");
  const kept = ["edited", "foreign"];
  assert.deepEqual(write("1"), { written: [], kept, outdated: ["foreign"] });
  assert.deepEqual(write("2"), { written: ["bin/plain"], kept, outdated: kept });
  assert.deepEqual([await home.read("bin/plain"), await home.read("edited")], ["2", "mine"]);
});

Deno.test("writeBundledFiles() removes the unchanged pages that this version lacks", async () => {
  await using home = await TestDirectory.create({ "docs/own.md": "mine" });
  const old = ["docs/old.md", "docs/reference/old.md", "docs/edited.md", "examples/old.sh"];
  writeBundledFiles(Object.fromEntries(old.map((path) => [path, "1"])), home.path());
  await home.write("docs/edited.md", "mine");
  writeBundledFiles({ "docs/new.md": "2" }, home.path());
  assert.deepEqual(
    [...old, "docs/own.md", "docs/new.md"].filter((path) => existsSync(home.path(path))),
    ["docs/edited.md", "examples/old.sh", "docs/own.md", "docs/new.md"],
  );
});

Deno.test("writeBundledFiles() reads and writes the stored format of .sha256sums", async () => {
  await using home = await TestDirectory.create({
    "docs/a.md": "1",
    ".sha256sums": "6b86b273ff34fce19d6b804eff5a3f5747ada4eaa22f1d49c01e52ddb7875b4b  docs/a.md\n",
  });
  assert.deepEqual(writeBundledFiles({ "docs/a.md": "2" }, home.path()).written, ["docs/a.md"]);
  assert.equal(
    await home.read(".sha256sums"),
    "d4735e3a265e16eee03f59718b9b5d03019c07d8b6c51f90da3a666eec13ab35  docs/a.md\n",
  );
});
