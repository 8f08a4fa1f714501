/** What masters report about their next start and their next connection. */
import assert from "node:assert/strict";
import { createAuthority, createCertificate } from "../../support/certificates.ts";
import { clusterConf, MasterdHome, PUBLISHED } from "../../support/daemons/masterd_home.ts";
import { twoMasters } from "../../support/daemons/two_masters.ts";
import { firstOrAll, fullTest } from "../../support/full_run.ts";
import { freePorts } from "../../support/ports.ts";
import { canMount, smallFileSystem } from "../../support/private_mount.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { loadConfiguration } from "../../../src/config/read_configuration.ts";
import { startNeeds } from "../../../src/diagnosis/preflight/start_needs.ts";
import { StartCheck } from "../../../src/reload/drift/start_check.ts";

const CAPABILITIES = "-dac_override,-dac_read_search";
/** Makes the modes of files apply to root, too. */
const UNPRIVILEGED = Deno.uid() === 0
  ? ["setpriv", `--bounding-set=${CAPABILITIES}`, `--inh-caps=${CAPABILITIES}`]
  : [];

function shows(port: number, path: string, pattern: RegExp): Promise<string> {
  return until(
    async () =>
      await (await fetch(`http://127.0.0.1:${port}${path}`, { signal: testTimeout() })).text(),
    (text) => pattern.test(text),
    { intervalMs: 300 },
  );
}

Deno.test("a file that a master can no longer read reaches status, metrics and notifications", async () => {
  await using cluster = await twoMasters({ sessionTimeout: "60 s" });
  const { masters: [a, b], shared } = cluster;
  for (const master of [a, b]) {
    await Deno.writeTextFile(`${master.home.homeDir}/conf/own`, "a".repeat(32), { mode: 0o600 });
    await Deno.writeTextFile(`${master.home.homeDir}/conf/app.sh`, "exec sleep 999");
    await master.configure(
      `masterd.jobmanager.command: sh conf/app.sh\nmasterd.notify: tee -a ${shared}/events`,
    );
    master.start(UNPRIVILEGED, "-Dmasterd.token-file=conf/own");
    await master.becomes(master === a ? "leader" : "standby");
  }
  await Deno.chmod(`${b.home.homeDir}/conf/own`, 0);
  await shows(a.port, "/metrics", /masterd_finding\{name="restart-would-fail"/);
  const { code, text } = await a.home.run("status");
  assert.match(text, new RegExp(`warning: .*token file .*may not read it .*:${b.port}`, "m"));
  assert.equal(code, 1);
  await until(
    () => Deno.readTextFile(`${shared}/events`),
    (text) => /"warning".*"restart-would-fail"/.test(text),
  );
  await Deno.chmod(`${b.home.homeDir}/conf/own`, 0o600);
  await shows(a.port, "/api/v1/cluster", /All is well/);

  for (const name of firstOrAll(1, ["flink-conf.yaml", "masters", "app.sh"])) {
    await Deno.chmod(`${a.home.homeDir}/conf/${name}`, 0);
    await shows(
      a.port,
      "/api/v1/status?configuration",
      new RegExp(`"unusable":\\["[^"]*cannot read \\S+/${name}:`),
    );
    await Deno.chmod(`${a.home.homeDir}/conf/${name}`, 0o644);
  }
});

fullTest(
  "the certificates for ZooKeeper are reported before they expire, until they are renewed",
  async () => {
    const [port, zkPort] = freePorts(2) as [number, number];
    const tls = ["enabled: true", "ca-file: ca.pem", "cert-file: own.pem", "key-file: own.key"]
      .map((line) => `masterd.zookeeper.tls.${line}\n`).join("");
    await using home = await MasterdHome.create({
      "conf/flink-conf.yaml": clusterConf(`localhost:${zkPort}`, "30 s", tls),
      "conf/masters": `localhost:${port}\n`,
      "conf/workers": "",
    });
    await Deno.writeTextFile(
      `${home.homeDir}/conf/zoo.cfg`,
      `server.1=localhost\nsecureClientPort=${zkPort}\nssl.clientAuth=none\n` +
        `ssl.keyStore.location=${home.homeDir}/server.pem\n`,
    );
    const issuer = await createAuthority(`${home.homeDir}/ca`);
    const issue = async (name: string, days: number) => {
      const { certFile, keyFile } = await createCertificate(`${home.homeDir}/${name}`, {
        issuer,
        ageDays: 365,
        days,
      });
      await Deno.writeFile(certFile, await Deno.readFile(keyFile), { append: true });
    };
    for (const name of ["server", "own"]) await issue(name, 10);
    home.start("zookeeper", "--peer-id", "1");
    await home.start("jobmanager", "--host", "localhost", "--webui-port", `${port}`).waitForLine(
      PUBLISHED,
    );
    await shows(port, "/metrics", /masterd_finding\{name="certificate-expiring"/);
    const { code, text } = await home.run("status");
    assert.match(text, /warning: .*own.pem expires at .*ZooKeeper server localhost expires at/m);
    assert.equal(code, 0, text);
    assert.match((await home.run("check-config")).text, /own.pem expires at/);
    await issue("own", -1);
    await shows(port, "/api/v1/cluster", /would fail: .*own.pem expired at/);
    for (const name of ["server", "own"]) await issue(name, 365);
    await shows(port, "/api/v1/cluster", /"name":"well"/);
  },
);

Deno.test({
  name: "a volume of its own below ZooKeeper's directory is measured (needs mounts)",
  ignore: !canMount,
  async fn() {
    const [port, zkPort] = freePorts(2) as [number, number];
    await using home = await MasterdHome.create({
      "conf/flink-conf.yaml": clusterConf(`localhost:${zkPort}`, "30 s"),
      "conf/masters": `localhost:${port}\n`,
      "conf/zoo.cfg": `server.1=localhost\nclientPort=${zkPort}\n`,
    });
    const directory = `${home.homeDir}/state/zookeeper-1`;
    await Deno.mkdir(directory, { recursive: true });
    home.startBy(smallFileSystem(directory, "10m").prefix, "jobmanager", "--webui-port", `${port}`);
    await shows(port, "/api/v1/status", /state\/zookeeper-1","condition":"almost-full"/);
  },
});

Deno.test("the certificate for the storage is reported before it expires", async () => {
  const tls = ["ca-file: ca.pem", "cert-file: own.pem", "key-file: own.key"]
    .map((line) => `masterd.storage.tls.${line}\n`).join("");
  const storage = `high-availability.storageDir: swebhdfs://localhost/state\n${tls}`;
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": clusterConf("localhost:1", "30 s", storage),
  });
  const { homeDir } = home;
  const issuer = await createAuthority(`${homeDir}/ca`);
  await createCertificate(`${homeDir}/own`, { issuer, ageDays: 365, days: 10 });
  const source = { homeDir, confDir: `${homeDir}/conf`, environment: {}, dynamicProperties: [] };
  const { configuration } = await loadConfiguration(source);
  const { expiring } = await new StartCheck(startNeeds(configuration)).run();
  assert.match(`${expiring}`, /own.pem expires at/);
});
