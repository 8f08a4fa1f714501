import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { FlinkSnapshot } from "../../src/flink/snapshot.ts";
import type { Host } from "../support/hosts/host.ts";
import { until } from "../support/until.ts";
import { ENDLESS_RESTARTS, FlinkCluster, LIMITS, QUICK_JVMS } from "./flink_cluster.ts";

const ROUNDS = Number(Deno.env.get("MASTERD_TEST_ROUNDS") ?? 1);
/** Whether the lost host also has the leader of ZooKeeper. */
const LOSES_LEADER = Deno.env.has("MASTERD_TEST_LOSE_ZOOKEEPER_LEADER");
const SERVER = "org.apache.flink.runtime.zookeeper.FlinkZooKeeperQuorumPeer";
/** Longer than syncLimit, so the servers drop all connections. */
const OUTAGE_MS = 14_000;
const PAUSE_MS = 20_000;
/** An eviction after a stall would happen within this time. */
const AFTER_STALL_MS = 5000;
const DROP_RULES =
  "add table inet stall; add chain inet stall in { type filter hook input priority 0; }; " +
  "add rule inet stall in tcp dport 2181 drop";

function fieldOf(pid: number, name: string): string {
  return new RegExp(`^${name}:\\s*(\\w+)`, "m").exec(
    Deno.readTextFileSync(`/proc/${pid}/status`),
  )![1]!;
}

