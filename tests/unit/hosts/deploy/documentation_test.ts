/** What an upgrade does with the manual and the examples. Each host is a directory with a real shell. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { sha256 } from "../../../../src/base/checksum.ts";
import { updateDocumentation } from "../../../../src/hosts/deploy/documentation.ts";
import { ShellSession } from "../../../../src/hosts/deploy/shell_session.ts";
import { localHost } from "../../../../src/hosts/host.ts";
import { TestDirectory } from "../../../support/test_directory.ts";
import { TEST_TIMEOUT_MS } from "../../../support/test_timeout.ts";

const PATHS = ["README.md", "docs/a.md", "docs/b.md", "examples/a/it's.sh", "examples/b"];

function release(text: string, paths = PATHS): Record<string, string> {
  const SHA256SUMS = paths.map((path) => `${sha256(text)}  ${path}\n`).join("");
  return { ...Object.fromEntries(paths.map((path) => [path, text])), SHA256SUMS };
}

/** The first directory is that of the local host. Returns the warnings. */
async function upgrade(homes: TestDirectory[], files: Record<string, string>): Promise<string> {
  await using source = await TestDirectory.create(files);
  await using stack = new AsyncDisposableStack();
  const ssh = { options: [], timeoutMs: TEST_TIMEOUT_MS, parallel: 1 };
  const { signal } = new AbortController();
  const targets = await Promise.all(homes.map(async (home, index) => ({
    host: { ...localHost(), name: `host${index}`, isLocal: index === 0 },
    session: stack.use(await ShellSession.open(localHost(), { homeDir: home.path(), ssh, signal })),
  })));
  const warnings: string[] = [];
  const output = { print() {}, progress() {}, printError: (line: string) => warnings.push(line) };
  await updateDocumentation(targets, { sourceDir: source.path(), ssh, output, signal });
  await homes[0]!.write("SHA256SUMS", files.SHA256SUMS!);
  return warnings.join("\n");
}

function contents(home: TestDirectory, paths = PATHS): Promise<string[]> {
  return Promise.all(paths.map((path) => home.read(path)));
}

Deno.test("updateDocumentation() replaces unchanged files on all hosts, and names the others", async () => {
  await using local = await TestDirectory.create({ ...release("1"), "examples/b": "mine" });
  await using deployed = await TestDirectory.create({ "docs/a.md": "mine", "docs/b.md": "1" });
  for (const text of ["2", "3", "1"]) {
    const warnings = await upgrade([local, deployed], release(text));
    assert.deepEqual(warnings.match(/.*Kept.*/g), [
      "host0: [WARN] Kept your examples/b.",
      "host1: [WARN] Kept your docs/a.md.",
    ]);
    assert.deepEqual(await contents(local), [text, text, text, text, "mine"]);
    assert.deepEqual(await contents(deployed, ["docs/a.md", "docs/b.md"]), ["mine", text]);
  }
  assert.ok(!existsSync(deployed.path("examples")));
});

Deno.test("updateDocumentation() recognizes a file that the release before did not contain", async () => {
  await using home = await TestDirectory.create(release("1"));
  await upgrade([home], release("2", ["docs/a.md"]));
  assert.equal(await upgrade([home], release("3")), "");
  assert.deepEqual(await contents(home), PATHS.map(() => "3"));
});

Deno.test("updateDocumentation() removes the unchanged pages that the release lacks, on all hosts", async () => {
  const old = ["docs/old.md", "docs/reference/old.md", "docs/edited.md", "examples/old/README.md"];
  const mine = { "docs/edited.md": "mine", "docs/own.md": "mine" };
  await using local = await TestDirectory.create({ ...release("1", [...PATHS, ...old]), ...mine });
  // A deployment has sent these pages, without their checksums.
  await using deployed = await TestDirectory.create({ "docs/old.md": "1", ...mine });
  assert.equal(await upgrade([local, deployed], release("2")), "");
  const left = (home: TestDirectory): string[] =>
    [...old, "docs/own.md"].filter((path) => existsSync(home.path(path)));
  assert.deepEqual(left(local), ["docs/edited.md", "examples/old/README.md", "docs/own.md"]);
  assert.deepEqual(left(deployed), ["docs/edited.md", "docs/own.md"]);
});

Deno.test("updateDocumentation() keeps the manual if the release has none", async () => {
  await using home = await TestDirectory.create(release("1"));
  await upgrade([home], release("2", ["README.md"]));
  assert.equal(await home.read("docs/a.md"), "1");
});

Deno.test("updateDocumentation() keeps a file that it cannot read", async () => {
  await using home = await TestDirectory.create();
  await Deno.symlink("unmounted", home.path("README.md"));
  assert.match(await upgrade([home], release("2")), /Kept your README/);
  assert.equal(await Deno.readLink(home.path("README.md")), "unmounted");
});

Deno.test("updateDocumentation() warns of a failure, and completes the update next time", async () => {
  await using home = await TestDirectory.create({ ...release("1", ["examples/b"]), docs: "" });
  assert.match(await upgrade([home], release("2")), /Cannot update .*docs/);
  await Deno.remove(home.path("docs"));
  assert.equal(await upgrade([home], release("2")), "");
  assert.deepEqual(await contents(home), PATHS.map(() => "2"));
});
