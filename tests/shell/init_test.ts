import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { appendFile, readFile, rename, writeFile } from "node:fs/promises";
import { connect } from "#zookeeper";
import { fullTest } from "../support/full_run.ts";
import { sourceScript } from "../support/hosts/installation.ts";
import { freePort } from "../support/ports.ts";
import { SilentServer } from "../support/silent_server.ts";
import { testTimeout } from "../support/test_timeout.ts";
import { fakeSsh, Installation } from "./installation.ts";
import { type Outcome, run } from "../support/login_shell.ts";

async function unpacked(): Promise<Installation> {
  const installation = await Installation.create("a home");
  await rename(installation.path("conf"), installation.path("conf.example"));
  return installation;
}

function init(installation: Installation, args: string[], variables = {}): Promise<Outcome> {
  const environment = { ...variables, MASTERD_HOME: installation.home };
  return run(installation.path("masterd"), ["init", ...args], { environment });
}

Deno.test("a repeated init keeps the edits of the user", async () => {
  await using installation = await unpacked();
  const args = ["--zookeeper-port", `${freePort()}`, `localhost:${freePort()}`];
  const first = await init(installation, args);
  assert.equal(first.code, 0, first.errors);
  const next = existsSync("/run/systemd/system")
    ? `'${installation.path("masterd")}' install-units`
    : `'${installation.path("masterd")}' start-cluster --wait`;
  assert.equal(first.lines.at(-1), `Next: ${next}`);
  assert.match(first.lines.join("\n"), /--no-workers omits them[^]* install-units/);
  const read = (name: string) => readFile(installation.path("conf", name), "utf8");
  await appendFile(installation.path("conf", "flink-conf.yaml"), "env.log.max: 3\n");
  const edited = await read("flink-conf.yaml");

  const second = await init(installation, [
    ...args,
    `localhost:${freePort()} priority=7`,
    "--no-workers",
  ]);
  assert.match(second.lines.join("\n"), /^Wrote masters, workers in /m);
  assert.deepEqual(second.lines.slice(-2), [
    `Next, if the cluster is not running: ${next}`,
    `Next, if it is running: '${installation.path("masterd")}' apply`,
  ]);
  const masters = await read("masters");
  assert.match(masters, /^localhost:\d+ priority=7$/m);
  assert.doesNotMatch(await read("workers"), /^\w/m);
  assert.equal(await read("flink-conf.yaml"), edited);
  const third = await init(installation, ["--command", "true"]);
  assert.equal(third.code, 0, third.errors);
  assert.deepEqual(
    [await read("flink-conf.yaml"), await read("masters")],
    [`${edited}masterd.jobmanager.command: true\n`, masters],
  );
});

fullTest("a repeated init keeps the existing protection, and prints no secret", async () => {
  await using installation = await unpacked();
  const repeat = (...args: string[]) => init(installation, ["--skip-checks", ...args]);
  const file = installation.path("conf", "flink-conf.yaml");
  const first = await repeat(
    ...["dark1", "dark2", "dark3", "--watchdog", "--command", "sleep 600"],
    ...["--after-stop", "true", "-D", "masterd.jobmanager.files=/var/lib/shop"],
  );
  assert.equal(first.code, 0, first.errors);
  const before = await readFile(file, "utf8");
  const body = (text: string): string => text.slice(text.indexOf("\n"));
  const added = await repeat("--ready", "7000");
  assert.ok(added.lines.includes("flink-conf.yaml: set masterd.jobmanager.ready: 7000"));
  assert.equal(
    body(await readFile(file, "utf8")),
    `${body(before)}masterd.jobmanager.ready: 7000\n`,
  );
  // A forgotten value is not an empty one.
  assert.equal((await repeat("--after-stop", "--secure")).code, 64);
  assert.equal((await repeat("--after-stop")).code, 64);
  assert.equal((await repeat("--ready", "", "--validate=")).code, 0);
  assert.equal(await readFile(file, "utf8"), before);

  const outputs = [await repeat("-D", "s3.secret-key=sesame", "-D", "s3.access-key=id")];
  assert.equal((await Deno.stat(file)).mode! & 0o777, 0o600);
  outputs.push(
    await repeat("--dry-run"),
    await repeat("-D", "s3.secret-key=", "-D", "s3.access-key="),
  );
  for (const { code, lines, errors } of outputs) {
    assert.equal(code, 0, errors);
    assert.match(lines.join("\n"), /s3.secret-key/);
    assert.doesNotMatch(lines.join("\n") + errors, /sesame/);
  }
});