function median(times: readonly number[]): number {
  const sorted = times.toSorted((one, other) => one - other);
  return (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2;
}

// The lost host has the leading JobManager, a TaskManager, and one of three ZooKeeper servers.
Deno.test("a lost host costs a third of plain Flink's time, and a stall no more restarts", async (test) => {
  await using cluster = await FlinkCluster.prepare({ hosts: 3, hasZooKeeper: false });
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

  const runOn = async (host: Host, command: string) => {
    const { code, lines, errors } = await host.run(`cd /opt/flink && ${command}`);
    assert.equal(code, 0, errors);
    return lines.join("\n");
  };
  // Flink's script would first run several other JVMs.
  const startZooKeeper = (host: Host) =>
    runOn(
      host,
      `setsid --fork java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dzookeeper.jmx.log4j.disable=true -cp 'lib/*' ${SERVER} ` +
        `--zkConfigFile conf/zoo.cfg --peerId ${idOf(host)} </dev/null &>>log/zookeeper.out`,
    );
  await Promise.all(cluster.hosts.map(startZooKeeper));
  await cluster.masterd("quorum-status --wait 120");
  /** Undefined without a quorum. */
  const modeOf = async (host: Host) => {
    const answer = await runOn(host, "exec 3<>/dev/tcp/localhost/2181 && echo srvr >&3 && cat <&3");
    return /Mode: (\w+)/.exec(answer)?.[1];
  };
  const leaderOf = ({ jobManagers }: FlinkSnapshot) =>
    jobManagers.find(({ role }) => role === "leader")!;
  const leadingHost = (status: FlinkSnapshot) =>
    cluster.hosts.find(({ name }) => name === leaderOf(status).host)!;
  const leaderPid = (status: FlinkSnapshot) => {
    const processes = leadingHost(status).processes();
    return cluster.pids("jobmanager").find((pid) => processes.has(pid))!;
  };
  const signalLeader = (status: FlinkSnapshot, signal: Deno.Signal) =>
    Deno.kill(leaderPid(status), signal);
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
  const signalServers = (hosts: readonly Host[], signal: Deno.Signal) => {
    for (const [pid, words] of hosts.flatMap((host) => [...host.processes()])) {
      if (words.includes(SERVER)) Deno.kill(pid, signal);
    }
  };
  const pauseServers = async (hosts: readonly Host[], ms: number) => {
    signalServers(hosts, "SIGSTOP");
    await sleep(ms);
    signalServers(hosts, "SIGCONT");
  };
  const restartServer = async (host: Host) => {
    signalServers([host], "SIGKILL");
    await sleep(1000);
    await startZooKeeper(host);
    await until(() => modeOf(host).catch(() => ""), Boolean, LIMITS);
  };
  const stalls = {
    "all servers paused for 8 s": () => pauseServers(cluster.hosts, 8000),
    "their leader paused for 7 s": async () => {
      const modes = await Promise.all(cluster.hosts.map(modeOf));
      await pauseServers([cluster.hosts[modes.indexOf("leader")]!], 7000);
    },
    "port 2181 dropped for 10 s": async () => {
      await Promise.all(cluster.hosts.map((host) => host.root("nft", DROP_RULES)));
      await sleep(10_000);
      await Promise.all(cluster.hosts.map((host) => host.root("nft", "delete table inet stall")));
    },
    "servers restarted one by one": async () => {
      for (const host of cluster.hosts) await restartServer(host);
    },
  };
  const restartsBy = async (title: string, fault: () => Promise<void>) => {
    await cluster.settled();
    const before = runs();
    await fault();
    await sleep(AFTER_STALL_MS);
    await cluster.settled();
    console.log(`${title}: ${runs() - before} job restarts; load ${Deno.loadavg()[0]}`);
    return runs() - before;
  };
  const stallZooKeeper = async (title: string) => {
    const counts: number[] = [];
    for (const [name, stall] of Object.entries(stalls)) {
      counts.push(await restartsBy(`${title}, ${name}`, stall));
    }
    return counts;
  };
  /** The job must restart once, and not again when the host returns. Returns how the old leader ended. */
  const cutOffLeader = async (
    { before, meanwhile }: {
      before?: (pid: number) => void;
      meanwhile?: (pid: number, host: Host) => Promise<void>;
    },
  ) => {
    const [status, count] = [await cluster.settled(), runs()];
    const [host, pid] = [leadingHost(status), leaderPid(status)];
    try {
      await cluster.resumesAfter(async () => {
        before?.(pid);
        await host.isolate();
        await until(() => fieldOf(pid, "State"), (state) => state === "T");
        assert.equal(runs(), count);
      });
      await meanwhile?.(pid, host);
    } finally {
      await host.plug();
    }
    await until(
      () => cluster.pids("jobmanager"),
      (pids) => pids.length === 2 && !pids.includes(pid),
      LIMITS,
    );
    assert.doesNotMatch(await cluster.masterd("doctor || true"), /Repeated crashes/);
    const after = await cluster.settled();
    assert.notEqual(leaderOf(after).name, leaderOf(status).name);
    assert.equal(runs(), count + 1);
    assert.match(await cluster.masterd("doctor", { code: 1 }), /caused a restart of job counting/);
    return after.jobManagers.find(({ name }) => name === leaderOf(status).name)!.supervisor!
      .lastExit!;
  };

  assert.match(await cluster.masterd("start-cluster --wait=600"), /LEASE/);
  await cluster.submit();
  const lostMs = await loseHosts("with masterd", () => cluster.masterd("start-cluster --wait=600"));

  await test.step("a paused JVM keeps its leadership", async () => {
    const [status, count] = [await cluster.settled(), runs()];
    signalLeader(status, "SIGSTOP");
    await sleep(PAUSE_MS);
    signalLeader(status, "SIGCONT");
    assert.deepEqual([(await cluster.settled()).leader, runs()], [status.leader, count]);
  });
  await test.step("an outage of ZooKeeper restarts no job", async () => {
    const outage = () => pauseServers(cluster.hosts.slice(1), OUTAGE_MS);
    assert.equal(await restartsBy("with masterd, no quorum", outage), 0);
    assert.match(await cluster.masterd("status --wait 300"), /LAST FREEZE/);
  });
  const restarts = await stallZooKeeper("with masterd");
  await test.step("a JVM that is paused and cut off is replaced, and is killed when its host returns", async () => {
    const exit = await cutOffLeader({ before: (pid) => Deno.kill(pid, "SIGSTOP") });
    assert.match(exit, /loss of its lease/);
  });
  await test.step("tasks that are cut off with the leader end by themselves, while it stays frozen", async () => {
    const meanwhile = async (pid: number, host: Host) => {
      const startMs = performance.now();
      const size = () => runOn(host, "cat log/masterd-taskmanager-*-command.log | wc -c");
      const grows = async () => await size() !== await sleep(2000).then(size);
      assert.ok(await grows(), "the tasks are on the leader's host");
      await until(grows, (isRunning) => !isRunning, LIMITS);
      console.log(
        `old tasks ran beside new ones for ${Math.round(performance.now() - startMs)} ms`,
      );
      assert.equal(fieldOf(pid, "State"), "T");
    };
    // The previous step has moved leader and tasks to one host.
    assert.match(await cutOffLeader({ meanwhile }), /loss of its lease/);
  });
  await test.step("a leader that is cut off stops in time although its guard is frozen", async () => {
    const before = (pid: number) => Deno.kill(Number(fieldOf(pid, "PPid")), "SIGSTOP");
    assert.match(await cutOffLeader({ before }), /SIGKILL|loss of its lease/);
  });

  await cluster.masterd("stop-cluster");
  await cluster.run("bin/start-cluster.sh");
  const plainMs = await loseHosts(
    "without masterd",
    (host) => runOn(host, `bin/jobmanager.sh start ${host.name} 8081 && bin/taskmanager.sh start`),
  );
  const plainRestarts = await stallZooKeeper("without masterd");
  assert.ok(
    restarts.every((count, index) => count <= plainRestarts[index]!),
    `${restarts} restarts, but ${plainRestarts} without masterd`,
  );
  assert.ok(lostMs <= plainMs / 3, `${lostMs} ms is more than a third of ${plainMs} ms`);
});
