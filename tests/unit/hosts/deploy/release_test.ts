import assert from "node:assert/strict";
import { unpackRelease } from "../../../../src/hosts/deploy/release.ts";
import type { Operation } from "../../../../src/hosts/installation.ts";
import { TEST_TIMEOUT_MS } from "../../../support/test_timeout.ts";
import { TestDirectory } from "../../../support/test_directory.ts";

const OPERATION: Operation = {
  installation: { homeDir: "", confDir: "", version: "", properties: [], environment: {} },
  ssh: { options: [], timeoutMs: TEST_TIMEOUT_MS, parallel: 1 },
  output: { print() {}, printError() {}, progress() {} },
  signal: new AbortController().signal,
};

/** Unpacks a small tarball. `script` can change its files before it calls `pack`, and the tarball after that. */
async function unpack(script: string): ReturnType<typeof unpackRelease> {
  await using directory = await TestDirectory.create();
  const prepare = `pack() { tar -C .. -czf ../a.tar.gz top; }
mkdir -p top/bin top/conf; cd top; touch masterd bin/a conf/masters; echo 1.2.3 >VERSION
sha256sum masterd bin/a conf/masters >SHA256SUMS`;
  const { success } = await new Deno.Command("sh", {
    args: ["-ec", `${prepare}; ${script}`],
    cwd: directory.path(),
  }).output();
  assert.ok(success);
  return await unpackRelease(directory.path("a.tar.gz"), OPERATION);
}

Deno.test("unpackRelease() omits the conf of an old tarball, and removes its files afterwards", async () => {
  const manifest = await unpack("pack");
  await manifest[Symbol.asyncDispose]();
  assert.deepEqual(manifest.files.map(({ path }) => path), ["bin/a", "masterd"]);
  await assert.rejects(Deno.stat(manifest.sourceDir), Deno.errors.NotFound);
});

Deno.test("unpackRelease() gives two builds of one version different IDs", async () => {
  await using one = await unpack("pack");
  await using other = await unpack("echo 2 >masterd; sha256sum masterd bin/a >SHA256SUMS; pack");
  assert.match(one.id, /^1\.2\.3-[0-9a-f]{12}$/);
  assert.notEqual(one.id, other.id);
});

const DEFECTS = [
  ["does not exist", "true", /Cannot unpack /],
  ["is truncated", "pack; truncate -s 100 ../a.tar.gz", /Cannot unpack /],
  ["contains another program", "rm SHA256SUMS; pack", /is not a tarball or binary of masterd/],
  [
    "has a path as its version",
    "echo 1/../x >VERSION; pack",
    /is not a tarball or binary of masterd/,
  ],
  ["has a changed file", "echo 2 >masterd; pack", /is damaged: masterd /],
  ["lacks a file", "rm bin/a; pack", /is damaged: bin\/a /],
  [
    "is a binary for another architecture",
    "printf '\\177ELF' >../a.tar.gz",
    /but this host has the architecture /,
  ],
  ["is another binary", "cp /bin/true ../a.tar.gz", /is not a tarball or binary of masterd/],
  [
    "is a truncated binary",
    "head -c 999 /bin/true >../a.tar.gz",
    /must be a complete, executable binary/,
  ],
  [
    "is a binary with a wrong checksum",
    "cp /bin/true ../a.tar.gz; sha256sum masterd >../a.tar.gz.sha256",
    /is damaged/,
  ],
] as const;

for (const [defect, script, message] of DEFECTS) {
  Deno.test(`unpackRelease() rejects a file that ${defect}`, async () => {
    await assert.rejects(unpack(script), message);
  });
}
