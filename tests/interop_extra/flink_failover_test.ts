import assert from "node:assert/strict";
import { FlinkCluster } from "./flink_cluster.ts";

const KILLS = 10;
/** Half of the session timeout, which is 40 s. */
const LIMIT_MS = 20_000;

Deno.test("a Flink job resumes soon after each kill of the leader, and without masterd after the session timeout", async () => {
  await using cluster = await FlinkCluster.prepare({ hosts: 1 });
  const killLeader = () =>
    cluster.resumesAfter((status) => cluster.signalLeader(status, "SIGKILL"));
  await cluster.masterd("start-cluster");
  await cluster.submit();
  const times: number[] = [];
  while (times.length < KILLS) {
    console.log(`kill ${times.push(await killLeader())}: ${times.at(-1)} ms`);
  }
  times.sort((one, other) => one - other);
  console.log(
    `with masterd: median ${(times[KILLS / 2 - 1]! + times[KILLS / 2]!) / 2} ms, maximum ${
      times.at(-1)
    } ms`,
  );

  await cluster.masterd("stop-cluster");
  await cluster.run("bin/start-cluster.sh");
  const plainMs = await killLeader();
  console.log(`without masterd: ${plainMs} ms`);
  assert.ok(times.at(-1)! < LIMIT_MS);
  assert.ok(plainMs > LIMIT_MS);
});
