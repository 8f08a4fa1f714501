import assert from "node:assert/strict";
import {
  appendFile,
  chmod,
  cp,
  mkdir,
  readFile,
  rename,
  rm,
  symlink,
  writeFile,
} from "node:fs/promises";
import { firstOrAll, fullTest } from "../support/full_run.ts";
import { textLines } from "./installation.ts";
import { Deployment, exists, isOneFile, modeOf, target } from "./deployment.ts";

Deno.test("deploy-cluster.sh installs on new hosts, once per host", async () => {
  await using deployment = await Deployment.create("n1", "n2");
  const { source } = deployment;
  await source.configure({
    masters: "localhost:8081\njoe@n1:8081 ssh-port=2222\n",
    "zoo.cfg": "server.1=N2:2888:3888\nserver.2=n3:2888:3888\n",
  });
  await deployment.write('conf/it\'s $(id) "secret"', "password\n");
  await chmod(source.path("conf", 'it\'s $(id) "secret"'), 0o600);
  const outcome = await deployment.run();
  assert.deepEqual([outcome.code, outcome.errors], [0, ""]);
  assert.match(
    outcome.lines[1]!,
    /^n1 {4}switched from - to [\d.]+-[0-9a-f]{12} \(files sent: \d+,/,
  );
  const calls = await textLines(deployment.path("hosts", "calls"));
  // The survey, and the deployment.
  assert.equal(calls.length, 2 * 3);
  assert.ok(calls.some((call) => call.includes("-l joe -p 2222 ") && call.endsWith(" n1 --")));
  for (const host of ["n1", "n2", "n3"]) {
    assert.equal(await target(deployment.on(host, "masterd")), "current/masterd");
    assert.equal(await target(deployment.on(host, "bin")), "current/bin");
    assert.match(await target(deployment.on(host, "current")) ?? "", /^versions\/[\d.]+-/);
    assert.equal(await target(deployment.on(host, "previous")), undefined);
    assert.equal(await modeOf(deployment.on(host, "bin", "start-cluster.sh")), "755");
    assert.equal(await modeOf(deployment.on(host, "conf", 'it\'s $(id) "secret"')), "600");
    assert.deepEqual(
      await readFile(deployment.on(host, "masterd")),
      await readFile(source.path("masterd")),
    );
  }
});

Deno.test("deploy-cluster.sh sends only changed files, and keeps the previous version", async () => {
  await using deployment = await Deployment.create("n1");
  await deployment.run();
  const first = await target(deployment.on("n1", "current"));
  await deployment.write("conf/new", "1\n");
  const { lines } = await deployment.run();
  assert.match(lines[1]!, /\(files sent: 1, bytes: 2\)$/);
  assert.equal(await target(deployment.on("n1", "previous")), first);
  const before = (...names: string[]) => deployment.on("n1", "previous", ...names);
  const now = (...names: string[]) => deployment.on("n1", ...names);
  assert.ok(await isOneFile(before("masterd"), now("masterd")));
  // A user who edits a conf file on the host edits one version.
  assert.ok(
    !await isOneFile(before("conf", "workers"), now("conf", "workers")),
  );
});

Deno.test("deploy-cluster.sh does not overwrite another cluster on a witness", async () => {
  await using deployment = await Deployment.create();
  const deploy = async (master: string, tokens: string, ...args: string[]) => {
    await deployment.source.configure({
      masters: `${master}:8081\r\n`,
      witnesses: "w\n",
      "zoo.cfg": "server.1=w:2888:3888\n",
    });
    await deployment.write("conf/tokens", tokens);
    return await deployment.run(...args);
  };
  assert.equal((await deploy("shop1", "shop")).code, 0);
  assert.equal((await deploy("shop1", "replaced")).code, 0);
  assert.equal((await deploy("renamed", "replaced")).code, 0);
  const refused = await deploy("mail1", "mail");
  assert.equal(refused.code, 1);
  assert.match(refused.errors, /conf on w belongs to the cluster of renamed; install this cluster/);
  assert.equal(await readFile(deployment.on("w", "conf", "tokens"), "utf8"), "replaced");
  assert.equal((await deploy("mail1", "mail", "--force")).code, 0);
});

fullTest("deploy-cluster.sh does not change an up-to-date host", async () => {
  await using deployment = await Deployment.create("n1");
  await deployment.run();
  const version = await target(deployment.on("n1", "current"));
  const { code, lines } = await deployment.run();
  assert.deepEqual(
    [code, lines[1]],
    [0, `n1    up to date (${version!.replace("versions/", "")})`],
  );
  assert.deepEqual(
    await deployment.source.files(deployment.on("n1", "versions")),
    [version!.replace("versions/", "")],
  );
});

fullTest("deploy-cluster.sh restores a changed file of the host, and its mode", async () => {
  await using deployment = await Deployment.create("n1");
  await deployment.run();
  await appendFile(deployment.on("n1", "bin", "config.sh"), "exit 1\n");
  await chmod(deployment.on("n1", "bin", "jobmanager.sh"), 0o644);
  const { lines } = await deployment.run();
  assert.match(lines[1]!, /\.2 \(files sent: 1, /);
  assert.doesNotMatch(
    await readFile(deployment.on("n1", "bin", "config.sh"), "utf8"),
    /exit 1\n$/,
  );
  assert.equal(await modeOf(deployment.on("n1", "bin", "jobmanager.sh")), "755");
  assert.equal(await modeOf(deployment.on("n1", "previous", "bin", "jobmanager.sh")), "644");
});

fullTest("deploy-cluster.sh --dry-run prints what it would do, and writes nothing", async () => {
  await using deployment = await Deployment.create("n1", "n2");
  const { source } = deployment;
  await deployment.run();
  const versions = await source.files(deployment.on("n1", "versions"));
  await rm(deployment.path("hosts", "n2"), { recursive: true });
  await deployment.write("conf/new", "1\n");
  await rm(source.path("bin", "zookeeper.sh"));
  await writeFile(deployment.on("n1", "conf", "own"), "");
  const { code, lines } = await deployment.run("--dry-run");
  assert.equal(code, 0);
  assert.deepEqual(lines.filter((line) => line.startsWith("n1: ")), [
    "n1: would send conf/new (2 bytes)",
    "n1: would leave out bin/zookeeper.sh",
    "n1: would keep conf/own, which is there only",
  ]);
  assert.ok(
    lines.includes(
      `n2: would send masterd (${(await readFile(source.path("masterd"))).length} bytes)`,
    ),
  );
  assert.deepEqual(await source.files(deployment.on("n1", "versions")), versions);
  assert.ok(!await exists(deployment.on("n2")));
});

/** Prepares hosts on which a deployment does something else than to switch to the ID of the version. */
const SURPRISES: Record<string, (deployment: Deployment) => Promise<void>> = {
  "another host is unreachable": (deployment) => deployment.write("conf/workers", "n1\ndark1\n"),
  "another host has a full disk": async (deployment) => {
    await deployment.source.configure({ workers: "n1\nfull1\n", large: "x".repeat(100_000) });
  },
  "a host has two names": (deployment) => deployment.write("conf/workers", "n1\nn1.invalid\n"),
  "conf is a link": async (deployment) => {
    await mkdir(deployment.on("n1"), { recursive: true });
    await symlink(deployment.path("fake"), deployment.on("n1", "conf"));
  },
  "the name of the version is taken": async (deployment) => {
    await deployment.run();
    await rm(deployment.on("n1", "conf", "workers"));
  },
};

for (const [situation, prepare] of firstOrAll(1, Object.entries(SURPRISES))) {
  Deno.test(`deploy-cluster.sh --dry-run predicts the real run if ${situation}`, async () => {
    await using deployment = await Deployment.create("n1");
    await prepare(deployment);
    const environment = { ...deployment.environment, MASTERD_SSH_PARALLEL: "1" };
    const report = async (...args: string[]) => {
      const { code, lines, errors } = await deployment.source.run("deploy-cluster.sh", args, {
        environment,
      });
      // A dry run that fails must not list files.
      return { code, errors, lines: lines.filter((line) => code !== 0 || line.includes("  ")) };
    };
    const predicted = await report("--dry-run");
    const lines = predicted.lines.map((line) => line.replace("would switch", "switched"));
    assert.deepEqual({ ...predicted, lines }, await report());
  });
}

fullTest("deploy-cluster.sh keeps the host's own conf files, but no deployed ones", async () => {
  await using deployment = await Deployment.create("n1");
  await deployment.write("conf/old", "");
  await deployment.run();
  await writeFile(deployment.on("n1", "conf", "own"), "own\n", { mode: 0o600 });
  await rm(deployment.source.path("conf", "old"));
  await deployment.run();
  assert.equal(await readFile(deployment.on("n1", "conf", "own"), "utf8"), "own\n");
  assert.equal(await modeOf(deployment.on("n1", "conf", "own")), "600");
  assert.ok(!await exists(deployment.on("n1", "conf", "old")));
  assert.ok(await exists(deployment.on("n1", "previous", "conf", "old")));
});

fullTest("deploy-cluster.sh --rollback switches every host back, and forth again", async () => {
  await using deployment = await Deployment.create("n1", "n2");
  await deployment.run();
  const first = await target(deployment.on("n1", "current"));
  await deployment.write("conf/new", "1\n");
  await deployment.run();
  const second = await target(deployment.on("n1", "current"));
  for (const [now, before] of [[first, second], [second, first]]) {
    assert.equal((await deployment.run("--rollback")).code, 0);
    for (const host of ["n1", "n2"]) {
      assert.equal(await target(deployment.on(host, "current")), now);
      assert.equal(await target(deployment.on(host, "previous")), before);
    }
  }
});

fullTest("deploy-cluster.sh --rollback changes no host if one cannot roll back", async () => {
  await using deployment = await Deployment.create("n1", "n2");
  await deployment.run();
  await deployment.write("conf/new", "1\n");
  await deployment.run();
  const current = await target(deployment.on("n1", "current"));
  await rm(deployment.on("n2", "previous"));
  const outcome = await deployment.run("--rollback");
  assert.equal(outcome.code, 1);
  assert.match(outcome.errors, /^n2: \[ERROR\] There is no previous version\.$/m);
  assert.match(outcome.errors, /^n1 {4}not switched, because others failed/m);
  assert.equal(await target(deployment.on("n1", "current")), current);
});

fullTest("deploy-cluster.sh --rollback refuses too old a version, despite --force", async () => {
  await using deployment = await Deployment.create("n1");
  for (const version of ["0.8.0", "0.9.0"]) {
    await deployment.write("masterd", `#!/bin/sh\necho masterd ${version}\n`);
    assert.equal((await deployment.run()).code, 0);
  }
  const current = await target(deployment.on("n1", "current"));
  const { code, errors } = await deployment.run("--rollback", "--force");
  assert.equal(code, 1);
  assert.match(errors, /^n1: \[ERROR\] Cannot install masterd 0\.8\.0: .* is 0\.9\.0\./m);
  assert.equal(await target(deployment.on("n1", "current")), current);
});

Deno.test("deploy-cluster.sh switches no host while one cannot be reached", async () => {
  await using deployment = await Deployment.create("n1", "dark1");
  const outcome = await deployment.run();
  assert.equal(outcome.code, 255);
  assert.match(
    outcome.errors,
    /^dark1 {2}unreachable: .*connect to host dark1 port 22: No route to host$/m,
  );
  assert.match(outcome.errors, /^n1 {5}not switched, because others failed \(-\)$/m);
  assert.ok(!await exists(deployment.on("n1")));
});

Deno.test("deploy-cluster.sh --partial switches the reachable hosts", async () => {
  await using deployment = await Deployment.create("n1", "dark1");
  const outcome = await deployment.run("--partial");
  assert.equal(outcome.code, 255);
  assert.match(outcome.errors, /^n1 {5}switched from - to /m);
  assert.ok(await exists(deployment.on("n1", "current", "masterd")));
});

Deno.test("deploy-cluster.sh needs --force to overwrite a deployment that this host has missed", async () => {
  await using deployment = await Deployment.create("n1", "n2");
  await deployment.run();
  await writeFile(deployment.on("n1", ".deployment"), "deployment 2 from n1\n");
  await writeFile(deployment.on("n1", "conf", "app"), "new");
  await deployment.write("conf/app", "old");
  for (const option of ["--dry-run", "--partial"]) {
    const { code, errors } = await deployment.run(option);
    assert.equal(code, 1);
    assert.match(errors, /newer deployment on n1, .* --force/);
  }
  assert.equal(await readFile(deployment.on("n1", "conf", "app"), "utf8"), "new");
  assert.ok(!await exists(deployment.on("n2", "conf", "app")));
  assert.equal((await deployment.run("--force")).code, 0);
  assert.equal(await readFile(deployment.on("n1", "conf", "app"), "utf8"), "old");
  for (const file of [deployment.source.path(".deployment"), deployment.on("n2", ".deployment")]) {
    assert.equal(await readFile(file, "utf8"), `deployment 3 from ${Deno.hostname()}\n`);
  }
});

fullTest("deploy-cluster.sh copies the manual, and only warns where it cannot", async () => {
  await using deployment = await Deployment.create("n1", "n2");
  await mkdir(deployment.source.path("docs/reference"), { recursive: true });
  for (const name of ["a.md", "b.md", "reference/c.md"]) {
    await deployment.write(`docs/${name}`, name);
  }
  await mkdir(deployment.on("n2"), { recursive: true });
  await writeFile(deployment.on("n2", "docs"), "");
  const { code, errors } = await deployment.run();
  assert.equal(code, 0);
  assert.match(errors, /^n2: \[WARN\] Cannot update the manual/);
  assert.equal(await readFile(deployment.on("n1", "docs", "b.md"), "utf8"), "b.md");
  assert.equal(
    await readFile(deployment.on("n1", "docs/reference/c.md"), "utf8"),
    "reference/c.md",
  );
});

fullTest("deploy-cluster.sh recognizes two names of the same host", async () => {
  await using deployment = await Deployment.create("n1", "n1.invalid");
  const outcome = await deployment.run();
  assert.equal(outcome.code, 0);
  const results = outcome.lines.slice(1, 3).map((line) => line.replace(/^\S+ +(\w+ \w+).*/, "$1"))
    .sort();
  assert.ok(["switched from,the installation", "switched from,up to"].includes(results.join()));
});

fullTest("deploy-cluster.sh can copy an installation that was itself deployed", async () => {
  await using deployment = await Deployment.create("n1");
  const { source } = deployment;
  await mkdir(source.path("versions", "first"), { recursive: true });
  for (const name of ["masterd", "bin", "conf"]) {
    await rename(source.path(name), source.path("versions", "first", name));
    await symlink(`current/${name}`, source.path(name));
  }
  await symlink("versions/first", source.path("current"));
  const outcome = await deployment.run();
  assert.deepEqual([outcome.code, outcome.errors], [0, ""]);
  assert.equal(await target(deployment.on("n1", "bin")), "current/bin");
  assert.equal(await target(deployment.on("n1", "current", "bin")), undefined);
  assert.ok(await exists(deployment.on("n1", "current", "bin", "config.sh")));
});

for (const words of firstOrAll(1, [["--dry-run", "--rollback"], ["--unknown"], ["n1"]])) {
  Deno.test(`deploy-cluster.sh refuses ${words.join(" ")}`, async () => {
    await using deployment = await Deployment.create("n1");
    const outcome = await deployment.run(...words);
    assert.equal(outcome.code, 1);
    assert.match(outcome.errors, /^Usage: deploy-cluster\.sh /);
  });
}

Deno.test("deploy-cluster.sh refuses to copy a source tree, and explains what to do", async () => {
  await using deployment = await Deployment.create("n1");
  await rm(deployment.source.path("masterd"));
  const outcome = await deployment.run();
  assert.equal(outcome.code, 1);
  assert.match(outcome.errors, /There is no binary .*make dist/);
});

Deno.test("deploy-cluster.sh refuses a configuration directory outside the installation", async () => {
  await using deployment = await Deployment.create("n1");
  const { source } = deployment;
  await cp(source.path("conf"), source.path("elsewhere"), { recursive: true });
  const environment = { ...deployment.environment, MASTERD_CONF_DIR: source.path("elsewhere") };
  const outcome = await source.run("deploy-cluster.sh", [], { environment });
  assert.equal(outcome.code, 1);
  assert.match(outcome.errors, /the configuration directory is .*elsewhere/);
});

for (const name of firstOrAll(1, ["line\nbreak", "back\\slash"])) {
  Deno.test(`deploy-cluster.sh refuses ${JSON.stringify(name)} as a file name`, async () => {
    await using deployment = await Deployment.create("n1");
    await deployment.write(`conf/${name}`, "");
    const outcome = await deployment.run();
    assert.equal(outcome.code, 1);
    assert.match(outcome.errors, /Cannot deploy .*must not contain control characters/);
    assert.ok(!await exists(deployment.on("n1")));
  });
}

Deno.test("deploy-cluster.sh keeps the owner of the fence files, and publishes no checksum of them", async () => {
  await using deployment = await Deployment.create("n1");
  await Deno.mkdir(deployment.source.path("conf", "fence"), { mode: 0o700 });
  await deployment.write("conf/fence/n1", "password=old\n");
  await deployment.run();
  const first = await target(deployment.on("n1", "current"));
  const owner = Deno.uid() || 65534;
  await Deno.chown(deployment.on("n1", "conf", "fence"), owner, null);
  await deployment.write("conf/fence/n1", "password=newer\n");
  assert.equal((await deployment.run()).code, 0);
  assert.equal(await target(deployment.on("n1", "current")), `${first}.2`);
  assert.equal((await Deno.stat(deployment.on("n1", "conf", "fence", "n1"))).uid, owner);
  assert.equal(await modeOf(deployment.on("n1", "previous", "conf", "fence")), "700");
  assert.match(
    await readFile(deployment.on("n1", "current", "sha256sums"), "utf8"),
    /^0+ {2}conf\/fence\/n1$/m,
  );
});
