import assert from "node:assert/strict";
import { ENVIRONMENT_VARIABLES } from "../../../src/config/environment.ts";
import type { Key } from "../../../src/config/key.ts";
import { lookUpKey } from "../../../src/config/key_lookup.ts";
import { KEYS } from "../../../src/config/keys.ts";
import { NAMES_WITHOUT_EFFECT } from "../../../src/config/keys_without_effect.ts";
import { processorMs } from "../../support/processor_time.ts";

const ALL: readonly Key<unknown>[] = Object.values(KEYS);

Deno.test("KEYS contains each name once", () => {
  const names = ALL.flatMap(({ name, otherNames = [], foreignNames = [], oldNames = [] }) => [
    name,
    ...otherNames,
    ...foreignNames,
    ...oldNames,
  ]);
  assert.deepEqual(names.toSorted(), [...new Set(names)].toSorted());
  assert.deepEqual(names.filter((name) => NAMES_WITHOUT_EFFECT.includes(name)), []);
});

Deno.test("KEYS has a valid default and a description for each key", () => {
  for (const key of ALL) {
    if (key.default !== undefined) key.parse(key.default, { homeDir: "/opt/masterd" });
    assert.match(key.description, /^[A-Z].*\.$/, key.name);
  }
});

Deno.test("ENVIRONMENT_VARIABLES contains every variable that sets a key", () => {
  for (const { environment } of ALL) {
    if (environment !== undefined) assert.ok(ENVIRONMENT_VARIABLES.includes(environment));
  }
});

const FLINK_DEFAULTS: [keyof typeof KEYS, string][] = [
  ["highAvailability", "NONE"],
  ["clusterId", "/default"],
  ["jobmanagerPort", "0"],
  ["root", "/flink"],
  ["sessionTimeout", "60 s"],
  ["connectionTimeout", "15 s"],
  ["acl", "open"],
  ["rpcPort", "6123"],
  ["restPort", "8081"],
  ["heartbeatInterval", "10 s"],
  ["heartbeatTimeout", "50 s"],
  ["registrationMaxTimeout", "30 s"],
  ["registrationErrorDelay", "10 s"],
  ["registrationRefusedDelay", "30 s"],
  ["shutdownTimeout", "30 s"],
  ["logMax", "10"],
];

Deno.test("KEYS has Flink's defaults", () => {
  for (const [name, text] of FLINK_DEFAULTS) assert.equal(KEYS[name].default, text, name);
});

const OLD_NAMES: [string, string][] = [
  ["recovery.mode", "high-availability"],
  ["high-availability.zookeeper.path.namespace", "high-availability.cluster-id"],
  ["recovery.zookeeper.path.namespace", "high-availability.cluster-id"],
  ["high-availability.zookeeper.storageDir", "high-availability.storageDir"],
  ["recovery.zookeeper.storageDir", "high-availability.storageDir"],
  ["recovery.jobmanager.port", "high-availability.jobmanager.port"],
  ["recovery.zookeeper.quorum", "high-availability.zookeeper.quorum"],
  ["recovery.zookeeper.path.root", "high-availability.zookeeper.path.root"],
  [
    "recovery.zookeeper.client.session-timeout",
    "high-availability.zookeeper.client.session-timeout",
  ],
  [
    "recovery.zookeeper.client.connection-timeout",
    "high-availability.zookeeper.client.connection-timeout",
  ],
  ["web.port", "rest.port"],
  ["jobmanager.web.port", "rest.port"],
  ["web.address", "rest.bind-address"],
  ["jobmanager.web.address", "rest.bind-address"],
  ["fs.hdfs.hadoopconf", "env.hadoop.conf.dir"],
  ["taskmanager.maxRegistrationDuration", "taskmanager.registration.timeout"],
];

for (const [old, current] of OLD_NAMES) {
  Deno.test(`lookUpKey() recognizes ${old} as an old name`, () => {
    const meaning = lookUpKey(old);
    assert.ok(meaning.kind === "known" && meaning.isDeprecated);
    assert.equal(meaning.name, current);
  });
}

Deno.test("lookUpKey() accepts both names of the high-availability mode", () => {
  for (const name of ["high-availability", "high-availability.type"]) {
    const meaning = lookUpKey(name);
    assert.ok(meaning.kind === "known" && !meaning.isDeprecated);
    assert.equal(meaning.name, "high-availability");
  }
});

