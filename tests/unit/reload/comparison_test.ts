import assert from "node:assert/strict";
import { entryOfKey, type Setup } from "../../../src/config/change_needs.ts";
import { ALL_KEYS } from "../../../src/config/keys.ts";
import { readConfiguration } from "../../../src/config/read_configuration.ts";
import { parseMainFile } from "../../../src/config/sources.ts";
import { adviceFor } from "../../../src/reload/advice.ts";
import { type Change, compareSetups, compareZooCfgs } from "../../../src/reload/comparison.ts";
import { recordOf, setupOf, setupOfRecord } from "../../../src/reload/setup.ts";

const SOURCE = {
  homeDir: "/opt/m",
  confDir: "/opt/m/conf",
  environment: {},
  dynamicProperties: [],
};
const [A, B, C, D, E] = [1, 2, 3, 4, 5].map((number) => `192.0.2.${number}`);
const QUORUM = "high-availability.zookeeper.quorum";
const ID = "high-availability.cluster-id";
const STORAGE = "high-availability.storageDir";
const MAIN = {
  "high-availability": "zookeeper",
  [QUORUM]: `${A},${B},${C}`,
  [ID]: "/one",
  [STORAGE]: "/srv/state",
  "masterd.jobmanager.command": "app",
  "masterd.cluster.managed": "true",
};
const CERTIFICATE = {
  "masterd.rest.tls.cert-file": "/c.pem",
  "masterd.rest.tls.key-file": "/c.key",
};
const HTTPS = { ...CERTIFICATE, "security.ssl.rest.enabled": "true" };

function servers(...hosts: (string | undefined)[]): string {
  return hosts.map((host, index) => `server.${index + 1}=${host}:2888:3888\n`).join("");
}
const ENSEMBLE = servers(A, B, C);

/** Keys, and the texts of `masters` and `zoo.cfg`. */
type Edit = Record<string, string>;

async function setup(edit: Edit = {}, dynamicProperties: string[] = []): Promise<Setup> {
  const { masters = `${A}:8081\n${B}\n`, "zoo.cfg": zooCfg = ENSEMBLE, ...keys } = edit;
  const text = Object.entries({ ...MAIN, ...keys }).map((entry) => entry.join(": ")).join("\n");
  const mainFile = await parseMainFile({ file: "flink-conf.yaml", text });
  const loaded = await readConfiguration({ ...SOURCE, dynamicProperties, mainFile });
  assert.deepEqual(loaded.problems, []);
  return setupOf(loaded, { masters, "zoo.cfg": zooCfg }, SOURCE);
}

Deno.test("a master needs a stop for a new port only if the line is its own", async () => {
  const [before, after] = await Promise.all(
    [8082, 8083].map((port) => setup({ masters: `${A}:8081\n${A}:${port}` })),
  );
  for (const [masterPort, expected] of [[8081, "reload"], [8082, "stop"]] as const) {
    const options = { ...SOURCE, role: "master", masterHosts: [A!], masterPort } as const;
    const changes = await compareSetups(before!, after!, options);
    assert.deepEqual(changes.map(({ needs }) => needs), [expected]);
  }
});

async function compare(before: Setup, after: Setup, masterHosts = [A!, B!]): Promise<Change[]> {
  return [
    ...await compareSetups(before, after, { ...SOURCE, role: "master", masterHosts }),
    ...await compareZooCfgs(before, after),
  ];
}

Deno.test("the table has a class for each key", () => {
  assert.deepEqual(ALL_KEYS.map(({ name }) => name).filter((name) => !entryOfKey(name)), []);
});

