import assert from "node:assert/strict";
import { connect, joinPath } from "#zookeeper";
import { encodeLeaderInformation } from "../../../../src/election/leader_format.ts";
import { candidatePrefix } from "../../../../src/election/latch_order.ts";
import { electionLayout } from "../../../../src/election/layout.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { PlainHttpServer } from "../../../support/plain_http_server.ts";
import { until } from "../../../support/until.ts";
import { MasterdHome, PUBLISHED } from "../../../support/daemons/masterd_home.ts";
import { runStatus, workerCluster } from "../../../support/daemons/status.ts";
import { doctor, doctorFinds, namesOf } from "../../../support/daemons/doctor.ts";
import { type LocalCluster, SHORT_SESSION_MS } from "../../../support/daemons/local_cluster.ts";
import { quickCluster } from "../quick_cluster.ts";
import { fullTest } from "../../../support/full_run.ts";

const TICK = "masterd.zookeeper.tick-time: 500 ms\n";
const LAYOUT = electionLayout("/flink/cluster_one");

function session({ server }: LocalCluster) {
  return connect(server.address, { signal: testTimeout() });
}

Deno.test("doctor distinguishes no master, a healthy cluster, and a leader that does not answer", async () => {
  await using cluster = await workerCluster({
    sessionTimeout: `${SHORT_SESSION_MS} ms`,
    conf: TICK,
  });
  const [first, second] = cluster.names;
  const nobody = await doctor(cluster);
  assert.deepEqual([nobody.code, namesOf(nobody)], [1, ["no-masters"]]);
  const long = ["-D", "high-availability.zookeeper.client.session-timeout=10 s"];
  const port = String(cluster.ports[0]);
  const leader = cluster.home.start("jobmanager", "--host", "localhost", "-r", port, ...long);
  await leader.waitForLine(PUBLISHED);
  cluster.master(cluster.ports[1]);
  cluster.worker();
  assert.equal((await runStatus(cluster, "--wait", "60")).code, 0);
  const well = await doctor(cluster, second);
  assert.deepEqual([well.code, well.isWell, namesOf(well)], [0, true, ["well"]]);
  assert.match(
    well.verdict.sentence,
    new RegExp(`^All is well: ${first} \\(epoch \\d+\\) leads but runs no command, and one`),
  );
  assert.equal(
    well.prospect?.sentence,
    `${second} can take over; before it in the queue: ${first}`,
  );
  const text = await cluster.home.run("doctor");
  assert.equal(text.code, 0);
  assert.deepEqual(text.text.split("\n"), [
    `The service is up on ${first}`,
    `ok: ${well.verdict.sentence}`,
    `  what to do: ${well.verdict.advice}`,
    `failover: If the master ${first} fails, ${second} can take over; all masters run on one machine`,
    `note: ${first} and ${second} would not start after a reboot; run masterd install-units`,
  ]);
  assert.equal((await doctor(cluster, first)).prospect?.name, "leads");

  await leader.kill();
  const silent = await doctor(cluster, first);
  assert.deepEqual([silent.code, silent.verdict.name], [1, "leader-silent"]);
  assert.match(silent.verdict.sentence, new RegExp(`${first} \\(epoch \\d+\\), does not answer`));
  assert.equal(silent.prospect?.name, "silent");
});

Deno.test("doctor reports a candidate other than masterd that blocks the queue or leads", async () => {
  await using cluster = await quickCluster();
  const [name] = cluster.names;
  await using zk = await session(cluster);
  await zk.createPath(LAYOUT.latch);
  const node = joinPath(LAYOUT.latch, candidatePrefix(crypto.randomUUID()));
  const curator = new TextEncoder().encode("curator");
  const persistent = `${node}0000000000`;
  await zk.create(persistent, curator);
  await zk.create(node, curator, { mode: "ephemeralSequential" });
  cluster.master(cluster.ports[0]);
  await until(() => zk.exists(LAYOUT.latch), (stat) => stat?.numChildren === 3);
  const forEver = await doctor(cluster, name);
  assert.deepEqual([forEver.code, forEver.verdict.name], [1, "zombie-latch"]);
  assert.match(forEver.verdict.sentence, /curator .* is a persistent node/);
  assert.equal(forEver.verdict.advice, `Delete the node: masterd znode delete ${persistent}`);
  assert.equal(forEver.prospect?.name, "stuck");

  await zk.delete(persistent);
  const stranger = await doctor(cluster, name);
  assert.equal(stranger.verdict.name, "zombie-latch");
  assert.match(
    stranger.verdict.sentence,
    /curator .* belongs to session 0x\w+, which is not masterd/,
  );

  await zk.createPath(LAYOUT.connectionInfo.replace(/\/[^/]*$/, ""));
  const information = { address: "http://flink:8081", leaderSessionId: crypto.randomUUID() };
  await zk.create(LAYOUT.connectionInfo, encodeLeaderInformation(information), {
    mode: "ephemeral",
  });
  const foreign = await doctor(cluster, name);
  assert.ok(namesOf(foreign).includes("foreign-leader") && !namesOf(foreign).includes("no-leader"));
  assert.equal(foreign.prospect?.name, "in-turn");
  await zk.setData(LAYOUT.connectionInfo, new TextEncoder().encode("not Java"));
  const damaged = await doctor(cluster);
  assert.equal(damaged.verdict.name, "leader-unreadable");
});

