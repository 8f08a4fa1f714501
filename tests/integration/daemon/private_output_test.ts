import assert from "node:assert/strict";
import { inspect } from "node:util";
import { loadConfiguration } from "../../../src/config/read_configuration.ts";
import { openKeylessCollector } from "../../../src/diagnosis/collect/keyless_collector.ts";
import { clusterKeyFiles } from "../../support/daemons/cluster_key.ts";
import { closedCluster } from "../../support/daemons/tokens.ts";
import { type TestMaster, twoMasters } from "../../support/daemons/two_masters.ts";
import { fullStep } from "../../support/full_run.ts";
import { freePort } from "../../support/ports.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";

const [READER, WORKER] = ["reader-0123456789abcdef", "worker-0123456789abcdef"];
const PATHS = [
  ...["status", "status?configuration", "cluster", "cluster?zookeeper", "journal"]
    .map((name) => `/api/v1/${name}`),
  ...["/metrics", "/", "/leader", "/standby", "/ready", "/live"],
];

function request({ port }: TestMaster, path: string, token?: string): Promise<Response> {
  const headers: HeadersInit = token ? { authorization: `Bearer ${token}` } : {};
  return fetch(`http://127.0.0.1:${port}${path}`, { headers, signal: testTimeout() });
}

async function get(master: TestMaster, path: string, token?: string): Promise<string> {
  return await (await request(master, path, token)).text();
}

async function eventsUntil(master: TestMaster, wanted: string): Promise<string> {
  const { body } = await request(master, "/api/v1/events");
  let text = "";
  for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
    if ((text += chunk).includes(wanted)) break;
  }
  return text;
}

Deno.test("what checks, hooks and notify commands print is private", async ({ step }) => {
  await using cluster = await twoMasters();
  const { masters, masters: [a, b] } = cluster;
  for (const master of masters) {
    const { homeDir } = master.home;
    const tokens = `monitoring read ${READER}\nworkers worker ${WORKER}\n`;
    await Deno.writeTextFile(`${homeDir}/conf/readers`, tokens, { mode: 0o600 });
    await Deno.writeTextFile(`${homeDir}/fail`, 'echo "s3cret of $1"; exit 1');
    await master.configure(`masterd.token-file: conf/readers
masterd.jobmanager.command: sh -c 'sh fail command; exec sleep 1000'
masterd.jobmanager.check: "exec: sh -c 'test ! -e sick || sh fail check'"
masterd.jobmanager.before-start: sh -c 'test ! -e broken || sh fail hook'
masterd.notify: sh fail notify`);
  }
  a.start();
  await a.becomes("leader");
  b.start();
  await cluster.bothQueued();
  await Deno.writeTextFile(`${b.home.homeDir}/sick`, "");
  await until(() => get(b, "/api/v1/status", READER), (text) => text.includes("⟦s3cret of check⟧"));
  await Deno.writeTextFile(`${a.home.homeDir}/broken`, "");
  assert.match((await a.home.run("program", "restart")).text, /s3cret of hook/);

  await step("a token that may read shows it", async () => {
    const read = () => Promise.all(masters.map((one) => get(one, "/api/v1/status", READER)));
    await until(
      read,
      (texts) => ["hook", "notify"].every((one) => texts.join().includes(`of ${one}⟧`)),
    );
  });

  await step("no answer to another client has it", async () => {
    for (const master of masters) {
      for (const token of [undefined, WORKER, "an-invalid-token-0123"]) {
        for (const path of PATHS) {
          assert.doesNotMatch(await get(master, path, token), /s3cret/, path);
        }
      }
      assert.doesNotMatch(await eventsUntil(master, "its output: "), /s3cret/);
    }
    assert.match(await get(b, "/api/v1/status"), /its output: \[hidden \w{8}]/);
  });

  for (const command of ["status", "doctor"]) {
    await step(`${command} fetches it through ZooKeeper`, async () => {
      await until(() => a.home.run(command), ({ text }) => text.includes("⟦s3cret of check⟧"));
    });
  }

  await fullStep({ step }, "without ZooKeeper, status uses a token", async () => {
    const unreachable = `-Dhigh-availability.zookeeper.quorum=localhost:${freePort()}`;
    const timeout = "-Dhigh-availability.zookeeper.client.connection-timeout=1s";
    assert.match((await a.home.run("status", unreachable, timeout)).text, /⟦s3cret of check⟧/);
  });

  await step("other users cannot read the command's log, and masterd logs can", async () => {
    const directory = `${a.home.homeDir}/log`;
    const logs = [...Deno.readDirSync(directory)].filter(({ name }) => name.endsWith(".log"));
    assert.notEqual(logs.length, 0);
    for (const { name } of logs) assert.equal(Deno.statSync(`${directory}/${name}`).mode! & 7, 0);
    assert.match((await a.home.run("logs")).text, /s3cret of command/);
  });
});

Deno.test("in a closed cluster, a token without the key shows it", async () => {
  await using cluster = await closedCluster(
    `masterd.jobmanager.check: "exec: sh -c 'echo s3$0 of check; exit 1' cret"\n`,
  );
  cluster.master(cluster.ports[0]);
  const status = async (...dynamicProperties: string[]) => {
    const place = { confDir: cluster.path("conf"), homeDir: cluster.path(""), environment: {} };
    const { configuration } = await loadConfiguration({ ...place, dynamicProperties });
    const collector = await openKeylessCollector(configuration, new Error("no key"));
    return inspect(await collector.collect({ limitMs: 10_000, signal: testTimeout() }), {
      depth: null,
    });
  };
  await until(() => status(), (text) => text.includes("⟦s3cret of check⟧"));
  const isHidden = (text: string) => /its output: \[hidden/.test(text) && !text.includes("s3cret");
  await until(() => status("masterd.token-file=missing"), isHidden);
  // The master is still reported if it cannot be verified.
  await Deno.writeTextFile(
    cluster.path("conf/cluster.crt"),
    (await clusterKeyFiles())["cluster.crt"]!,
  );
  await until(() => status(), isHidden);
});