Deno.test("lookUpKey() recognizes Flink's keys without effect", () => {
  const names = [
    "high-availability.zookeeper.path.jobgraphs",
    "high-availability.zookeeper.client.retry-wait",
    "jobmanager.memory.process.size",
    "taskmanager.numberOfTaskSlots",
    "parallelism.default",
    "state.checkpoints.dir",
    "env.java.opts.jobmanager",
    "blob.server.port",
  ];
  for (const name of names) assert.equal(lookUpKey(name).kind, "without effect", name);
});

Deno.test("lookUpKey() reports none of Flink's own keys as unknown", async () => {
  const file = new URL("flink_keys.txt", import.meta.url);
  const names = (await Deno.readTextFile(file)).trim().split("\n");
  assert.ok(names.length > 1000);
  assert.deepEqual(names.filter((name) => lookUpKey(name).kind === "unknown"), []);
});

Deno.test("lookUpKey() recognizes the key prefixes that Flink passes to other programs", () => {
  const names = [
    "metrics.reporter.prom.factory.class",
    "metrics.reporter.prom.port",
    "env.java.home",
    "env.MY_VARIABLE",
    "flink.hadoop.dfs.replication",
    "security.ssl.rest.keystore",
    "containerized.master.env.LD_LIBRARY_PATH",
    "s3.fast.upload",
    "fs.s3a.attempts.maximum",
    "s3.sse.type",
    "fs.azure.account.key.name.blob.core.windows.net",
    "state.backend.rocksdb.localdir",
  ];
  for (const name of names) assert.equal(lookUpKey(name).kind, "without effect", name);
});

const SLIPS: [string, string | undefined][] = [
  ["high-availability.zookeeper.quorom", "high-availability.zookeeper.quorum"],
  ["high-availability.clusterid", "high-availability.cluster-id"],
  ["High-Availability", "high-availability"],
  ["rest.prot", "rest.port"],
  ["masterd.jobmanager.comand", "masterd.jobmanager.command"],
  ["masterd.jobmanager.stop-grce", "masterd.jobmanager.stop-grace"],
  ["masterd.jobmanager.on-leader-change", "masterd.taskmanager.on-leader-change"],
  ["masterd.zookeeper.ticktime", "masterd.zookeeper.tick-time"],
  ["masterd.log-size", "masterd.command.log-size"],
  ["masterd.taskmanager.grace", "masterd.taskmanager.stop-grace"],
  ["masterd.jobmanager.grace", "masterd.jobmanager.stop-grace"],
  ["masterd.tick-time", "masterd.zookeeper.tick-time"],
  ["jobmanager.command", "masterd.jobmanager.command"],
  ["high-availability.zookeper.quorum", "high-availability.zookeeper.quorum"],
  ["high_availability.zookeeper.quorum", "high-availability.zookeeper.quorum"],
  ["high-availability-zookeeper-quorum", "high-availability.zookeeper.quorum"],
  ["HIGH_AVAILABILITY_STORAGEDIR", "high-availability.storageDir"],
  ["high-availability.storage-dir", "high-availability.storageDir"],
  ["rest_port", "rest.port"],
  ["zookeeper.quorum", "high-availability.zookeeper.quorum"],
  ["cluster-id", "high-availability.cluster-id"],
  ["env.pid", "env.pid.dir"],
  ["env.log.levl", "env.log.level"],
  ["env.ssh.opt", "env.ssh.opts"],
  ["s3.acces-key", "s3.access-key"],
  ["fs.s3a.endpont", "fs.s3a.endpoint"],
  ["Taskmanager.NumberOfTaskSlots", "taskmanager.numberOfTaskSlots"],
  ["something.else.entirely", undefined],
];

for (const [slip, nearest] of SLIPS) {
  Deno.test(`lookUpKey() suggests for ${slip}: ${nearest ?? "nothing known"}`, () => {
    assert.deepEqual(lookUpKey(slip), { kind: "unknown", nearest });
  });
}

Deno.test("lookUpKey() finds the nearest of 20,000 unknown keys without a noticeable delay", () => {
  const beginnings = [
    "something.unknown.",
    "high-availability.zookeeper.client.",
    "masterd.jobmanager.",
    "rest.",
    "x",
  ];
  const start = processorMs();
  for (let index = 0; index < 20_000; index++) {
    lookUpKey(`${beginnings[index % beginnings.length]}key-${index}`);
  }
  // Ten times the usual duration; comparing each key with every name took more than ten seconds.
  assert.ok(processorMs() - start < 5000);
});
