import assert from "node:assert/strict";
import { trySignal } from "../../../src/os/processes.ts";
import { until } from "../../support/until.ts";
import { isAlive } from "../../support/process_tree.ts";
import { EXPIRING, twoMasters } from "../../support/daemons/two_masters.ts";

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

Deno.test("a planned stop may take longer than the session timeout", async () => {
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

Deno.test("a kill after the stop timeout is a warning of switchover and history", async () => {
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
