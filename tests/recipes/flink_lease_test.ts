import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { FlinkSnapshot } from "../../src/flink/snapshot.ts";
import { argumentsOf } from "../support/process_tree.ts";
import { TcpProxy } from "../support/tcp_proxy.ts";
import { until } from "../support/until.ts";
import { ZooKeeperServer } from "../support/zookeeper_server.ts";
import { fakeFlink } from "./fake_flink.ts";

/** Longer than the default lease. */
const FAULT_MS = 9000;

function supervisorOf(pid: number): number {
  const parent = Number(/^PPid:\s*(\d+)/m.exec(Deno.readTextFileSync(`/proc/${pid}/status`))![1]);
  return argumentsOf(pid).includes("guard") ? parent : supervisorOf(parent);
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
  await test.step("an outage of ZooKeeper changes no process, session or place", async () => {
    await proxy.setMode("refuse");
    proxy.cutConnections();
    await sleep(FAULT_MS);
    await proxy.setMode("pass");
    await sleep(3000);
    assert.deepEqual(await status(), before);
  });
  await test.step("behind a frozen supervisor, it is cut off before the next one leads, and restarted later", async () => {
    const { length } = roles();
    const supervisor = supervisorOf(leader.pid!);
    Deno.kill(supervisor, "SIGSTOP");
    using thaw = new DisposableStack();
    thaw.defer(() => Deno.kill(supervisor, "SIGCONT"));
    await until(roles, (lines) => lines.includes(`${standby.port} leads`));
    assert.deepEqual(roles().slice(length), [`${leader.port} suspended`, `${standby.port} leads`]);
    thaw.dispose();
    const [, former] = await status();
    assert.match(former!.lastExit!, /loss of its lease/);
  });
});
