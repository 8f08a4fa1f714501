import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { FlinkSnapshot } from "../../src/flink/snapshot.ts";
import { argumentsOf } from "../support/process_tree.ts";
import { TcpProxy } from "../support/tcp_proxy.ts";
import { until } from "../support/until.ts";
import { ZooKeeperServer } from "../support/zookeeper_server.ts";
import { fakeFlink } from "../support/flink/fake_flink.ts";

/** Longer than the default lease. */
const FAULT_MS = 9000;

function fieldOf(pid: number, name: string): string {
  return new RegExp(`^${name}:\\s*(\\w+)`, "m").exec(
    Deno.readTextFileSync(`/proc/${pid}/status`),
  )![1]!;
}

const parentOf = (pid: number) => Number(fieldOf(pid, "PPid"));
const untilFrozen = (pid: number) => until(() => fieldOf(pid, "State"), (state) => state === "T");

function guardOf(pid: number): number {
  return argumentsOf(pid).includes("guard") ? pid : guardOf(parentOf(pid));
}

Deno.test("the lease of a JobManager", async (test) => {
  await using server = await ZooKeeperServer.start({
    kind: "embedded",
    maxSessionTimeoutMs: 600_000,
  });
  await using proxy = TcpProxy.start({ target: server.address });
  await using flink = await fakeFlink(proxy.address, { jobManagers: 2 });
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => void await flink.masterd("stop-cluster"));
  await Deno.rename(`${flink.home}/lib/flink-dist-1.jar`, `${flink.home}/lib/flink-dist-2.jar`);
  await flink.write("conf/masters", `localhost:${flink.ports[0]}`, `127.0.0.1:${flink.ports[1]}`);
  const status = async () => {
    const { jobManagers }: FlinkSnapshot = JSON.parse(
      await flink.masterd("status --json --wait 120"),
    );
    return jobManagers.toSorted((one, other) => one.position! - other.position!)
      .map(({ port, supervisor }) => ({ port, ...supervisor! }));
  };
  const roles = () => Deno.readTextFileSync(`${flink.home}/roles`).trim().split("\n");
  assert.match(await flink.masterd("start-cluster"), /LEASE.*\n.* yes +8\.0 s /);
  const before = await status();
  const [leader, standby] = [before[0]!, before[1]!];

  await test.step("a paused JobManager keeps its connection and its leadership", async () => {
    Deno.kill(leader.pid!, "SIGSTOP");
    await sleep(FAULT_MS);
    Deno.kill(leader.pid!, "SIGCONT");
    assert.deepEqual([await status(), roles()], [before, [`${leader.port} leads`]]);
  });
  await test.step("an outage of ZooKeeper freezes it, and changes no process, session or place", async () => {
    await proxy.setMode("refuse");
    proxy.cutConnections();
    for (const { pid } of before) await untilFrozen(pid!);
    await proxy.setMode("pass");
    const after = await until(status, (all) => all.every(({ interruption }) => interruption));
    assert.deepEqual(after.map(({ interruption: _, ...rest }) => rest), before);
    assert.match(await flink.masterd("status --wait 120"), /LAST FREEZE\n.* without a lease at /);
  });
  await test.step("behind a frozen supervisor, it never acts after the next leader, and is restarted", async () => {
    await flink.write("acts");
    const acts = () => Deno.readTextFileSync(`${flink.home}/acts`).trim().split("\n").map(Number);
    const supervisor = parentOf(guardOf(leader.pid!));
    Deno.kill(supervisor, "SIGSTOP");
    using thaw = new DisposableStack();
    thaw.defer(() => Deno.kill(supervisor, "SIGCONT"));
    await until(acts, (ports) => ports.includes(standby.port));
    thaw.dispose();
    const [, former] = await status();
    assert.match(former!.lastExit!, /loss of its lease/);
    assert.ok(acts().lastIndexOf(leader.port) < acts().indexOf(standby.port));
  });
  await test.step("its supervisor stands in for a frozen guard, and a stop does not continue it", async () => {
    const [first, second] = (await status()).map(({ pid }) => pid!) as [number, number];
    const [supervisor, guard] = [parentOf(guardOf(first)), guardOf(second)];
    await proxy.setMode("refuse");
    proxy.cutConnections();
    // The supervisor kills a guard that stays frozen for 10 s.
    await sleep(3000);
    Deno.kill(guard, "SIGSTOP");
    await untilFrozen(second).finally(() => Deno.kill(guard, "SIGCONT"));
    await untilFrozen(first);
    Deno.kill(supervisor, "SIGTERM");
    await until(() => existsSync(`/proc/${first}`), (isAlive) => !isAlive);
    await proxy.setMode("pass");
    await until(() => fieldOf(second, "State"), (state) => state !== "T");
    const log = [...Deno.readDirSync(`${flink.home}/log`)]
      .filter(({ name }) => /^masterd-.*\.log$/.test(name))
      .map(({ name }) => `${flink.home}/log/${name}`);
    const end = new RegExp(`command ended.*${first}.*`);
    const line = await until(() => log.map(Deno.readTextFileSync).join("").match(end), Boolean);
    assert.match(line![0], /SIGKILL/);
  });
});
