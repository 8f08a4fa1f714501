import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { appendFile, readFile, rename } from "node:fs/promises";
import { connect } from "#zookeeper";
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

Deno.test("init replaces its own files, but never a change by the user", async () => {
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
  assert.match(second.lines.at(-3)!, /^Wrote masters, workers in /);
  const masters = await read("masters");
  assert.match(masters, /^localhost:\d+ priority=7$/m);
  assert.doesNotMatch(await read("workers"), /^\w/m);
  const third = await init(installation, [...args, "--command", "true"]);
  assert.equal(third.code, 1);
  assert.match(third.errors, /your changes to flink-conf\.yaml in .* would be lost/);
  assert.deepEqual([await read("flink-conf.yaml"), await read("masters")], [edited, masters]);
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

Deno.test("init suggests a witness for two hosts, and lists one only while it is named", async () => {
  await using installation = await unpacked();
  const initPair = (...args: string[]) =>
    init(installation, ["--skip-checks", "dark1", "dark2", ...args]);
  const read = () => readFile(installation.path("conf", "witnesses"), "utf8");
  const { code, errors } = await initPair("--witness", "ann@dark3");
  assert.equal(code, 0, errors);
  assert.doesNotMatch(errors, /witness/);
  assert.match(await read(), /^ann@dark3$/m);
  assert.match((await initPair()).errors, /while dark1 is down, .* add --witness HOST/);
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

Deno.test("stop-cluster leaves ZooKeeper running while others use it", async () => {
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