fullTest(
  "doctor, status, check-config and the log report Flink in the queue, and what to do",
  async () => {
    await using cluster = await quickCluster();
    await cluster.leader(cluster.ports[0]);
    await using zk = await session(cluster);
    // Like Flink's candidate: a node of Curator's LeaderLatch without data.
    const node = joinPath(LAYOUT.latch, candidatePrefix(crypto.randomUUID()));
    const { path } = await zk.create(node, new Uint8Array(), { mode: "ephemeralSequential" });
    await cluster.master(cluster.ports[1]).waitForLine((line) =>
      line.includes("high-availability.cluster-id: another program, for example Flink") &&
      line.includes(path)
    );
    const { findings } = await doctorFinds(cluster, "foreign-candidates");
    const finding = findings.find(({ name }) => name === "foreign-candidates")!;
    assert.ok(finding.sentence.includes(path), finding.sentence);
    assert.match(finding.advice!, /give one of them another high-availability\.cluster-id/);
    assert.match(
      (await cluster.home.run("status")).text,
      /warning: Another program, for example Flink/,
    );
    const check = await cluster.home.run("check-config", "--online");
    assert.match(check.text, /cluster-id: another program, for example Flink, uses the ID/);
  },
);

fullTest("doctor reports two clusters with the same ID", async () => {
  await using cluster = await quickCluster();
  await using other = await MasterdHome.create({
    "conf/flink-conf.yaml": await Deno.readTextFile(`${cluster.home.homeDir}/conf/flink-conf.yaml`),
    "conf/masters": `localhost:${cluster.ports[1]}\n`,
    "conf/workers": "",
  });
  await Deno.writeTextFile(`${cluster.home.homeDir}/conf/masters`, `${cluster.names[0]}\n`);
  await cluster.leader(cluster.ports[0]);
  other.start("jobmanager");
  const here = await doctorFinds(cluster, "unlisted-masters");
  assert.match(
    here.findings[0]!.sentence,
    new RegExp(`^${cluster.names[1]} takes part in the election`),
  );
  const there = await doctor({ home: other });
  assert.deepEqual([there.code, there.verdict.name], [1, "merged-clusters"]);
  assert.match(
    there.verdict.sentence,
    /two clusters use the id \/cluster_one, or conf\/masters is/,
  );
});

fullTest(
  "doctor reports a failing command, and its master's cool-down while another leads",
  async () => {
    const conf = `masterd.jobmanager.command: ["sleep", "1000"]
masterd.jobmanager.restart-delay: 50 ms
masterd.jobmanager.restart-attempts: 3
masterd.jobmanager.cool-down: 60 s
`;
    await using cluster = await quickCluster({ conf });
    const [first] = cluster.names;
    const port = String(cluster.ports[0]);
    const failing = ["-D", 'masterd.jobmanager.command=["sh", "-c", "exit 3"]'];
    cluster.home.start("jobmanager", "--host", "localhost", "-r", port, ...failing);
    const alone = await doctorFinds(cluster, "command-failing");
    assert.match(alone.verdict.sentence, new RegExp(`fails on ${first} \\(.*exit code 3\\)$`));
    await cluster.leader(cluster.ports[1]);
    const cooling = await doctorFinds(cluster, "cooling-down", first);
    assert.equal(cooling.prospect?.name, "cooling-down");
    assert.ok(!namesOf(cooling).includes("command-failing"));
  },
);

fullTest("doctor reports masters of different versions", async () => {
  const peer = PlainHttpServer.start(() => Promise.resolve({ status: 200, body: standby() }));
  await using _ = peer;
  await using cluster = await quickCluster({
    masters: ([port]) => `localhost:${port}\n127.0.0.1:${peer.port}\n`,
  });
  function standby(): string {
    const node = { host: "127.0.0.1", webuiPort: peer.port, pid: 1, version: "9.9.9" };
    const connection = { kind: "connected" };
    const leader = null;
    const clusterId = "/cluster_one";
    return JSON.stringify({ node, clusterId, role: "standby", leader, connection, workers: [] });
  }
  await cluster.leader(cluster.ports[0]);
  const { findings, code } = await doctor(cluster);
  const sentence = findings.find(({ name }) => name === "different-versions")?.sentence;
  assert.match(sentence ?? "", /9\.9\.9 on 127\.0\.0\.1:\d+$/);
  assert.equal(code, 1);
});
