import assert from "node:assert/strict";
import { fakeFlink } from "../support/flink/fake_flink.ts";
import { until } from "../support/until.ts";
import { ZooKeeperServer } from "../support/zookeeper_server.ts";

Deno.test("an application waits for an operator after ZooKeeper has lost its record", async () => {
  await using server = await ZooKeeperServer.start({
    kind: "embedded",
    maxSessionTimeoutMs: 600_000,
  });
  await using flink = await fakeFlink(server.address, { jobManagers: 1 });
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => void await flink.masterd("stop-cluster"));
  const starts = () => Deno.readTextFileSync(`${flink.home}/events`).trim().split("\n");
  await flink.keepState();
  await flink.masterd("start-cluster --application");
  const { jobManagers } = JSON.parse(await flink.masterd("status --json --wait 120"));
  await until(starts, ({ length }) => length === 1);

  await server.stop();
  Deno.kill(jobManagers[0].supervisor.pid, "SIGKILL");
  await Deno.remove(`${server.directory}/data`, { recursive: true });
  await Deno.mkdir(`${server.directory}/data`);
  await server.restart();

  const advice = /critical: .*had lost its record.*masterd job resume.*chk-1/;
  await until(() => flink.masterd("doctor", 1), (text) => advice.test(text.replace(/\s+/g, " ")), {
    intervalMs: 1000,
  });
  assert.equal(starts().length, 1);
  await flink.masterd("job resume");
  assert.match(starts()[1]!, /--fromSavepoint .*chk-1/);
});
