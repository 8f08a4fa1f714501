import assert from "node:assert/strict";
import { chmod, cp, mkdir, readFile, readlink, rm, symlink, writeFile } from "node:fs/promises";
import { fullTest } from "../support/full_run.ts";
import { until } from "../support/until.ts";
import { Deployment, exists, modeOf, target } from "./deployment.ts";
import { unrelatedProcess } from "./installation.ts";

Deno.test("deploy-cluster.sh converts an existing installation to a version while its daemons run", async () => {
  await using deployment = await Deployment.create("n1");
  const home = deployment.on("n1");
  await cp(deployment.source.home, home, { recursive: true });
  await using daemon = await runningProgram(deployment.on("n1", "masterd"));
  await writeFile(deployment.on("n1", "conf", "own"), "own\n");
  await writeFile(deployment.on("n1", "run"), "");
  const outcome = await deployment.run();
  assert.match(outcome.lines[1]!, /^n1 {4}switched from plain to [\d.]+-/);
  assert.equal(await target(deployment.on("n1", "previous")), "versions/plain");
  assert.equal(await target(deployment.on("n1", "bin")), "current/bin");
  assert.equal(await readFile(deployment.on("n1", "conf", "own"), "utf8"), "own\n");
  assert.ok(await exists(deployment.on("n1", "run")));
  assert.equal(
    await readlink(`/proc/${daemon.pid}/exe`),
    deployment.on("n1", "versions", "plain", "masterd"),
  );
  assert.equal(await modeOf(deployment.on("n1", "previous")), "755");
  // A rollback asks for the version, which the stand-in does not know.
  await rm(deployment.on("n1", "previous", "masterd"));
  await cp(deployment.source.path("masterd"), deployment.on("n1", "previous", "masterd"));
  await deployment.run("--rollback");
  assert.equal(await target(deployment.on("n1", "current")), "versions/plain");
});

fullTest("deploy-cluster.sh does not change an identical plain installation", async () => {
  await using deployment = await Deployment.create("n1");
  await cp(deployment.source.home, deployment.on("n1"), { recursive: true });
  const { lines } = await deployment.run();
  assert.equal(lines[1], "n1    up to date (plain)");
  assert.ok(!await exists(deployment.on("n1", "versions")));
});

Deno.test("deploy-cluster.sh completes a switch that was killed", async () => {
  await using deployment = await Deployment.create("n1");
  const on = (...names: string[]) => deployment.on("n1", ...names);
  await mkdir(on("versions", "plain"), { recursive: true });
  await mkdir(on("versions", "1.0.0-abc.new"));
  // Already moved: masterd; moved without its link: conf; not moved yet: bin.
  await cp(deployment.source.path("masterd"), on("versions", "plain", "masterd"));
  await mkdir(on("versions", "plain", "conf"));
  await writeFile(on("versions", "plain", "conf", "own"), "own\n");
  await mkdir(on("bin"));
  await symlink("versions/plain", on("current"));
  await symlink("current/masterd", on("masterd"));
  const outcome = await deployment.run();
  assert.deepEqual([outcome.code, outcome.errors], [0, ""]);
  for (const name of ["masterd", "bin", "conf"]) {
    assert.equal(await target(on(name)), `current/${name}`);
  }
  assert.equal(await readFile(on("conf", "own"), "utf8"), "own\n");
  assert.ok(!await exists(on("versions", "1.0.0-abc.new")));
  assert.ok(await exists(on("previous", "masterd")));
});

fullTest("deploy-cluster.sh deletes old versions, except running ones", async () => {
  await using deployment = await Deployment.create("n1");
  await deployment.run();
  const first = await readlink(deployment.on("n1", "current"));
  const deployTwice = async (name: string) => {
    for (const text of ["1", "2"]) {
      await deployment.write(`conf/${name}`, text);
      await deployment.run();
    }
  };
  {
    await using _daemon = await runningProgram(deployment.on("n1", "masterd"));
    await deployTwice("while it runs");
    assert.ok(await exists(deployment.on("n1", first)));
  }
  await deployTwice("afterwards");
  const versions = await deployment.source.files(deployment.on("n1", "versions"));
  const kept = [
    await target(deployment.on("n1", "current")),
    await target(deployment.on("n1", "previous")),
  ];
  assert.deepEqual(versions.map((name) => `versions/${name}`), kept.sort());
});

Deno.test("deploy-cluster.sh leaves nothing on a host whose disk is full", async () => {
  await using deployment = await Deployment.create("n1", "full1");
  await deployment.write("conf/large", "x".repeat(100_000));
  const outcome = await deployment.run();
  assert.equal(outcome.code, 1);
  assert.match(outcome.errors, /^full1 {2}Cannot write .*No space left on device$/m);
  assert.match(outcome.errors, /^n1 {5}not switched/m);
  assert.equal(await readFile(deployment.path("hosts", "left"), "utf8"), "");
});