Deno.test("init reports the problems of all hosts and writes nothing", async () => {
  await using installation = await unpacked();
  await using server = SilentServer.start();
  const { environment } = await fakeSsh(installation);
  const args = [`localhost:${server.port}`, "--worker", "ann@dark1 ssh-port=2222"];
  const { code, errors } = await init(installation, args, environment);
  assert.equal(code, 1);
  assert.match(errors, new RegExp(`^localhost: error: port ${server.port} is in use`, "m"));
  assert.match(errors, /^dark1: error: unreachable: .*ssh-copy-id -p 2222 ann@dark1/m);
  assert.equal((await init(installation, ["--command", "/no/program"])).code, 78);
  assert.equal((await init(installation, ["host1,host2"])).code, 64);
  assert.ok(!(await installation.files(installation.home)).includes("conf"));
});

Deno.test("init refuses a command whose work would outlive it, until a hook ends that work", async () => {
  await using installation = await unpacked();
  const initPair = (...args: string[]) =>
    init(installation, ["--skip-checks", "dark1", "dark2", ...args]);
  const container = "sh -c 'exec docker run --rm --name shop shop'";
  const refused = [
    ["--command", container],
    ["-D", `masterd.jobmanager.command=${container}`, "-D", "masterd.jobmanager.after-stop="],
    ["--command", "true", "--before-start", container],
  ];
  for (const args of refused) {
    const { code, errors } = await initPair(...args);
    assert.equal(code, 78, errors);
    assert.match(errors, /^[^\n]*two hosts.* --after-stop 'docker rm --force NAME'[^\n]*\n?$/);
    assert.ok(!existsSync(installation.path("conf")));
  }
  for (const hook of [["--after-stop", "true"], ["-D", "masterd.jobmanager.after-stop=true"]]) {
    const { code, errors } = await initPair("--command", container, ...hook);
    assert.equal(code, 0, errors);
    assert.doesNotMatch(errors, /does not undo/);
  }

  const file = installation.path("conf", "flink-conf.yaml");
  await writeFile(file, (await readFile(file, "utf8")).replace(/^.*\.after-stop:.*\n/m, ""));
  const environment = { MASTERD_HOME: installation.home };
  const checked = await run(installation.path("masterd"), ["check-config"], { environment });
  assert.match(checked.errors, /warning: .*does not undo what docker does/);
});

fullTest("init suggests a witness for two hosts, and lists one until it is removed", async () => {
  await using installation = await unpacked();
  const initPair = (...args: string[]) =>
    init(installation, ["--skip-checks", "dark1", "dark2", ...args]);
  const read = () => readFile(installation.path("conf", "witnesses"), "utf8");
  const { code, errors } = await initPair("--witness", "ann@dark3");
  assert.equal(code, 0, errors);
  assert.doesNotMatch(errors, /witness/);
  assert.match(await read(), /^ann@dark3$/m);
  assert.match((await initPair()).lines.join("\n"), /is up to date/);
  const removed = await initPair("--witness", "");
  assert.match(removed.errors, /while dark1 is down, .* add --witness HOST/);
  assert.doesNotMatch(await read(), /dark3/);
  for (const args of [["DARK2"], ["dark3", "--zookeeper", "dark4:2181", "-z", "/a"]]) {
    assert.equal((await initPair("--witness", ...args)).code, 64);
  }
});

Deno.test("init creates tokens once for a new cluster of several hosts, and none for an existing one", async () => {
  await using installation = await unpacked();
  const [tokens, conf] = [
    installation.path("conf", "tokens"),
    installation.path("conf", "flink-conf.yaml"),
  ];
  const initHosts = async (...args: string[]) => {
    const { code, errors } = await init(installation, [
      "--skip-checks",
      "localhost",
      "dark1",
      ...args,
    ]);
    assert.equal(code, 0, errors);
  };
  await initHosts();
  const created = await readFile(tokens, "utf8");
  assert.match(created, /^workers worker [0-9a-f]{64}$/m);
  assert.equal((await Deno.stat(tokens)).mode! & 0o777, 0o600);
  await initHosts("dark2");
  assert.equal(await readFile(tokens, "utf8"), created);
  assert.match(await readFile(conf, "utf8"), /^masterd\.token-file: conf\/tokens$/m);
  await initHosts("-D", "masterd.token-file=");
  await initHosts();
  assert.doesNotMatch(await readFile(conf, "utf8"), /token/);
});