const ROWS: readonly (readonly [what: string, needs: string, after: Edit, before?: Edit])[] = [
  ["a value in another notation", "", { [ID]: "one", "masterd.notify-timeout": "10000 ms" }],
  ["a timeout", "reload", { "masterd.notify-timeout": "3 s" }],
  ["a command with its check", "restart", {
    "masterd.jobmanager.command": "new",
    "masterd.jobmanager.ready": "80",
  }],
  ["an entry of a map", "restart", {
    "high-availability.zookeeper.client.authorization.digest": "a:b",
  }],
  ["the cluster ID", "move", { [ID]: "/two" }],
  [
    "the cluster ID of a single master",
    "stop",
    { "high-availability": "none", [ID]: "/two" },
    { "high-availability": "none" },
  ],
  ["the storage", "move", { [STORAGE]: "/srv/other" }],
  ["the mode", "stop", { "high-availability": "none" }],
  ["one server of the quorum", "restart", { [QUORUM]: `${A},${B},${D}` }],
  ["all servers of the quorum", "move", { [QUORUM]: `${D},${E}` }],
  ["the name of a server", "restart", { [QUORUM]: "127.0.0.1" }, { [QUORUM]: "localhost" }],
  ["all ports of the quorum", "stop", { [QUORUM]: `${A}:2182,${B}:2182` }],
  ["the ports for TLS", "restart", {
    [QUORUM]: `${A}:2281`,
    "masterd.zookeeper.tls.enabled": "true",
  }],
  ["the chroot", "move", { [QUORUM]: `${A},${B},${C}/x` }],
  ["the first HTTPS", "stop", HTTPS],
  ["the end of HTTPS", "stop", {}, HTTPS],
  ["a certificate without TLS", "restart", CERTIFICATE],
  ["TLS for Flink only", "restart", { "security.ssl.enabled": "true" }],
  ["the path of a certificate", "restart", { ...HTTPS, "masterd.rest.tls.cert-file": "/d" }, HTTPS],
  ["the first saved file", "stop", { "masterd.jobmanager.files": "/a" }],
  [
    "a further saved file",
    "stop",
    { "masterd.jobmanager.files": "/a, /b" },
    { "masterd.jobmanager.files": "/a" },
  ],
  [
    "one saved file less",
    "restart",
    { "masterd.jobmanager.files": "/a/" },
    { "masterd.jobmanager.files": "/a, /b" },
  ],
  ["an added master", "reload", { masters: `${A}:8081\n${B}\n${C}` }],
  ["a removed master", "reload", { masters: `${A}:8081` }],
  ["a replaced master", "reload", { masters: `${A}:8081\n${D}` }],
  ["a priority", "reload", { masters: `${A}:8081 priority=5\n${B}` }],
  ["a comment and a default port", "", { masters: `# all\n${A}\n${B}:8081` }],
  ["the port of a master", "stop", { masters: `${A}:8082\n${B}` }],
  [
    "the port of a stopped master",
    "reload",
    { masters: `${A}\n${C}:8082` },
    { masters: `${A}\n${C}` },
  ],
  ["all masters", "stop", { masters: `${C}\n${D}` }],
  ["the default port", "restart stop", { "rest.port": "8082" }],
  ["the order and comments of zoo.cfg", "", {
    "zoo.cfg": `# x\n${ENSEMBLE.split("\n").reverse().join("\n")}`,
  }],
  ["the ticks", "servers", { "zoo.cfg": `tickTime=500\n${ENSEMBLE}` }],
  ["a key named like a property of objects", "servers", {
    "zoo.cfg": `constructor=1\n${ENSEMBLE}`,
  }],
  ["a replaced server", "servers", { "zoo.cfg": servers(A, B, D) }],
  ["an added server", "servers", { "zoo.cfg": servers(A, B, C, D) }],
  ["two added servers", "stop", { "zoo.cfg": servers(A, B, C, D, E) }],
  ["a second server", "stop", { "zoo.cfg": servers(A, B) }, { "zoo.cfg": servers(A) }],
  [
    "an ensemble after the embedded server",
    "move stop",
    {},
    { "masterd.zookeeper.server": "embedded", "zoo.cfg": servers(A) },
  ],
  ["the host of the only server", "move", { "zoo.cfg": servers(B) }, { "zoo.cfg": servers(A) }],
  ["the IDs of all servers", "move", { "zoo.cfg": servers(B, C, A) }],
  ["the data directory", "move", { "zoo.cfg": `dataDir=/srv/zk\n${ENSEMBLE}` }],
  ["the port for clients", "stop", { "zoo.cfg": `clientPort=2182\n${ENSEMBLE}` }],
  ["a further port for clients", "servers", {
    "zoo.cfg": `clientPort=2181\nsecureClientPort=2281\n${ENSEMBLE}`,
  }],
  ["TLS between the servers", "stop", { "zoo.cfg": `sslQuorum=true\n${ENSEMBLE}` }],
  [
    "TLS with port unification",
    "servers",
    { "zoo.cfg": `portUnification=true\nsslQuorum=true\n${ENSEMBLE}` },
    { "zoo.cfg": `portUnification=true\n${ENSEMBLE}` },
  ],
];

