import assert from "node:assert/strict";
import { readdir } from "node:fs/promises";
import { localHost } from "../../../../src/hosts/host.ts";
import { readManifest } from "../../../../src/hosts/deploy/manifest.ts";
import { planVersion } from "../../../../src/hosts/deploy/plan.ts";
import { ShellSession } from "../../../../src/hosts/deploy/shell_session.ts";
import { lockInstallation, stageVersion } from "../../../../src/hosts/deploy/staging.ts";
import { readInventory, readLayout } from "../../../../src/hosts/deploy/survey.ts";
import { TEST_TIMEOUT_MS } from "../../../support/test_timeout.ts";
import { until } from "../../../support/until.ts";

const BINARY = "#!/bin/sh\necho masterd 1.0.0\n";
const STAGING = "versions/test.new";
const { signal } = new AbortController();

/** A directory with a binary, and sessions for its subdirectory `home`. */
async function workspace() {
  const directory = await Deno.makeTempDir();
  await Deno.writeTextFile(`${directory}/masterd`, BINARY, { mode: 0o755 });
  const ssh = { options: [], timeoutMs: TEST_TIMEOUT_MS, parallel: 1 };
  return {
    directory,
    open: () => ShellSession.open(localHost(), { homeDir: `${directory}/home`, ssh, signal }),
    [Symbol.asyncDispose]: () => Deno.remove(directory, { recursive: true }),
  };
}

const CHANGES = [
  ["other bytes", BINARY.toUpperCase(), /Received files are damaged: masterd: FAILED/],
  ["fewer bytes", BINARY.slice(9), /has changed during the deployment/],
  ["more bytes", `${BINARY}touch ../executed\0`, /has changed during the deployment/],
] as const;

for (const [change, content, message] of CHANGES) {
  Deno.test(`stageVersion() leaves nothing if a file has ${change} than its manifest`, async () => {
    await using place = await workspace();
    await using session = await place.open();
    const manifest = await readManifest(place.directory, {
      parts: ["masterd"],
      version: "1",
      signal,
    });
    await Deno.writeTextFile(`${place.directory}/masterd`, content);
    await lockInstallation(session, STAGING);
    const plan = planVersion(manifest, {
      layout: await readLayout(session),
      inventory: await readInventory(session, manifest),
    })!;
    await assert.rejects(stageVersion(session, { manifest, plan, directory: STAGING }), message);
    await until(() => readdir(place.directory), (names) => names.join() === "masterd");
  });
}

Deno.test("lockInstallation() deletes the files of a killed deployment", async () => {
  await using place = await workspace();
  await using killed = await place.open();
  await lockInstallation(killed, "versions/killed.new");
  await assert.rejects(killed.run("kill -KILL $$"));
  assert.deepEqual(await readdir(`${place.directory}/home/versions`), ["killed.new"]);
  await using session = await place.open();
  await lockInstallation(session, STAGING);
  assert.deepEqual(await readdir(`${place.directory}/home/versions`), ["test.new"]);
});

Deno.test("lockInstallation() leaves a shared installation to the first host", async () => {
  await using place = await workspace();
  await using first = await place.open();
  assert.equal(await lockInstallation(first, STAGING), true);
  {
    await using second = await place.open();
    assert.equal(await lockInstallation(second, STAGING), false);
  }
  assert.deepEqual(await readdir(`${place.directory}/home/versions`), ["test.new"]);
});

Deno.test("ShellSession does not run the unread input of a failed step", async () => {
  await using place = await workspace();
  await using session = await place.open();
  const input = new Blob(['mkdir "$home"\0']).stream();
  await assert.rejects(session.run("echo no space >&2; false", input), { message: "no space" });
  await assert.rejects(session.run(":"), { message: "no space" });
  assert.deepEqual(await readdir(place.directory), ["masterd"]);
});

Deno.test("lockInstallation() completes its cleanup despite a signal", async () => {
  await using place = await workspace();
  {
    await using session = await place.open();
    await lockInstallation(session, STAGING);
    await session.run('rm() { kill -TERM $$; command rm "$@"; }');
  }
  assert.deepEqual(await readdir(place.directory), ["masterd"]);
});
