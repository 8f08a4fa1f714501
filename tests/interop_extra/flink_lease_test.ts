import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { FlinkSnapshot } from "../../src/flink/snapshot.ts";
import type { Host } from "../support/hosts/host.ts";
import { until } from "../support/until.ts";
import { ENDLESS_RESTARTS, FlinkCluster, LIMITS, QUICK_JVMS } from "./flink_cluster.ts";

const ROUNDS = Number(Deno.env.get("MASTERD_TEST_ROUNDS") ?? 1);
/** Whether the lost host also has the leader of ZooKeeper. */
const LOSES_LEADER = Deno.env.has("MASTERD_TEST_LOSE_ZOOKEEPER_LEADER");
const LEASE_MS = 8000;
const OUTAGES = 3;
const PAUSE_MS = 20_000;
/** ZooKeeper's client pauses for up to 2 s between its attempts; JobManager and TaskManager each have one. */
const OUTAGE_SPREAD_MS = 3000;

function median(times: readonly number[]): number {
  const sorted = times.toSorted((one, other) => one - other);
  return (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2;
}

// The lost host has the leading JobManager, a TaskManager, and one of three ZooKeeper servers.
Deno.test("a lost host costs a third of plain Flink's time, and a paused JVM nothing", async (test) => {
  await using cluster = await FlinkCluster.prepare({ hosts: 3 });
  await cluster.run("bin/zookeeper.sh stop");
  await cluster.configure([...QUICK_JVMS, ...ENDLESS_RESTARTS]);
  await cluster.configure((text) => text.replace("host1:2181", "host1:2181,host2:2181,host3:2181"));
  // The server with the highest ID wins an election. That is either always the one on host1, or the one on the host that
  // has taken over, and is lost next.
  const idOf = ({ name }: Host) => LOSES_LEADER ? Number(name.at(-1)) : 4 - Number(name.at(-1));
  const servers = cluster.hosts.map((host) => `server.${idOf(host)}=${host.name}:2888:3888`);
  await cluster.configure(
    (text) =>
      text.replace("/home/zookeeper", "/home/ensemble").replace(/server\.1=.*/, servers.join("\n")),
    "zoo.cfg",
  );
  await cluster.configure(() => "host2:8081\nhost3:8081\n", "masters");
  await cluster.configure(() => "host2\nhost3\n", "workers");
  await cluster.run("bin/start-zookeeper-quorum.sh");
  await cluster.masterd("quorum-status --wait 120");

  const runOn = async (host: Host, command: string) => {
    const { code, lines, errors } = await host.run(`cd /opt/flink && ${command}`);
    assert.equal(code, 0, errors);
    return lines.join("\n");
  };
  const startZooKeeper = (host: Host) => runOn(host, `bin/zookeeper.sh start ${idOf(host)}`);
  /** Undefined without a quorum. */
  const modeOf = async (host: Host) => {
    const answer = await runOn(host, "exec 3<>/dev/tcp/localhost/2181 && echo srvr >&3 && cat <&3");
    return /Mode: (\w+)/.exec(answer)?.[1];
  };
  const leaderOf = ({ jobManagers }: FlinkSnapshot) =>
    jobManagers.find(({ role }) => role === "leader")!;
  const leadingHost = (status: FlinkSnapshot) =>
    cluster.hosts.find(({ name }) => name === leaderOf(status).host)!;
  const signalLeader = (status: FlinkSnapshot, signal: Deno.Signal) => {
    const processes = leadingHost(status).processes();
    Deno.kill(cluster.pids("jobmanager").find((pid) => processes.has(pid))!, signal);
  };
  const runs = () => Deno.readTextFileSync(`${cluster.shared}/runs`).trim().split("\n").length;

  const loseHosts = async (title: string, startDaemons: (host: Host) => Promise<unknown>) => {
    const times: number[] = [];
    while (times.length < ROUNDS) {
      const host = leadingHost(await cluster.settled());
      const mode = await modeOf(host);
      times.push(await cluster.resumesAfter(() => host.kill()));
      console.log(
        `${title}: ${times.at(-1)} ms, with a ZooKeeper ${mode}; load ${Deno.loadavg()[0]}`,
      );
      await host.boot();
      await cluster.hosts[0]!.reaches(host);
      await startZooKeeper(host);
      await startDaemons(host);
    }
    console.log(`${title}: median ${median(times)} ms of ${ROUNDS}`);
    return median(times);
  };
  /** The time from the return of ZooKeeper to the next run. The job may also restart as the outage begins. */
  const loseQuorum = async (title: string) => {
    const lost = cluster.hosts.slice(1);
    const times: number[] = [];
    while (times.length < OUTAGES) {
      await cluster.settled();
      for (const [pid, words] of lost.flatMap((host) => [...host.processes()])) {
        if (words.includes("FlinkZooKeeperQuorumPeer")) Deno.kill(pid, "SIGKILL");
      }
      await sleep(LEASE_MS);
      const count = runs();
      await Promise.all(lost.map(startZooKeeper));
      await until(() => modeOf(cluster.hosts[0]!), Boolean, { ...LIMITS, intervalMs: 100 });
      const returnedMs = performance.now();
      await until(runs, (now) => now > count, { ...LIMITS, intervalMs: 100 });
      times.push(Math.round(performance.now() - returnedMs));
      console.log(`${title}: ${times.at(-1)} ms after the return of ZooKeeper`);
    }
    return median(times);
  };

  assert.match(await cluster.masterd("start-cluster"), /LEASE/);
  await cluster.submit();
  const lostMs = await loseHosts("with masterd", () => cluster.masterd("start-cluster"));

  await test.step("a paused JVM keeps its leadership", async () => {
    const [status, count] = [await cluster.settled(), runs()];
    signalLeader(status, "SIGSTOP");
    await sleep(PAUSE_MS);
    signalLeader(status, "SIGCONT");
    assert.deepEqual([(await cluster.settled()).leader, runs()], [status.leader, count]);
  });
  let outageMs = 0;
  // Flink itself may exit when Curator has used up its retries.
  await test.step("an outage of ZooKeeper evicts nobody", async () => {
    outageMs = await loseQuorum("with masterd");
    for (const { supervisor } of (await cluster.settled()).jobManagers) {
      assert.doesNotMatch(supervisor!.lastExit ?? "", /killed/);
    }
  });
  await test.step("a JVM that is paused and cut off is replaced, and is killed when its host returns", async () => {
    const [status, count] = [await cluster.settled(), runs()];
    const host = leadingHost(status);
    await cluster.resumesAfter(async () => {
      signalLeader(status, "SIGSTOP");
      await host.isolate();
    });
    await host.plug();
    const after = await cluster.settled();
    assert.notEqual(leaderOf(after).name, leaderOf(status).name);
    const { supervisor } = after.jobManagers.find(({ name }) => name === leaderOf(status).name)!;
    assert.match(supervisor!.lastExit!, /loss of its lease/);
    assert.equal(runs(), count + 1);
  });

  await cluster.masterd("stop-cluster");
  await cluster.run("bin/start-cluster.sh");
  const plainMs = await loseHosts(
    "without masterd",
    (host) => runOn(host, `bin/jobmanager.sh start ${host.name} 8081 && bin/taskmanager.sh start`),
  );
  const plainOutageMs = await loseQuorum("without masterd");
  assert.ok(lostMs <= plainMs / 3, `${lostMs} ms is more than a third of ${plainMs} ms`);
  assert.ok(outageMs <= plainOutageMs + OUTAGE_SPREAD_MS);
});
