import assert from "node:assert/strict";
import { connect, joinPath } from "#zookeeper";
import { LocalCluster, type LocalClusterOptions } from "../../support/daemons/local_cluster.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { PlainHttpServer } from "../../support/plain_http_server.ts";
import { until } from "../../support/until.ts";
import { SilentServer } from "../../support/silent_server.ts";
import { runStatus, statusJson } from "../../support/daemons/status.ts";
import { fullTest } from "../../support/full_run.ts";
import { quickKind } from "../../support/zookeeper_kind.ts";

const MASTERS = "/flink/cluster_one/masterd/masters";

/** With the default timeouts for sessions and workers, which no stall of a busy machine exceeds. */
function clusterWithWorker(options: LocalClusterOptions = {}): Promise<LocalCluster> {
  const conf = "cluster.registration.error-delay: 50 ms\n";
  const files = { "conf/workers": "localhost\n" };
  return LocalCluster.create({ server: { kind: quickKind }, files, conf, ...options });
}

Deno.test("status follows a cluster from its start to its end", async ({ step }) => {
  await using cluster = await clusterWithWorker();
  const [first, second] = cluster.names;
  const masterOn = (index: 0 | 1) => cluster.masters.get(cluster.ports[index])!;

  await step(
    "--wait returns once the cluster has started, and status then shows the leader",
    async () => {
      const nobody = await runStatus(cluster);
      assert.equal(nobody.code, 1);
      assert.deepEqual(nobody.errors, [
        `masterd: critical: No master is running: ${first} does not answer (Connection refused) ` +
        `and ${second} does not answer (Connection refused)`,
      ]);
      const waiting = cluster.home.start("status", "--wait", "60", "--roles");
      await cluster.start();
      assert.equal((await waiting.ends()).code, 0, waiting.text);
      assert.deepEqual(waiting.lines.map(({ text }) => text), [
        `localhost\t${cluster.ports[0]}\tleader`,
        `localhost\t${cluster.ports[1]}\tstandby`,
      ]);

      const { code, masters, leader: known } = await statusJson(cluster);
      assert.equal(code, 0);
      assert.deepEqual(masters.map(({ role, pid }) => [role, pid === masterOn(0).pid]), [
        ["leader", true],
        ["standby", false],
      ]);
      assert.deepEqual([known?.port, known?.epoch], [cluster.ports[0], masters[0]?.epoch]);
      const { out } = await runStatus(cluster);
      assert.match(out.at(-1)!, /leads \(epoch \d+\); workers: 1 registered, 1 expected$/);
      assert.match(out[1]!, /^failover: If the master .* fails, .* can take over/);

      const other = await runStatus(cluster, "-z", "/cluster_two");
      assert.equal(other.code, 1);
      assert.match(
        other.errors[1]!,
        /is not there \(a master of the cluster \/cluster_one answers/,
      );
    },
  );

  await step("it reports a frozen leader, until that resumes", async () => {
    masterOn(0).signal("SIGSTOP");
    const frozen = await statusJson(cluster, "--wait", "0.1");
    masterOn(0).signal("SIGCONT");
    assert.equal(frozen.code, 75);
    assert.equal(frozen.masters[0]?.role, "unreachable");
    assert.ok(frozen.problems.some(({ message }) => message.includes("no answer in time")));
    const { code, masters } = await statusJson(cluster, "--wait", "60");
    assert.equal(code, 0);
    assert.deepEqual(masters.map(({ role }) => role).sort(), ["leader", "standby"]);
  });

  await step("--watch prints a line for each change until it is interrupted", async () => {
    const watching = cluster.home.start("status", "--watch");
    await watching.waitForLine(`${first} leads`);
    assert.equal((await cluster.home.run("switchover")).code, 0);
    await watching.waitForLine(`${second} leads`);
    watching.signal("SIGINT");
    assert.equal((await watching.ends()).code, 130);
  });

  await step(
    "it reports masters without ZooKeeper, and exits immediately when interrupted",
    async () => {
      cluster.server.freeze();
      // Such a short wait gives each master only a second.
      const frozen = await until(
        () => statusJson(cluster, "--wait", "0.1"),
        ({ masters }) => masters.every(({ role }) => role !== "unreachable"),
      );
      assert.equal(frozen.code, 75);
      assert.ok(frozen.problems.some(({ kind }) => kind === "election-unreachable"));
      for (const master of cluster.masters.values()) await master.kill();
      const dark = await runStatus(cluster);
      assert.equal(dark.code, 69, dark.errors.join("\n"));
      assert.match(dark.errors[0]!, /^masterd: critical: ZooKeeper has no quorum: /);

      const waiting = cluster.home.start("status", "--wait", "600");
      // Before that, Deno would exit without any output.
      await until(() => hasReached(waiting.pid, cluster.server.port), (itHas) => itHas);
      waiting.signal("SIGINT");
      assert.equal((await waiting.ends()).code, 130, waiting.text);
      assert.equal(waiting.text, "masterd: Interrupted by SIGINT");
    },
  );
});

fullTest(
  "status finds masters without a fixed port, and masters missing from conf/masters",
  async () => {
    await using cluster = await clusterWithWorker({ masters: () => "localhost:0\nlocalhost:0\n" });
    for (const _ of [1, 2]) cluster.master(0);
    cluster.worker();
    const { code, masters, problems } = await statusJson(cluster, "--wait", "60");
    assert.deepEqual([code, problems], [0, []]);
    assert.deepEqual(masters.map(({ isListed, isRegistered }) => [isListed, isRegistered]), [
      [true, true],
      [true, true],
    ]);
    assert.ok(masters.every(({ port }) => port !== 0) && masters[0]?.port !== masters[1]?.port);
    const roles = await runStatus(cluster, "--roles");
    assert.deepEqual(roles.out.map((line) => line.replace(/leader|standby/, "role")), [
      "localhost\t0\trole",
      "localhost\t0\trole",
    ]);

    cluster.master(cluster.ports[0]);
    const third = await until(() => statusJson(cluster), ({ masters }) => masters.length === 3);
    assert.equal(third.code, 1);
    assert.equal(third.masters.find(({ isListed }) => !isListed)?.remark, "not in conf/masters");
  },
);

Deno.test("status reports false leaders and silent masters, and ignores nodes of other programs", async () => {
  const liar = PlainHttpServer.start(() => Promise.resolve({ status: 200, body: falseStatus() }));
  await using _ = liar;
  await using silent = SilentServer.start();
  await using cluster = await clusterWithWorker({
    masters: ([port]) => `localhost:${port}\n127.0.0.1:${liar.port}\n127.0.0.1:${silent.port}\n`,
  });
  function falseStatus(): string {
    const leader = { address: "http://\x1b[2J", leaderSessionId: "x", epoch: "99" };
    const node = { host: "127.0.0.1", webuiPort: liar.port, pid: 1 };
    return JSON.stringify({ node, clusterId: "/cluster_one", role: "leader", leader, workers: [] });
  }
  const [name] = cluster.names;
  cluster.worker();
  await cluster.master(cluster.ports[0]).waitForLine("address published");
  await using zk = await connect(cluster.server.address, { signal: testTimeout() });
  const foreign = ["{", "null", '{"participant":7}', '{"participant":"-oProxyCommand=id:1"}'];
  for (const [index, text] of [...foreign, '{"participant":"localhost:1"}'].entries()) {
    const mode = index < foreign.length ? "ephemeral" : "persistent";
    await zk.create(joinPath(MASTERS, `foreign-${index}`), new TextEncoder().encode(text), {
      mode,
    });
  }

  // Such a short wait gives ZooKeeper and each master only a second.
  const { code, out, errors } = await until(
    () => runStatus(cluster, "--wait", "0.1"),
    ({ errors }) =>
      /each report that/.test(errors.join()) &&
      !/ZooKeeper (is unreachable|has no quorum)/.test(errors.join()),
  );
  assert.equal(code, 75);
  assert.equal(out.indexOf("", 3), 7, out.join("\n"));
  const text = errors.join("\n");
  assert.ok(text.includes(`critical: ${name} and 127.0.0.1:${liar.port} each report that`), text);
  assert.ok(text.includes(`127.0.0.1:${silent.port} does not answer: no answer in time`), text);
});

/** Whether a process has a connection to a port of the loopback interface (`proc_pid_net(5)`). */
async function hasReached(pid: number, port: number): Promise<boolean> {
  const remote = `0100007F:${port.toString(16).toUpperCase().padStart(4, "0")} 01 `;
  const table = (await Deno.readTextFile("/proc/net/tcp")).split("\n");
  const sockets = table.filter((line) => line.includes(remote))
    .map((line) => `socket:[${line.trim().split(/\s+/)[9]}]`);
  for await (const { name } of Deno.readDir(`/proc/${pid}/fd`)) {
    const target = await Deno.readLink(`/proc/${pid}/fd/${name}`).catch(() => "closed meanwhile");
    if (sockets.includes(target)) return true;
  }
  return false;
}
