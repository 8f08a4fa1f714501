import assert from "node:assert/strict";
import { join } from "node:path";
import { parseEntryNames } from "../../../../src/config/values/entry_list.ts";
import type { Environment } from "../../../../src/config/environment.ts";
import { lookUpKey } from "../../../../src/config/key_lookup.ts";
import { isEntryName } from "../../../../src/state/entry.ts";
import { TestDirectory } from "../../../support/test_directory.ts";
import { load, problemsOf, warningsOf } from "../../../support/conf_dir.ts";

const CLUSTER = `high-availability: zookeeper
high-availability.zookeeper.quorum: localhost:2181
high-availability.cluster-id: /one
`;
const ON_DISK = `${CLUSTER}high-availability.storageDir: /state\n`;
const ON_S3 = `${CLUSTER}high-availability.storageDir: s3://bucket/state\n`;

Deno.test("loadConfiguration() has defaults for all state settings", async () => {
  const loaded = await load(ON_DISK);
  const { storage, state, tokenFile } = loaded.configuration;
  assert.deepEqual(warningsOf(loaded), []);
  assert.deepEqual(state, {
    history: 3,
    required: [],
    maxBytes: 256 * 1024 * 1024,
    collectGraceMs: 3_600_000,
    recoverTimeoutMs: 10_000,
  });
  assert.equal(storage.timeoutMs, 30_000);
  assert.deepEqual([storage.s3.pathStyle, storage.s3.endpoint], [false, undefined]);
  assert.deepEqual(storage.hdfs.nameNodes, []);
  assert.equal(tokenFile, undefined);
});

Deno.test("loadConfiguration() reads every state key", async () => {
  const loaded = await load(`${ON_DISK}masterd.state:
  history: 1
  required: [checkpoint, "topology.v2", checkpoint]
  max-size: 1 kb
  collect-grace: 0 s
  recover-timeout: 2 s
masterd.storage.timeout: 5 s
masterd.token-file: conf/token
`);
  const { state, storage, tokenFile } = loaded.configuration;
  assert.deepEqual(warningsOf(loaded), []);
  assert.deepEqual(state, {
    history: 1,
    required: ["checkpoint", "topology.v2"],
    maxBytes: 1024,
    collectGraceMs: 0,
    recoverTimeoutMs: 2000,
  });
  assert.equal(storage.timeoutMs, 5000);
  assert.equal(tokenFile, join(loaded.configuration.confDir, "token"));
});

Deno.test("loadConfiguration() accepts both names of the S3 keys", async () => {
  for (
    const [access, secret, style, region] of [
      ["s3.access-key", "s3.secret-key", "s3.path.style.access", "s3.endpoint.region"],
      ["s3.access.key", "s3.secret.key", "s3.path-style-access", "s3.region"],
    ]
  ) {
    const loaded = await load(
      `${ON_S3}s3.endpoint: http://minio:9000/\n${region}: here\n${access}: A\n${secret}: S\n${style}: true\n`,
    );
    assert.deepEqual(loaded.warnings, []);
    assert.deepEqual(loaded.configuration.storage.s3, {
      endpoint: "http://minio:9000",
      region: "here",
      accessKey: "A",
      secretKey: "S",
      sessionToken: undefined,
      pathStyle: true,
      credentialsFile: undefined,
      profile: undefined,
      isFips: undefined,
      encryption: undefined,
    });
  }
});

Deno.test("loadConfiguration() falls back to the environment variables of AWS and Hadoop", async () => {
  const environment = {
    AWS_ACCESS_KEY_ID: "EA",
    AWS_SECRET_ACCESS_KEY: "ES",
    AWS_SESSION_TOKEN: "ET",
    AWS_DEFAULT_REGION: "default",
    AWS_REGION: "region",
    AWS_ENDPOINT_URL: "http://any:1",
    AWS_ENDPOINT_URL_S3: "http://s3:1",
    HADOOP_CONF_DIR: "/etc/hadoop",
    HADOOP_USER_NAME: "flink",
  };
  const ambient = await load(ON_S3, { environment });
  assert.deepEqual(warningsOf(ambient), []);
  const { s3 } = ambient.configuration.storage;
  assert.deepEqual([s3.accessKey, s3.secretKey, s3.sessionToken], ["EA", "ES", "ET"]);
  assert.deepEqual([s3.region, s3.endpoint], ["region", "http://s3:1"]);
  const written = await load(
    `${ON_S3}s3.access-key: A\ns3.secret-key: S\ns3.region: written\n`,
    { environment },
  );
  const { s3: own } = written.configuration.storage;
  assert.deepEqual([own.accessKey, own.secretKey, own.sessionToken], ["A", "S", undefined]);
  assert.equal(own.region, "written");
  const onHdfs = `${CLUSTER}high-availability.storageDir: webhdfs://node:9870/flink\n`;
  const { hdfs } = (await load(onHdfs, { environment })).configuration.storage;
  assert.deepEqual([hdfs.confDir, hdfs.user], ["/etc/hadoop", "flink"]);
});

