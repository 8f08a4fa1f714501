import assert from "node:assert/strict";
import { basename, dirname } from "node:path";
import { loadConfiguration } from "../../../../src/config/read_configuration.ts";
import { LiveConfiguration } from "../../../../src/reload/live_configuration.ts";
import { clusterConf } from "../../../support/daemons/masterd_home.ts";
import { TEST_TIMEOUT_MS } from "../../../support/test_timeout.ts";
import { until } from "../../../support/until.ts";

type Files = Record<string, string>;

/** In `lines`, a leading dot stands for masterd.jobmanager, and HOME for the installation. */
async function daemon(lines: string, files: Files = {}) {
  const homeDir = await Deno.makeTempDir();
  const source = { homeDir, confDir: `${homeDir}/conf`, environment: {}, dynamicProperties: [] };
  const write = async (name: string, text: string) => {
    const path = `${source.confDir}/${name}`;
    await Deno.mkdir(dirname(path), { recursive: true });
    await Deno.chmod(dirname(path), 0o755);
    await Deno.writeTextFile(path, text);
    await Deno.chmod(path, name === "private" ? 0o640 : 0o644);
  };
  const configure = (lines: string) => {
    const text = lines.replace(/^\./gm, "masterd.jobmanager.").replaceAll("HOME", homeDir);
    return write("flink-conf.yaml", clusterConf("localhost:2181", "20 s", text));
  };
  await configure(lines);
  for (const [name, text] of Object.entries(files)) await write(name, text);
  const live = await LiveConfiguration.open(await loadConfiguration(source), {
    role: "master",
    source,
  });
  live.drift.useKey(new Uint8Array(32));
  return {
    configure,
    write,
    drift: live.drift,
    reload: () => live.reload(new AbortController().signal),
    report: async () => (await live.drift.report(TEST_TIMEOUT_MS))!,
    [Symbol.asyncDispose]: () => Deno.remove(homeDir, { recursive: true }),
  };
}

/** The names whose digests depend on the digit that replaces `%`. */
async function differing(lines: string, files: Files = {}): Promise<string[]> {
  const digests = async (digit: string) => {
    await using master = await daemon(
      lines.replaceAll("%", digit),
      JSON.parse(JSON.stringify(files).replaceAll("%", digit)),
    );
    return new Map(
      (await master.report()).keyedDigests!.items.map(({ name, digest }) => [name, digest]),
    );
  };
  const [one, other] = [await digests("1"), await digests("2")];
  return [...other.keys()].filter((name) => one.get(name) !== other.get(name));
}

Deno.test("report() has the digests that masters of other releases compare with theirs", async () => {
  await using master = await daemon(".command: app conf/a\n.cool-down: 60 s", {
    a: "1\n",
  });
  assert.deepEqual((await master.report()).keyedDigests!.items, [
    { name: "masterd.jobmanager.command", digest: "e8d4e1" },
    { name: "conf/a", digest: "6213ec" },
  ]);
});

Deno.test("report() reflects the arguments next to a secret, and named files", async () => {
  assert.deepEqual(await differing(".command: app --password x -p 8%"), [
    "masterd.jobmanager.command",
  ]);
  const files = { a: "password x\nproxy_pass %", b: "%", "d/c": "%", other: "%" };
  const lines = ".command: sh -c 'app --file=conf/a <HOME/conf/b'\n.before-start: load ./conf/d";
  assert.deepEqual(await differing(lines, files), ["conf/a", "conf/b", "conf/d/c"]);
});

Deno.test("report() reflects changes after words that look like the name of a secret", async () => {
  for (const words of ["/opt/valkey-%/run", "--password x%", "-p x%", "db://ann:x%@db"]) {
    assert.deepEqual(await differing(`.command: app ${words}`), ["masterd.jobmanager.command"]);
  }
  const files = { "valkey.conf": "%", "keycloak/a": "auth_basic %" };
  assert.deepEqual(
    await differing(".command: app --valkey-config conf/valkey.conf conf/keycloak", files),
    ["conf/valkey.conf", "conf/keycloak/a"],
  );
});

Deno.test("report() does not depend on secret files", async () => {
  const names = ["private", "a.env", "tls.key", "htpasswd", "secrets/db", "tokens"];
  const files = Object.fromEntries([...names, "plain"].map((name) => [name, "%"]));
  const command = `.command: app --password-file conf/plain conf/${names.join(" conf/")}`;
  assert.deepEqual(await differing(command, files), []);
});