Deno.test("the comparison tells what each change needs", async () => {
  for (const [what, expected, after, before] of ROWS) {
    const changes = await compare(await setup(before), await setup(after));
    assert.equal([...new Set(changes.map(({ needs }) => needs))].join(" "), expected, what);
  }
});

Deno.test("a master is renamed if its new name leads to the same machine", async () => {
  const [before, after] = [
    await setup({ masters: `localhost\n${B}` }),
    await setup({ masters: `127.0.0.1\n${B}` }),
  ];
  assert.deepEqual(await compare(before, after, ["localhost"]), [{
    name: "conf/masters",
    needs: "stop",
  }]);
});

Deno.test("the record of a daemon gives its settings, except those of -D", async () => {
  const running = await setup({ "masterd.notify-timeout": "3 s" }, [`${ID}=/other`]);
  const record = JSON.parse(JSON.stringify(recordOf(running.given, {})));
  const wanted = await setup({ [ID]: "/two" });
  const inUse = setupOfRecord(record, { wanted: wanted.given, source: SOURCE });
  assert.deepEqual(await compare(inUse, wanted), [{
    name: "masterd.notify-timeout",
    needs: "reload",
  }]);
});

async function advice(after: Edit, before: Edit = {}): Promise<string> {
  const wanted = await setup({ ...before, ...after });
  return adviceFor(await compare(await setup(before), wanted), wanted);
}

Deno.test("adviceFor() names the one command that applies all changes", async () => {
  const timeout = { "masterd.notify-timeout": "3 s" };
  const command = { ...timeout, "masterd.jobmanager.command": "new" };
  assert.match(
    await advice({ masters: `${A}\n${B}\n${C}` }),
    /needs a reload: masterd apply$/,
  );
  assert.match(await advice(timeout), /needs a reload: masterd apply$/);
  assert.match(await advice(command), /command needs a rolling restart: masterd apply$/);
  assert.match(await advice(command, { masters: A! }), /: masterd apply --stop, which/);
  const ticks = (lines: string) =>
    advice({ ...command, "zoo.cfg": `tickTime=500\n${lines}` }, { "zoo.cfg": lines });
  assert.match(await ticks(ENSEMBLE), /servers: masterd apply$/);
  assert.match(await ticks(servers(A)), /apply --stop, which .* ZooKeeper/);
  assert.match(await advice(HTTPS), /run masterd apply --stop\./);
});

Deno.test("adviceFor() moves data only while its users are stopped", async () => {
  assert.match(
    await advice({ [STORAGE]: "/srv/new state" }),
    /1. masterd stop-cluster\n.*deploy-cluster\n.*start-zookeeper-quorum\n.*state move '\/srv\/new state' -D \S+storageDir=\/srv\/state'\n.*start-cluster --wait$/,
  );
  assert.match(
    await advice({ "zoo.cfg": `dataDir=/srv/zk\n${ENSEMBLE}` }),
    /stop-cluster\n.*stop-zookeeper-quorum.*\n.*move its data.*\n.*deploy-cluster\n.*start-cluster --wait$/,
  );
  assert.match(
    await advice({ "zoo.cfg": servers(D), [QUORUM]: D! }),
    /1. Undo the change[^]*state export[^]*stop-zookeeper-quorum[^]*deploy-cluster[^]*state import/,
  );
});

Deno.test("adviceFor() allows for the state that an earlier cluster ID has left", async () => {
  assert.match(await advice({ [ID]: "/two" }), /state import \S+ +# .*older state.*--force\n/);
});

Deno.test("adviceFor() names the confirmation where the election changes", async () => {
  for (const edit of [{ [ID]: "/two" }, { "zoo.cfg": servers(B, C, A) }] as Edit[]) {
    assert.match(
      await advice(edit),
      /state import.*\n.*start-cluster --wait\n.*stays off, and run `masterd confirm-election --force`\.$/,
    );
  }
});
