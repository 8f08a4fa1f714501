import assert from "node:assert/strict";
import { dirname } from "node:path";
import { loadConfiguration } from "../../../../src/config/read_configuration.ts";
import { LiveConfiguration } from "../../../../src/reload/live_configuration.ts";
import { clusterConf } from "../../../support/daemons/masterd_home.ts";
import { TEST_TIMEOUT_MS } from "../../../support/test_timeout.ts";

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
  return {
    configure,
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
    return new Map((await master.report()).digests!.map(({ name, digest }) => [name, digest]));
  };
  const [one, other] = [await digests("1"), await digests("2")];
  return [...other.keys()].filter((name) => one.get(name) !== other.get(name));
}

Deno.test("report() has the digests that masters of other releases compare with theirs", async () => {
  await using master = await daemon(".command: app conf/a\n.ready: 80\n.cool-down: 60 s", {
    a: "1\n",
  });
  assert.deepEqual((await master.report()).digests, [
    { name: "masterd.jobmanager.command", digest: "6bc04a" },
    { name: "masterd.jobmanager.ready", digest: "45e7ae" },
    { name: "conf/a", digest: "6b86b2" },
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

Deno.test("report() does not depend on secrets", async () => {
  for (
    const words of [
      "--password x%",
      "--requirepass 'x %'",
      "DB_PASS=x%",
      "-px%",
      "-a x%",
      "-u ann:x%",
      "db://ann:x%@db",
      "ann:x%@tcp",
      "-c 'db --token x%'",
      "-c 'db -p x%'",
      "--password-file conf/plain",
      "conf/private conf/a.env conf/a.yaml",
    ]
  ) {
    const files = {
      plain: "%",
      private: "%",
      "a.env": "A=%",
      "a.yaml": "secret: |\n  %\napi_key: %",
    };
    assert.deepEqual(await differing(`.command: app ${words}`, files), [], words);
  }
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