Deno.test("loadConfiguration() ignores variables of AWS and Hadoop without such storage", async () => {
  const environment = { AWS_ENDPOINT_URL: "no URL at all", HADOOP_USER_NAME: "flink" };
  const { configuration, settings, warnings } = await load(ON_DISK, { environment });
  assert.deepEqual(warnings, []);
  assert.equal(configuration.storage.hdfs.user, undefined);
  assert.ok(settings.every(({ origin }) => !origin.includes("environment")));
});

Deno.test("loadConfiguration() shows no secret from any source", async () => {
  const loaded = await load(`${ON_S3}s3.access-key: hunter1\n`, {
    dynamicProperties: ["s3.secret-key=hunter2"],
  });
  const ambient = await load(ON_S3, {
    environment: {
      AWS_ACCESS_KEY_ID: "hunter3",
      AWS_SECRET_ACCESS_KEY: "hunter4",
      AWS_SESSION_TOKEN: "hunter5",
    },
  });
  for (const { settings, warnings } of [loaded, ambient]) {
    assert.doesNotMatch(JSON.stringify([settings, warnings]), /hunter/);
    assert.match(JSON.stringify(settings), /"s3.secret-key","value":"\*+"/);
  }
  const problems = await problemsOf(load(
    `${ON_S3}s3.access-key: A\ns3.secret-key: "hunter 6"\ns3.endpoint: http://a:hunter7@b\n`,
  ));
  assert.equal(problems.length, 2);
  assert.doesNotMatch(problems.join(), /hunter/);
});

Deno.test("loadConfiguration() refuses one half of a key pair, and requires both if none is set", async () => {
  assert.match(
    (await problemsOf(
      load(`${ON_S3}s3.access-key: A\n`, { environment: { AWS_SECRET_ACCESS_KEY: "ES" } }),
    )).join(),
    /s3.secret-key: is missing, but s3.access-key/,
  );
  assert.match(warningsOf(await load(ON_S3)).join(), /AWS_ACCESS_KEY_ID/);
  assert.deepEqual(
    warningsOf(await load(ON_DISK, { environment: { AWS_ACCESS_KEY_ID: "EA" } })),
    [],
  );
});

Deno.test("loadConfiguration() reads name nodes, and warns about unused ones", async () => {
  const nodes = "masterd.storage.hdfs.namenodes: one:9870, [::1]:9871\n";
  const loaded = await load(
    `${CLUSTER}high-availability.storageDir: hdfs:///flink\n${nodes}`,
  );
  assert.deepEqual(warningsOf(loaded), []);
  assert.deepEqual(loaded.configuration.storage.hdfs.nameNodes, [
    { host: "one", port: 9870 },
    { host: "::1", port: 9871 },
  ]);
  assert.match(warningsOf(await load(ON_DISK + nodes)).join(), /without an hdfs:\/\/ storageDir/);
});

Deno.test("loadConfiguration() warns about state settings without high availability", async () => {
  const loaded = await load("masterd.state.required: checkpoint\n");
  assert.match(warningsOf(loaded).join(), /required: has no effect without high-availability: zoo/);
});

const REFUSED = [
  "masterd.state.history: 0",
  "masterd.state.history: many",
  "masterd.state.required: a/b",
  "masterd.state.required: .hidden",
  "masterd.state.max-size: 0 b",
  "masterd.state.recover-timeout: 0 s",
  "masterd.storage.timeout: 0 s",
  "masterd.storage.hdfs.namenodes: one",
  "s3.endpoint: ftp://host",
  "s3.endpoint: http://host/path",
  "s3.path.style.access: maybe",
];

