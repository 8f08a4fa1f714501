/** What the reports say if ZooKeeper answers late. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect as connectTcp, createServer } from "node:net";
import { pipeline } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, Permission } from "#zookeeper";
import { loadConfiguration } from "../../../../src/config/read_configuration.ts";
import { collectStatus } from "../../../../src/diagnosis/cluster_status.ts";
import { ClusterCollector } from "../../../../src/diagnosis/collect/cluster_collector.ts";
import { collectEverything } from "../../../../src/diagnosis/collect/doctor_collector.ts";
import { electionLayout } from "../../../../src/election/layout.ts";
import { clusterConf, MasterdHome } from "../../../support/daemons/masterd_home.ts";
import { freePorts } from "../../../support/ports.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { until } from "../../../support/until.ts";
import { ZooKeeperServer } from "../../../support/zookeeper_server.ts";
import { quickKind } from "../../../support/zookeeper_kind.ts";

Deno.test("ZooKeeper answers late", async ({ step }) => {
  await using server = await ZooKeeperServer.start({
    kind: quickKind,
    maxSessionTimeoutMs: 60_000,
  });
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": clusterConf(server.address, "60 s"),
    "conf/masters": `localhost:${freePorts(1)[0]}\n`,
    "conf/workers": "",
  });
  const { homeDir } = home;
  const loaded = await loadConfiguration({
    homeDir,
    confDir: `${homeDir}/conf`,
    environment: {},
    dynamicProperties: [],
  });
  const { masters } = electionLayout("/flink/cluster_one");
  {
    await using zk = await connect(server.address, { signal: testTimeout() });
    await zk.createPath(masters);
    await zk.setAcl(masters, [
      { permissions: Permission.read, id: { scheme: "world", id: "anyone" } },
    ]);
  }
  await using collector = await ClusterCollector.open(loaded.configuration, {
    signal: testTimeout(),
  });
  const snapshot = await until(
    () => collector.collect({ limitMs: 5000, signal: testTimeout() }),
    ({ election }) => election.kind === "seen",
  );
  /** Doctor has seen the election, but its own session gets no answer. It checks the storage after that failure. */
  const examine = async (afterFailure: () => void) => {
    server.freeze();
    try {
      return await collectEverything(loaded, {
        homeDir,
        zookeeperHome: undefined,
        collecting: Promise.resolve(snapshot),
        openStorage: () => Promise.resolve(void afterFailure()),
        signal: testTimeout(),
      });
    } finally {
      server.resume();
    }
  };

  await step("a patient caller waits for a server that has granted a session", async () => {
    server.freeze();
    const [status] = await Promise.all([
      collectStatus(collector, { isPatient: true, signal: testTimeout() }),
      // Longer than the first time limit of the status.
      sleep(6000).then(() => server.resume()),
    ]);
    assert.equal(status.snapshot.election.kind, "seen");
  });

  await step("doctor repeats the checks that have had no answer", async () => {
    const { election, omissions } = await examine(() => server.resume());
    assert.ok(election.kind === "seen");
    assert.deepEqual(election.refusals, [{ act: "create in", path: masters }]);
    assert.deepEqual(omissions, []);
  });

  await step("doctor names the checks that it could not make", async () => {
    const { omissions } = await examine(() => {});
    assert.match(
      `${omissions}`,
      /permissions.* were not fully checked \(no answer in time\)/,
    );
  });
});

Deno.test("a patient caller waits for the session of a server that says that it serves", async () => {
  await using server = await ZooKeeperServer.start({
    kind: quickKind,
    maxSessionTimeoutMs: 60_000,
  });
  const { hostname, port } = new URL(`tcp://${server.address}`);
  // The first question for the state follows the start at once, and the second one the failure of the first read.
  let questions = 0;
  await using front = createServer((client) => {
    client.on("error", () => {}).once("data", (first) => {
      if (first.toString().startsWith("srvr")) {
        questions++;
        return void client.resume().end("Zookeeper version: 3.9.5\nMode: standalone\n");
      }
      if (questions < 2) return void client.resume();
      const target = connectTcp({ host: hostname, port: Number(port) });
      target.write(first);
      pipeline(client, target, client, () => {});
    });
  }).listen(0, "127.0.0.1");
  await once(front, "listening", { signal: testTimeout() });
  const address = `127.0.0.1:${(front.address() as AddressInfo).port}`;
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": clusterConf(address, "60 s"),
    "conf/masters": `localhost:${freePorts(1)[0]}\n`,
    "conf/workers": "",
  });
  const { homeDir } = home;
  const { configuration } = await loadConfiguration({
    homeDir,
    confDir: `${homeDir}/conf`,
    environment: {},
    dynamicProperties: [],
  });
  await using collector = await ClusterCollector.open(configuration, { signal: testTimeout() });
  const options = { limitMs: 5000, isPatient: true, signal: testTimeout() };
  assert.equal((await collector.collect(options)).election.kind, "seen");
});
