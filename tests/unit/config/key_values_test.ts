import assert from "node:assert/strict";
import { dirname } from "node:path";
import { ConfigError } from "../../../src/base/config_error.ts";
import { loadConfiguration } from "../../../src/config/read_configuration.ts";
import type { Environment } from "../../../src/config/environment.ts";
import { load, problemsOf, warningsOf, withConfDir } from "../../support/conf_dir.ts";

Deno.test("jobmanager.web.address is an old name of rest.bind-address", async () => {
  const loaded = await load("jobmanager.web.address: 127.0.0.1\n");
  const { address, bindAddress } = loaded.configuration.rest;
  assert.deepEqual([address, bindAddress], [undefined, "127.0.0.1"]);
  assert.match(
    warningsOf(loaded).join(),
    /is deprecated; write rest.bind-address$/,
  );
});

for (const key of ["rest.port", "web.port", "jobmanager.web.port"]) {
  Deno.test(`${key} may be a range`, async () => {
    const { rest } = (await load(`${key}: 8081-8090\n`)).configuration;
    assert.equal(rest.port, 8081);
    assert.equal(rest.portRange?.text, "8081-8090");
  });
}

const LEVELS: [string, string][] = [
  ["TRACE", "debug"],
  ["ALL", "debug"],
  ["Debug", "debug"],
  ["WARN", "warn"],
  ["FATAL", "error"],
  ["OFF", "off"],
];

for (const [text, level] of LEVELS) {
  Deno.test(`env.log.level ${text} means ${level}`, async () => {
    assert.equal((await load(`env.log.level: ${text}\n`)).configuration.env.logLevel, level);
  });
}

Deno.test("env.log.max 0 keeps no rotated log file", async () => {
  assert.equal((await load("env.log.max: 0\n")).configuration.env.logMax, 0);
});

const ON_HDFS = "high-availability.storageDir: hdfs:///flink\n";

Deno.test("env.hadoop.conf.dir is the Hadoop configuration unless another setting names one", async () => {
  const confDirOf = async (text: string, environment: Environment = {}) =>
    (await load(ON_HDFS + text, { environment })).configuration.storage.hdfs.confDir;
  assert.equal(await confDirOf("env.hadoop.conf.dir: /etc/hadoop/a\n"), "/etc/hadoop/a");
  assert.equal(await confDirOf("fs.hdfs.hadoopconf: /etc/hadoop/a\n"), "/etc/hadoop/a");
  const HADOOP_CONF_DIR = "/etc/hadoop/b";
  assert.equal(await confDirOf("env.hadoop.conf.dir: /a\n", { HADOOP_CONF_DIR }), HADOOP_CONF_DIR);
  const both = "env.hadoop.conf.dir: /a\nmasterd.storage.hdfs.conf-dir: /c\n";
  assert.equal(await confDirOf(both, { HADOOP_CONF_DIR }), "/c");
});

Deno.test("env.hadoop.conf.dir is not checked unless storage needs it", async () => {
  const loaded = await load("env.hadoop.conf.dir: $HADOOP_HOME/etc/hadoop\n");
  assert.deepEqual(loaded.warnings, []);
  const setting = loaded.settings.find(({ key }) => key === "env.hadoop.conf.dir");
  assert.equal(setting?.hasEffect, false);
  assert.match(
    (await problemsOf(load(`${ON_HDFS}env.hadoop.conf.dir: $HADOOP_HOME/etc/hadoop\n`))).join(),
    /^conf\/flink-conf.yaml:2: env.hadoop.conf.dir: "\$HADOOP_HOME\/etc\/hadoop" is taken literally/,
  );
});

for (const prefix of ["s3a.", "fs.s3a."]) {
  Deno.test(`${prefix}* is read as s3.*, which takes precedence`, async () => {
    const text = `high-availability.storageDir: s3://bucket/state
${prefix}access.key: A
${prefix}secret.key: S
${prefix}session.token: T
${prefix}endpoint: http://minio:9000
${prefix}endpoint.region: here
${prefix}path.style.access: TRUE
`;
    const expected = {
      endpoint: "http://minio:9000",
      region: "here",
      accessKey: "A",
      secretKey: "S",
      sessionToken: "T",
      pathStyle: true,
      credentialsFile: undefined,
      profile: undefined,
      isFips: undefined,
      encryption: undefined,
    };
    const loaded = await load(text);
    assert.deepEqual(warningsOf(loaded), []);
    assert.deepEqual(loaded.configuration.storage.s3, expected);
    assert.deepEqual(warningsOf(await load(`s3.access-key: A\n${text}`)), []);
    const other = await load(`s3.access-key: B\n${text}`);
    assert.deepEqual(other.configuration.storage.s3, { ...expected, accessKey: "B" });
    assert.match(warningsOf(other).join(), /access.key: is ignored, because s3.access-key is set/);
    assert.doesNotMatch(JSON.stringify(loaded.settings), /"[AST]"/);
  });
}