for (const line of REFUSED) {
  Deno.test(`loadConfiguration() refuses ${line}`, async () => {
    const problems = await problemsOf(load(`${ON_DISK}${line}\n`));
    assert.equal(problems.length, 1, problems.join("\n"));
    assert.ok(problems[0]!.startsWith(`conf/flink-conf.yaml:5: ${line.split(":")[0]}: `));
  });
}

Deno.test("parseEntryNames() follows the same rule as src/state", () => {
  const names = ["a", "A.b_c-9", "x".repeat(200), "x".repeat(201), ".a", "a b", "ä", "a/b", "-a"];
  for (const name of names) {
    let isTaken = true;
    try {
      parseEntryNames(name);
    } catch {
      isTaken = false;
    }
    assert.equal(isTaken, isEntryName(name), name);
  }
});

Deno.test("lookUpKey() suggests the right name for a misspelled S3 key", () => {
  assert.deepEqual(lookUpKey("s3.secretkey"), { kind: "unknown", nearest: "s3.secret-key" });
  assert.equal(lookUpKey("s3.upload.min.part.size").kind, "without effect");
});

const s3Of = async (text: string, environment: Environment = {}) =>
  (await load(ON_S3 + text, { environment })).configuration.storage.s3;

Deno.test("a configured profile precedes keys in the environment, and these the default file", async () => {
  await using home = await TestDirectory.create();
  const file = await home.write(".aws/credentials", "", { mode: 0o600 });
  const sourceOf = async (text: string, environment: Environment) => {
    const { accessKey, credentialsFile, profile } = await s3Of(text, {
      HOME: home.path(),
      ...environment,
    });
    return [accessKey, credentialsFile, profile].filter(Boolean);
  };
  const keys = { AWS_ACCESS_KEY_ID: "me", AWS_SECRET_ACCESS_KEY: "s", AWS_PROFILE: "a" };
  assert.deepEqual(await sourceOf("masterd.storage.s3.profile: b", keys), [file, "b"]);
  assert.deepEqual(await sourceOf("", keys), ["me"]);
  assert.deepEqual(await sourceOf("", { AWS_PROFILE: "a" }), [file, "a"]);
  assert.deepEqual(await sourceOf("", { AWS_SHARED_CREDENTIALS_FILE: home.path("x") }), [
    home.path("x"),
  ]);
});

Deno.test("Hadoop's settings for the bucket override the general ones", async () => {
  const s3 = await s3Of(`s3.endpoint: general.example
s3.session-token: general
fs.s3a.connection.ssl.enabled: false
fs.s3a.bucket.bucket.endpoint: own.example:9000
fs.s3a.bucket.bucket.access.key: me
fs.s3a.bucket.bucket.secret.key: s
fs.s3a.bucket.other.endpoint: other.example`);
  assert.deepEqual(
    [s3.endpoint, s3.accessKey, s3.sessionToken],
    ["http://own.example:9000", "me", undefined],
  );
});

Deno.test("encryption has Hadoop's names, and an unsupported one is a warning", async () => {
  const kms = await s3Of("fs.s3a.server-side-encryption-algorithm: SSE-KMS\ns3.encryption.key: k");
  assert.deepEqual(kms.encryption, { algorithm: "aws:kms", keyId: "k" });
  for (const algorithm of ["CSE-KMS", "SSE-C"]) {
    const loaded = await load(`${ON_S3}s3.encryption.algorithm: ${algorithm}`);
    assert.match(warningsOf(loaded).join(), /does not ask the S3 server to encrypt/);
  }
});

Deno.test("HDFS uses the Kerberos login unless it has a token file", async () => {
  const text =
    `${CLUSTER}high-availability.storageDir: hdfs://nn/state\nsecurity.kerberos.login.keytab: /k\n`;
  assert.equal((await load(text)).configuration.storage.hdfs.kerberos?.keytab, "/k");
  const loaded = await load(`${text}masterd.storage.hdfs.delegation-token-file: /t`);
  assert.equal(loaded.configuration.storage.hdfs.kerberos, undefined);
  assert.match(warningsOf(loaded).join(), /is used instead of the keytab/);
});
