import assert from "node:assert/strict";
import { connect, Permission } from "#zookeeper";
import { electionLayout } from "../../../../src/election/layout.ts";
import { SHORT_SESSION_MS } from "../../../support/daemons/local_cluster.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { freePorts } from "../../../support/ports.ts";
import { until } from "../../../support/until.ts";
import { ZooKeeperEnsemble } from "../../../support/zookeeper_ensemble.ts";
import { clusterConf, MasterdHome, PUBLISHED } from "../../../support/daemons/masterd_home.ts";
import { workerCluster } from "../../../support/daemons/status.ts";
import { doctor, doctorFinds, namesOf } from "../../../support/daemons/doctor.ts";
import { quickCluster } from "../quick_cluster.ts";
import { fullTest } from "../../../support/full_run.ts";

const TICK = "masterd.zookeeper.tick-time: 500 ms\n";

fullTest("doctor reports a missing server, and then a lost quorum", async () => {
  await using ensemble = await ZooKeeperEnsemble.start();
  const [port] = freePorts(1) as [number];
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": clusterConf(ensemble.address, "4 s", TICK),
    "conf/masters": `localhost:${port}\n`,
    "conf/workers": "",
  });
  await home.start("jobmanager").waitForLine(PUBLISHED);
  const [follower] = await ensemble.followers();
  await follower!.kill();
  const missing = await doctorFinds({ home }, "servers-missing");
  assert.match(missing.findings[0]!.sentence, /^1 of 3 ZooKeeper servers does not serve: /);
  const other = ensemble.servers.find(({ pid }) => pid !== undefined);
  await other!.kill();
  const last = ensemble.servers.find(({ pid }) => pid !== undefined)!;
  await until(() => last.fourLetterWord("srvr"), (answer) => !answer.includes("Mode: "));
  const lost = await doctor({ home });
  assert.match(
    lost.verdict.sentence,
    /^ZooKeeper has no quorum: of 3 servers \S+ runs without a maj/,
  );
  assert.deepEqual([lost.code, namesOf(lost)], [1, ["no-quorum"]]);
});

Deno.test("doctor reports missing ZooKeeper permissions for the election", async () => {
  await using cluster = await workerCluster();
  await using zk = await connect(cluster.server.address, { signal: testTimeout() });
  const { latch, masters } = electionLayout("/flink/cluster_one");
  const nobody = [{ permissions: Permission.all, id: { scheme: "digest", id: "admin:none" } }];
  const readOnly = [{ permissions: Permission.read, id: { scheme: "world", id: "anyone" } }];
  await zk.createPath(latch);
  await zk.createPath(masters);
  await zk.setAcl(latch, nobody);
  await zk.setAcl(masters, readOnly);
  const { code, verdict, facts } = await doctor(cluster);
  assert.deepEqual([code, verdict.name], [1, "wrong-acl"]);
  const { election } = facts;
  const refusals = election.kind === "seen" ? election.refusals ?? [] : [];
  assert.deepEqual(refusals.map(({ act, path }) => `${act} ${path}`).sort(), [
    `create in ${latch}`,
    `create in ${masters}`,
    `list ${latch}`,
  ]);
  // The attempt had no effect.
  assert.deepEqual((await zk.getChildren(masters)).children, []);
});

fullTest("doctor reports a clock change on a running master", async () => {
  await using cluster = await quickCluster({
    sessionTimeout: `${SHORT_SESSION_MS} ms`,
    conf: TICK,
  });
  const [name] = cluster.names;
  const offset = `${cluster.home.homeDir}/offset`;
  await Deno.writeTextFile(offset, "+0");
  const words = [
    "env",
    `LD_PRELOAD=${await libfaketime()}`,
    `FAKETIME_TIMESTAMP_FILE=${offset}`,
    "FAKETIME_NO_CACHE=1",
    "FAKETIME_DONT_FAKE_MONOTONIC=1",
  ];
  const port = String(cluster.ports[0]);
  const master = cluster.home.startBy(words, "jobmanager", "-h", "localhost", "-r", port);
  await master.waitForLine(PUBLISHED);
  assert.ok(!namesOf(await doctor(cluster)).includes("clock-jump"));
  await Deno.writeTextFile(offset, "-10800");
  const jumped = await doctorFinds(cluster, "clock-jump");
  const { sentence } = jumped.findings.find(({ name }) => name === "clock-jump")!;
  assert.equal(sentence, `Clocks were set: the clock of master ${name} back by 3.0 h`);
  assert.ok(namesOf(jumped).includes("clocks-apart"));
  // Leadership does not depend on the wall clock.
  assert.doesNotMatch(master.text, /leadership lost/);
});

/** The libfaketime of Debian, for any architecture. */
async function libfaketime(): Promise<string> {
  for await (const { name } of Deno.readDir("/usr/lib")) {
    const path = `/usr/lib/${name}/faketime/libfaketime.so.1`;
    if (await Deno.stat(path).then(() => true, () => false)) return path;
  }
  throw new Error("Debian's package libfaketime is missing");
}