const PATHS = [
  "env.log.dir",
  "env.pid.dir",
  "high-availability.storageDir",
  "masterd.token-file",
  "masterd.storage.hdfs.conf-dir",
  "masterd.storage.hdfs.delegation-token-file",
];

for (const key of PATHS) {
  Deno.test(`${key} refuses unexpanded shell variables, and creates nothing`, async () => {
    const environment = { HOME: "/home/ann" };
    await withConfDir({ "flink-conf.yaml": `${key}: ~/x\n` }, async (confDir) => {
      const source = { confDir, homeDir: dirname(confDir), environment };
      for (const dynamicProperties of [[], [`${key}=$HOME/x`]]) {
        const loading = loadConfiguration({ ...source, dynamicProperties });
        await assert.rejects(loading, (error: ConfigError) => {
          const place = dynamicProperties.length === 0 ? "conf/flink-conf.yaml:1" : "-D";
          const text = dynamicProperties.length === 0 ? "~/x" : "$HOME/x";
          assert.ok(error.message.startsWith(`${place}: ${key}: "${text}" is`), error.message);
          return error.message.endsWith("; write /home/ann/x");
        });
      }
      assert.deepEqual([...Deno.readDirSync(dirname(confDir))].map(({ name }) => name), ["conf"]);
    });
  });
}

Deno.test("FLINK_LOG_DIR and FLINK_PID_DIR refuse unexpanded shell variables", async () => {
  const environment = { HOME: "/home/ann", FLINK_LOG_DIR: "~/log", FLINK_PID_DIR: "%h/run" };
  const problems = await problemsOf(load("", { environment }));
  assert.deepEqual(problems.map((problem) => problem.split(": ", 2).join(" ")).toSorted(), [
    "environment FLINK_LOG_DIR env.log.dir",
    "environment FLINK_PID_DIR env.pid.dir",
  ]);
});

const LISTEN_ADDRESSES: [string, string, string][] = [
  ["rest.address", "0.0.0.0", "localhost"],
  ["jobmanager.rpc.address", "0.0.0.0", "localhost"],
  ["taskmanager.host", "'::'", "localhost"],
  ["high-availability.zookeeper.quorum", "0.0.0.0:2182", "localhost:2182"],
];

for (const [key, value, correct] of LISTEN_ADDRESSES) {
  Deno.test(`${key} warns about ${value} and accepts it`, async () => {
    const isOfAddress = (warning: string) => warning.includes("an address to listen on");
    const [warning, ...others] = warningsOf(await load(`${key}: ${value}\n`)).filter(isOfAddress);
    assert.deepEqual(others, []);
    assert.match(
      warning!,
      new RegExp(`^conf/flink-conf.yaml:1: ${key}: .* is an address to listen`),
    );
    assert.ok(warning!.endsWith(` or on a single machine ${correct}`), warning);
    assert.ok(!warningsOf(await load(`${key}: ${correct}\n`)).some(isOfAddress));
  });
}

Deno.test("rest.bind-address and jobmanager.bind-host accept a wildcard address", async () => {
  const text = "rest.bind-address: 0.0.0.0\njobmanager.bind-host: '::'\n";
  assert.deepEqual((await load(text)).warnings, []);
});

Deno.test("loadConfiguration() limits the list of unknown keys, with misspelled ones first", async () => {
  const lines = Array.from({ length: 1000 }, (_, index) => `my.own.setting.number.${index}: 1\n`);
  const warnings = warningsOf(await load(`${lines.join("")}rest.prot: 1\n`));
  assert.ok(warnings.length < 30);
  assert.match(warnings[0]!, /yaml:1001: rest.prot: unknown key, .*; did you mean rest.port\?$/);
  assert.match(warnings.at(-1)!, /^conf\/flink-conf.yaml: 981 more unknown keys are ignored$/);
});