fullTest("stop-cluster leaves ZooKeeper running while others use it", async () => {
  await using first = await unpacked();
  await using second = await unpacked();
  const port = freePort();
  const succeed = async (installation: Installation, ...args: string[]) => {
    const environment = { MASTERD_HOME: installation.home };
    const { code, lines, errors } = await run(installation.path("masterd"), args, { environment });
    assert.equal(code, 0, errors);
    return lines.join("\n");
  };
  const start = async (installation: Installation, options: string) => {
    // With real daemons.
    await Deno.writeTextFile(installation.path("masterd"), sourceScript());
    await succeed(
      installation,
      "init",
      "--skip-checks",
      `localhost:${freePort()}`,
      ...options.split(" "),
    );
    await succeed(installation, "start-cluster");
  };
  await start(first, `--zookeeper-port ${port} -D masterd.zookeeper.server=embedded`);
  await start(second, `--zookeeper localhost:${port} -z /two localhost:${freePort()}`);
  await succeed(second, "status", "--wait=60");
  assert.match(
    await succeed(first, "stop-cluster"),
    /keeps running for 1 other cluster: \/flink\/two\./,
  );
  await succeed(second, "status", "--wait=60");
  await succeed(second, "stop-cluster");
  {
    await using _ = await connect(`localhost:${port}`, { signal: testTimeout() });
    assert.match(await succeed(first, "stop-cluster"), /keeps running for 1 other client\./);
  }
  assert.match(await succeed(first, "stop-cluster"), /Stopping zookeeper/);
});

Deno.test("init keeps only its secrets from the user of the daemons under umask 077", async () => {
  await using installation = await unpacked();
  const script = 'umask 077 && exec "$0" init --skip-checks dark1 dark2 dark3';
  const { code, errors } = await run("sh", ["-c", script, installation.path("masterd")], {
    environment: { MASTERD_HOME: installation.home },
  });
  assert.equal(code, 0, errors);
  const modeOf = (name: string) => Deno.statSync(installation.path("conf", name)).mode! & 0o777;
  assert.deepEqual(["masters", "zoo.cfg", "tokens"].map(modeOf), [0o644, 0o644, 0o600]);
});

Deno.test("init --fence writes private templates, which check-config wants filled in", async () => {
  await using installation = await unpacked();
  const args = [
    "--skip-checks",
    "dark1",
    "dark2",
    "--fence",
    "true",
    "--watchdog",
    "--command",
    "true",
  ];
  const first = await init(installation, args);
  assert.equal(first.code, 0, first.errors);
  assert.match(first.lines.join("\n"), /needs an operator[^]*Fill in the files/);
  const path = (name: string): string => installation.path("conf", "fence", name);
  assert.deepEqual(["", "dark1"].map((name) => Deno.statSync(path(name)).mode! & 0o777), [
    0o700,
    0o600,
  ]);
  await Deno.writeTextFile(path("dark1"), "plug=1\n");
  assert.match((await init(installation, args)).lines.join("\n"), /is up to date/);
  const environment = { MASTERD_HOME: installation.home };
  const { code, errors } = await run(installation.path("masterd"), ["check-config"], {
    environment,
  });
  assert.equal(code, 78);
  assert.deepEqual(errors.match(/fence\/dark.*no value/g), ["fence/dark2: line 3 has no value"]);
});

fullTest("a repeated init keeps the saved files and the choice of their host", async () => {
  await using installation = await unpacked();
  const settingsAfter = async (...args: string[]): Promise<string[]> => {
    const { code, errors } = await init(installation, ["--skip-checks", ...args]);
    assert.equal(code, 0, errors);
    const text = await readFile(installation.path("conf", "flink-conf.yaml"), "utf8");
    return text.match(/(?<=^masterd\.jobmanager\.)files.*/gm) ?? [];
  };
  const first = ["files: /srv/a/, /srv/b", "files-from: dark2:/srv/a, /srv/b"];
  const files = ["--files", "/srv/a/", "--files", "/srv/b"];
  assert.deepEqual(await settingsAfter("dark1", "dark2", ...files, "--files-from", "dark2"), first);
  assert.deepEqual(await settingsAfter("--command", "true"), first);
  assert.match((await init(installation, ["--files-from", "dark3"])).errors, /dark3 has no master/);
  assert.deepEqual(await settingsAfter("--files-from", ""), first.slice(0, 1));
  assert.deepEqual(await settingsAfter("--files-from", "dark2"), first);
  assert.deepEqual(await settingsAfter("--files", ""), []);
});
