import assert from "node:assert/strict";
import type { ZooKeeper } from "#zookeeper";
import { announcesStop, readRegistrations } from "../../../src/election/registration.ts";
import { trySignal } from "../../../src/os/processes.ts";
import { fullTest } from "../../support/full_run.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { isAlive } from "../../support/process_tree.ts";
import { EXPIRING, twoMasters } from "../../support/daemons/two_masters.ts";

const MASTERS = "/flink/test/masterd/masters";

/** After SIGINT, the command runs until the file `done` exists in its directory. */
async function slowCluster(settings = "", prefix: (shared: string) => string[] = () => []) {
  const cluster = await twoMasters(EXPIRING);
  const script = `$SIG{INT} = sub { mkdir "stopping" }; ` +
    `mkdir "started"; select undef, undef, undef, 0.05 until -e "done"`;
  for (const master of cluster.masters) {
    await master.configure(`masterd.jobmanager.command: ${JSON.stringify(["perl", "-e", script])}
masterd.jobmanager.ready: "exec: test -e started"
masterd.jobmanager.stop-signal: int
${settings}`);
  }
  const [a, b] = cluster.masters;
  a.start(prefix(cluster.shared));
  const pid = Number((await a.becomes("leader")).command!.pid);
  b.start();
  await cluster.bothQueued();
  const stopping = () => until(() => Deno.stat(`${a.home.homeDir}/stopping`), () => true);
  return Object.assign(cluster, { a, b, pid, stopping });
}

fullTest("a planned stop may take longer than the session timeout", async () => {
  await using cluster = await slowCluster();
  const { a, b, pid } = cluster;
  const switchover = a.home.run("switchover");
  await cluster.stopping();
  await assert.rejects(until(() => isAlive(pid), (alive) => !alive, { limitMs: 9000 }));
  assert.doesNotMatch(b.process.text, /leadership acquired/);
  await Deno.mkdir(`${a.home.homeDir}/done`);
  assert.match((await switchover).text, /switched over from .* ms$/m);
});

Deno.test("the end of the lease ends a planned stop", async () => {
  await using cluster = await slowCluster();
  const { a, b, pid } = cluster;
  a.process.signal("SIGTERM");
  await cluster.stopping();
  await a.link.setMode("drop");
  await b.says("leadership acquired");
  assert.equal(await isAlive(pid), false);
});

Deno.test("a stopping standby outlasts a stopping leader, which leaves neither claim nor term", async () => {
  await using cluster = await slowCluster("masterd.jobmanager.fence-agent: /bin/false");
  const { a, b, zk } = cluster;
  const nodes = async (): Promise<readonly string[]> => {
    const parents = ["masterd/claims", "masterd/terms"];
    const lists = await Promise.all(parents.map((name) => zk.getChildren(`/flink/test/${name}`)));
    return lists.flatMap(({ children }) => children);
  };
  assert.equal((await nodes()).length, 2);
  a.process.signal("SIGTERM");
  await cluster.stopping();
  await announced(zk);
  // The quorum ends with the standby.
  const stopped = b.process.stop().then(() => a.link.setMode("drop"));
  await b.says("waiting for the leader to stop");
  assert.equal((await b.status()).role, "stopping");
  await Deno.mkdir(`${a.home.homeDir}/done`);
  await stopped;
  assert.deepEqual(await nodes(), []);
  assert.doesNotMatch(b.process.text, /leadership acquired|has not finished|timed out/);
});

fullTest("a standby waits for the leader only within its own shutdown timeout", async () => {
  await using cluster = await slowCluster();
  const { a, b, pid, zk } = cluster;
  await b.process.stop();
  assert.doesNotMatch(b.process.text, /waiting for the leader/);
  b.start([], "-D", "cluster.services.shutdown-timeout=8 s");
  await b.becomes("standby");
  a.process.signal("SIGTERM");
  await announced(zk);
  await b.process.stop();
  assert.match(b.process.text, /stopping although the leader has not finished its stop/);
  assert.doesNotMatch(b.process.text, /shutdown timed out/);
  assert.ok(await isAlive(pid));
  await Deno.mkdir(`${a.home.homeDir}/done`);
});

/** Waits for the second heartbeat that announces a stop, so that a standby has had time to read the first. */
async function announced(zk: ZooKeeper): Promise<void> {
  const versions = new Set<number>();
  const read = async (): Promise<number> => {
    for (const { path } of await readRegistrations(zk, MASTERS, { signal: testTimeout() })) {
      const { data, stat } = await zk.getData(path);
      if (announcesStop(data)) versions.add(stat.version);
    }
    return versions.size;
  };
  await until(read, (count) => count > 1);
}

fullTest("a kill after the stop timeout is a warning of switchover and history", async () => {
  await using cluster = await slowCluster("masterd.jobmanager.stop-timeout: 200 ms");
  const { home } = cluster.a;
  assert.match((await home.run("switchover")).text, /warning: the old command .* was killed/);
  assert.match((await home.run("history")).text, /first +warning: its command was killed/);
});

/** epoll_wait on x86_64, and epoll_pwait on arm64. */
const WAITS_FOR_EVENTS = /^(232|22) /;

/**
 * A process that is frozen inside libfaketime would add the new offset to the old time. Its clock would run backwards,
 * which no suspend causes, and Deno's timers can then loop for ever.
 */
async function freezeWhileIdle(pid: number): Promise<void> {
  const freeze = async (): Promise<boolean> => {
    Deno.kill(pid, "SIGSTOP");
    await until(() => Deno.readTextFile(`/proc/${pid}/stat`), (stat) => stat.includes(") T "));
    const isIdle = WAITS_FOR_EVENTS.test(await Deno.readTextFile(`/proc/${pid}/syscall`));
    if (!isIdle) Deno.kill(pid, "SIGCONT");
    return isIdle;
  };
  await until(freeze, Boolean);
}

Deno.test("after a suspend of the host, the lease has ended although no timer has fired", async () => {
  // libfaketime sets back the clock of timers, as a suspend does. It does not reach calls through FFI.
  await using cluster = await slowCluster("", (shared) => {
    Deno.writeTextFileSync(`${shared}/offset`, "+0");
    const library = "LD_PRELOAD=/usr/$LIB/faketime/libfaketime.so.1";
    return ["env", library, `FAKETIME_TIMESTAMP_FILE=${shared}/offset`, "FAKETIME_NO_CACHE=1"];
  });
  const { a, b, pid, shared } = cluster;
  const guard = await a.guardPid();
  // Under libfaketime, a guard can loop after it has done its job, and would keep the master's output open.
  using _ = { [Symbol.dispose]: () => trySignal(guard, "SIGKILL") };
  for (const one of [a.process.pid, guard]) await freezeWhileIdle(one);
  const suspendedAt = performance.now();
  await a.link.setMode("drop");
  await b.becomes("leader");
  await Deno.writeTextFile(`${shared}/offset`, `-${(performance.now() - suspendedAt) / 1000}`);
  Deno.kill(guard, "SIGCONT");
  await until(() => isAlive(pid), (alive) => !alive);
  // A guard that had not counted the time would have begun with the stop signal.
  await assert.rejects(Deno.stat(`${a.home.homeDir}/stopping`), Deno.errors.NotFound);
  a.process.signal("SIGCONT");
  assert.notEqual((await a.status()).role, "leader");
});
