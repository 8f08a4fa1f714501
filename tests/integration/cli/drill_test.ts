import assert from "node:assert/strict";
import { runStatus } from "../../support/daemons/status.ts";
import { type LocalCluster, SHORT_SESSION_MS } from "../../support/daemons/local_cluster.ts";
import { quickCluster } from "./quick_cluster.ts";
import { fullTest } from "../../support/full_run.ts";

const ALLOWED = "masterd.zookeeper.tick-time: 500 ms\nmasterd.drill.allowed: true\n";

/** Runs `masterd drill` and returns stdout and stderr separately. */
async function drill(cluster: LocalCluster, ...args: string[]) {
  const process = cluster.home.start("drill", ...args);
  return await process.output();
}

Deno.test("drill --rounds runs that many switchovers and measures the gap of each", async () => {
  await using cluster = await quickCluster({ conf: ALLOWED });
  const [first, second] = cluster.names;
  await cluster.start();
  assert.equal((await runStatus(cluster, "--wait", "60")).code, 0);
  const { code, out, errors } = await drill(cluster, "--rounds", "3", "--to", second);
  assert.deepEqual([code, errors], [0, []]);
  const gap = String.raw`gap [\d.]+ ms; median [\d.]+ ms, max [\d.]+ ms`;
  const way = (from: string, to: string) => `${from} handed over to ${to} \\(epoch \\d+\\): ${gap}`;
  assert.match(out[0]!, new RegExp(`^round 1 of 3: ${way(first, second)}$`));
  assert.match(out[1]!, new RegExp(`^round 2 of 3: ${way(second, first)}$`));
  assert.match(out[2]!, new RegExp(`^round 3 of 3: ${way(first, second)}$`));
  assert.match(out[3]!, /^3 rounds: median [\d.]+ ms, max [\d.]+ ms$/);
});

fullTest("drill --kill kills the leader on this host, and continues when it is back", async () => {
  await using cluster = await quickCluster({
    sessionTimeout: `${SHORT_SESSION_MS} ms`,
    conf: ALLOWED,
  });
  const [first, second] = cluster.names;
  const { leader } = await cluster.start();
  assert.equal((await runStatus(cluster, "--wait", "60")).code, 0);
  const drilling = cluster.home.start("drill", "--kill", "--json");
  const { text } = await drilling.waitForLine((line) => line.includes('"kill"'));
  assert.equal((await leader.ended).signal, "SIGKILL");
  // It was not started by a script, so the drill does not restart it.
  cluster.master(cluster.ports[0]);
  assert.equal((await drilling.ends()).code, 0, drilling.text);
  const { from, to, gapMs } = JSON.parse(text);
  assert.deepEqual([from, to, gapMs > 0], [first, second, true]);
});

Deno.test("drill changes nothing if it is not allowed or the cluster is not healthy", async () => {
  await using cluster = await quickCluster();
  const forbidden = await drill(cluster);
  assert.equal(forbidden.code, 1);
  assert.match(forbidden.errors.join(), /Drills are disabled: .* masterd\.drill\.allowed: true/);
  const broken = await drill(cluster, "-D", "masterd.drill.allowed=true");
  assert.equal(broken.code, 1);
  assert.match(broken.errors.join(), /^masterd: nothing was changed: the cluster is not healthy: /);
  assert.equal((await drill(cluster, "--rounds", "0")).code, 64);
  assert.equal((await drill(cluster, "--kill", "--to", "a:1")).code, 64);
});

fullTest("drill leaves a leader behind when it is interrupted", async () => {
  await using cluster = await quickCluster({ conf: ALLOWED });
  await cluster.start();
  assert.equal((await runStatus(cluster, "--wait", "60")).code, 0);
  const drilling = cluster.home.start("drill", "--rounds", "1000");
  await drilling.waitForLine((line) => line.startsWith("round 2 of 1000: "));
  drilling.signal("SIGINT");
  assert.equal((await drilling.ends()).code, 130);
  const last = drilling.lines.at(-1)!.text;
  assert.match(last, /^masterd: interrupted after \d+ rounds?: localhost:\d+ \(epoch \d+\) leads$/);
  assert.equal((await runStatus(cluster, "--wait", "60")).code, 0);
});
