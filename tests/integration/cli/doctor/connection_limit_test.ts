import assert from "node:assert/strict";
import { freePorts } from "../../../support/ports.ts";
import { RawZooKeeper } from "../../../support/raw_zookeeper.ts";
import { ZooKeeperServer } from "../../../support/zookeeper_server.ts";
import { clusterConf, MasterdHome, PUBLISHED } from "../../../support/daemons/masterd_home.ts";
import { doctor, namesOf } from "../../../support/daemons/doctor.ts";
import { firstOrAll } from "../../../support/full_run.ts";

const LIMIT = 5;

/** Opens connections until the server accepts no more from this host. */
async function takeAllConnections(port: number): Promise<Disposable> {
  const clients = new DisposableStack();
  for (let isFull = false; !isFull;) {
    const opened = await RawZooKeeper.open(port, { timeoutMs: 60_000 }).catch(() => undefined);
    if (opened !== undefined) clients.use(opened.client);
    isFull = opened === undefined;
  }
  return clients;
}

for (const kind of firstOrAll(1, ["apache", "embedded"] as const)) {
  Deno.test(`doctor reports that ${kind} ZooKeeper refuses the leader's connection after a restart`, async () => {
    await using server = await ZooKeeperServer.start({
      kind,
      maxSessionTimeoutMs: 60_000,
      settings: { maxClientCnxns: LIMIT },
    });
    const [port] = freePorts(1) as [number];
    const settings = "masterd.zookeeper.tick-time: 500 ms\n";
    await using home = await MasterdHome.create({
      "conf/flink-conf.yaml": clusterConf(server.address, "5 s", settings),
      "conf/masters": `localhost:${port}\n`,
      "conf/workers": "",
      "conf/zoo.cfg": `tickTime=500\nclientPort=${server.port}\nserver.1=127.0.0.1\n`,
    });
    const master = home.start("jobmanager");
    await master.waitForLine(PUBLISHED);
    // The other clients reconnect faster.
    master.signal("SIGSTOP");
    await server.restart();
    {
      using _ = await takeAllConnections(server.port);
      master.signal("SIGCONT");
      await master.waitForLine("leadership lost");
      const diagnosis = await doctor({ home });
      assert.match(
        diagnosis.verdict.sentence,
        /^ZooKeeper accepts no more connections from this host: server 127\.0\.0\.1:\d+ closes them/,
      );
      assert.match(diagnosis.verdict.advice!, /raise maxClientCnxns .* in conf\/zoo\.cfg/);
      assert.deepEqual([diagnosis.code, namesOf(diagnosis)], [1, ["connection-limit"]]);
      const status = await home.run("quorum-status");
      assert.equal(status.code, 1);
      assert.match(status.text, /at limit +127\.0\.0\.1:\d+: it closes new connections/);
      assert.match(
        status.text,
        /Server 1 \(127\.0\.0\.1\) accepts no more connections from this host/,
      );
    }
    const from = master.lines.length;
    await master.waitForLine(PUBLISHED, { from });
  });
}