Deno.test("report() has no digest that can be calculated without the key", async () => {
  await using master = await daemon(".command: app conf/a", { a: "password" });
  const { keyedDigests } = await master.report();
  master.drift.useKey(new Uint8Array(32).fill(1));
  const other = JSON.stringify(await master.report());
  const values = [keyedDigests!.keyId, ...keyedDigests!.items.map(({ digest }) => digest)];
  assert.deepEqual(values.map((value) => other.includes(value)), [false, false, false]);
});

Deno.test("report() names any setting that waits for a restart, also in masterd.secrets-dir", async () => {
  const lines = "masterd.secrets-dir: conf/secrets\ns3.access-key: a\nheartbeat.timeout:";
  await using master = await daemon(`${lines} 60 s`, { "secrets/s3.secret-key": "one" });
  const names = async () => (await master.report()).unapplied.map(({ name }) => name).sort();
  assert.deepEqual(await names(), []);
  await master.configure(`${lines} 1 min\nrest.bind-port: 9000-9001`);
  assert.deepEqual(await names(), ["rest.bind-port"]);
  await master.write("secrets/s3.secret-key", "another");
  assert.deepEqual(await names(), ["rest.bind-port", "s3.secret-key"]);
});

Deno.test("report() does not depend on the settings of one host, saved files or ignored names", async () => {
  const lines = `.command: HOME/app conf/own conf/saved
.ready: http://host%:80/ready
.address: host%:80
.virtual-ip: 10.0.0.9/24 on eth%
.files: conf/saved
.before-start: join %
env.log.dir: log%
masterd.drift.ignore: masterd.jobmanager.before-start, conf/own`;
  assert.deepEqual(await differing(lines, { own: "%", saved: "%" }), []);
});

Deno.test("report() and filesChecksum() follow masterd.drift.paths without a reload", async () => {
  await using master = await daemon(".command: app", { "../etc/a": "1", "../etc/own": "1" });
  await master.configure(
    ".command: app\nmasterd.drift.paths: HOME/etc/, HOME/conf\nmasterd.drift.ignore: HOME/etc/own",
  );
  const { keyedDigests, unapplied } = await until(master.report, ({ isStale }) => !isStale);
  assert.deepEqual(keyedDigests!.paths!.map(({ name }) => basename(name)), ["etc", "a"]);
  // A peer without the setting compares these.
  assert.deepEqual(keyedDigests!.items.map(({ name }) => name), ["masterd.jobmanager.command"]);
  assert.deepEqual(unapplied, []);
  const before = await master.drift.filesChecksum();
  await master.write("../etc/a", "22");
  await until(() => master.drift.filesChecksum(), (checksum) => checksum !== before);
  for (const path of ["etc/app", "/", "/etc/..", "/etc/*.conf"]) {
    await master.configure(`masterd.drift.paths: ${path}`);
    assert.deepEqual((await master.report()).unapplied, [
      { name: "masterd.drift.paths", needs: "correction" },
    ]);
  }
});

Deno.test("report() says what each change on disk needs, also that of a secret", async () => {
  await using master = await daemon(".command: app --password a");
  const needs = async () => (await master.report()).unapplied.map(({ needs }) => needs);
  await master.configure(".command: [app, --password, a]\n.cool-down: 60 s");
  assert.deepEqual(await needs(), []);
  await master.configure(".command: app --password b\n.cool-down: 5 s");
  assert.deepEqual(await needs(), ["restart", "reload"]);
  await master.reload();
  assert.deepEqual(await needs(), ["restart"]);
  await master.configure("masterd.drift.ignore: command");
  assert.deepEqual(await needs(), ["correction"]);
});

Deno.test("report() of a master names a misspelled key of the workers", async () => {
  await using master = await daemon("masterd.taskmanager.command: app");
  await master.configure("masterd.taskmanager.comand: app");
  assert.deepEqual((await master.report()).unapplied, [
    { name: "masterd.taskmanager.command", needs: "spelling" },
  ]);
});

Deno.test("report() says that it is stale until a slow test of the servers has ended", async () => {
  await using master = await daemon("", { "zoo.cfg": "" });
  const disk = Promise.withResolvers<void>();
  const { stat } = Deno;
  using stack = new DisposableStack();
  stack.defer(() => Deno.stat = stat);
  Deno.stat = (path) =>
    `${path}`.endsWith("/zoo.cfg") ? disk.promise.then(() => stat(path)) : stat(path);
  assert.equal((await master.report()).isStale, true);
  disk.resolve();
  await until(master.report, ({ isStale }) => !isStale);
});