fullTest("deploy-cluster.sh reports a host without write permission", async () => {
  await using deployment = await Deployment.create("fixed1");
  await mkdir(deployment.on("fixed1"), { recursive: true });
  const outcome = await deployment.run();
  assert.equal(outcome.code, 1);
  assert.match(outcome.errors, /^fixed1 {2}.*Read-only file system$/m);
});

Deno.test("deploy-cluster.sh does not switch to a binary that does not run on the host", async () => {
  await using deployment = await Deployment.create("n1");
  await deployment.write("masterd", "#!/bin/sh\necho not for this machine\nexit 1\n");
  const outcome = await deployment.run();
  assert.equal(outcome.code, 1);
  assert.match(outcome.errors, /^n1 {4}The binary does not run: not for this machine$/m);
  assert.ok(!await exists(deployment.on("n1")));
});

fullTest("deploy-cluster.sh leaves a host of another architecture unchanged", async () => {
  await using deployment = await Deployment.create("n1");
  await deployment.write("masterd", "\x7fELF");
  const outcome = await deployment.run();
  assert.equal(outcome.code, 1);
  assert.match(
    outcome.errors,
    /runs on an unknown architecture, but the host has the architecture \w/,
  );
  assert.ok(!await exists(deployment.on("n1")));
});

fullTest("deploy-cluster.sh does not replace a link to another place", async () => {
  await using deployment = await Deployment.create("n1");
  await mkdir(deployment.on("n1"), { recursive: true });
  await symlink(deployment.path(), deployment.on("n1", "conf"));
  const outcome = await deployment.run();
  assert.equal(outcome.code, 1);
  assert.match(outcome.errors, /conf is a link to another location/);
  assert.equal(await target(deployment.on("n1", "conf")), deployment.path());
});

fullTest("deploy-cluster.sh does not break links in the host's conf directory", async () => {
  await using deployment = await Deployment.create("n1");
  await mkdir(deployment.on("n1", "conf", "more"), { recursive: true });
  const link = deployment.on("n1", "conf", "more", "token");
  await symlink("../../token", link);
  const outcome = await deployment.run();
  assert.equal(outcome.code, 1);
  assert.match(
    outcome.errors,
    /^n1 {4}.*conf\/more\/token is a relative link out of .*conf: use an /m,
  );
  assert.equal(await target(link), "../../token");
  await rm(link);
  await symlink("../inside", link);
  assert.equal((await deployment.run()).code, 0);
});

fullTest("deploy-cluster.sh leaves nothing on the hosts when it is interrupted", async () => {
  await using deployment = await Deployment.create("n1", "slow1");
  const script = deployment.begin();
  await until(() => stagedFiles(deployment), (names) => names.includes("sha256sums"));
  script.kill("SIGTERM");
  assert.equal((await script.status).code, 143);
  await until(() => exists(deployment.on("n1")), (isThere) => !isThere);
  await writeFile(deployment.path("hosts", "go"), "");
  const outcome = await deployment.run();
  assert.match(outcome.lines.join("\n"), /^n1 {5}switched/m);
});

Deno.test("deploy-cluster.sh fails while another deployment is running, but not after that was killed", async () => {
  await using deployment = await Deployment.create("n1", "slow1");
  await using other = deployment.begin();
  await until(() => stagedFiles(deployment), (names) => names.includes("sha256sums"));
  await deployment.write("conf/workers", "n1\nn2\n");
  for (const outcome of await Promise.all([deployment.run(), deployment.run("--dry-run")])) {
    assert.equal(outcome.code, 1);
    assert.match(outcome.errors, /^n1 {4}Another deployment is in progress\.$/m);
  }
  assert.ok(!await exists(deployment.on("n2")));
  other.kill("SIGKILL");
  await until(() => exists(deployment.on("n1")), (isThere) => !isThere);
  assert.equal((await deployment.run()).code, 0);
});

fullTest("deploy-cluster.sh reports a host that does not respond", async () => {
  await using deployment = await Deployment.create("slow1");
  const environment = { ...deployment.environment, MASTERD_SSH_TIMEOUT: "1" };
  const outcome = await deployment.source.run("deploy-cluster.sh", [], { environment });
  assert.equal(outcome.code, 124);
  assert.match(outcome.errors, /^slow1 {2}not done within 1 seconds$/m);
});

async function stagedFiles(deployment: Deployment): Promise<string[]> {
  const versions = deployment.on("n1", "versions");
  const [staged] = (await deployment.source.files(versions)).filter((name) =>
    name.endsWith(".new")
  );
  return staged === undefined ? [] : await deployment.source.files(`${versions}/${staged}/version`);
}

/** Starts a program from this file, and replaces the file. */
async function runningProgram(file: string): Promise<{ pid: number } & AsyncDisposable> {
  const path = await readlink(file).then(() => Deno.realPathSync(file), () => file);
  await rm(path);
  await cp("/usr/bin/sleep", path);
  await chmod(path, 0o755);
  return unrelatedProcess(path);
}
