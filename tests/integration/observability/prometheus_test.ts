import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { SHORT_SESSION } from "../../support/daemons/local_cluster.ts";
import { fullTest } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";
import { freePort } from "../../support/ports.ts";
import type { TestProcess } from "../../support/process.ts";
import { samples, untilHeartbeats } from "../../support/prometheus_text.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";
import { stateClient, stateCluster } from "../../support/daemons/state_api.ts";
import { PersistentConnection } from "./persistent_connection.ts";
import { PrometheusServer } from "./prometheus_server.ts";
import { promtool } from "../../support/promtool.ts";

const SHIPPED = new URL("../../../conf/prometheus/", import.meta.url);
const RULES = fileURLToPath(new URL("masterd.rules.yml", SHIPPED));

async function scrape(port: number): Promise<{ text: string; values: Map<string, number> }> {
  using connection = await PersistentConnection.open(port);
  const { status, headers, text } = await connection.get("/metrics");
  assert.equal(status, 200);
  assert.equal(headers.get("content-type"), "text/plain; version=0.0.4; charset=utf-8");
  return { text, values: samples(text) };
}

/** Returns the metrics of a master once they satisfy the condition. */
function untilMeasured(
  port: number,
  holds: (values: Map<string, number>) => boolean,
): Promise<Map<string, number>> {
  return until(async () => (await scrape(port)).values, holds);
}

async function assertContent(args: readonly string[], input?: string): Promise<void> {
  const { code, text } = await promtool(args, input);
  assert.equal(code, 0, text);
}

Deno.test("promtool accepts the shipped scrape configuration and alert rules", async () => {
  await assertContent(["check", "config", fileURLToPath(new URL("prometheus.yml", SHIPPED))]);
  await assertContent(["check", "rules", RULES]);
});

Deno.test("the shipped alerts fire when they should, and at no other time", async () => {
  await assertContent(["test", "rules", fileURLToPath(new URL("alerts.yml", import.meta.url))]);
});

Deno.test("a master without ZooKeeper serves metrics that promtool accepts", async () => {
  const [port, rpcPort] = [freePort(), freePort()];
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": `high-availability: NONE
rest.port: ${port}
jobmanager.rpc.port: ${rpcPort}
jobmanager.bind-host: localhost
rest.bind-address: localhost
`,
    "conf/masters": "",
  });
  home.start("jobmanager");
  const values = await untilMeasured(port, (now) => now.get('masterd_role{state="leader"}') === 1);
  assert.equal(values.get('masterd_session_state{state="none"}'), 1);
  assert.equal(values.has("masterd_lease_left_seconds"), false);
  await assertContent(["check", "metrics"], (await scrape(port)).text);
});

Deno.test("metrics describe a leadership, its command and the failover to the next leader", async () => {
  // Nothing here waits for an expiry. With a short session, slow heartbeats end the leadership,
  // or make the standby reconnect, which leaves the failover unmeasured.
  const sessionTimeoutS = 20;
  await using cluster = await stateCluster(`masterd.jobmanager.command: sleep 1000
masterd.jobmanager.before-start: sh -c 'while [ -e hold ]; do sleep 0.1; done'
high-availability.zookeeper.client.session-timeout: ${sessionTimeoutS} s
masterd.jobmanager.restart-delay: 100 ms
`);
  const [first, second] = cluster.ports;
  const leader = await cluster.leader(first);
  const { command } = await cluster.untilStatus(
    first,
    ({ command }) => command?.kind === "running",
  );
  cluster.master(second);
  Deno.kill(command!.pid as number, "SIGKILL");
  const leading = await untilMeasured(
    first,
    (now) =>
      now.get("masterd_command_restarts_total")! >= 1 &&
      now.get('masterd_command_state{state="running"}') === 1 &&
      now.get('masterd_state_health{state="healthy"}') === 1,
  );
  // A stall of the machine can cause further restarts.
  await until(
    () => Promise.all([scrape(first), cluster.status(first)]),
    ([{ values }, { command }]) =>
      values.get("masterd_command_restarts_total") === command?.restarts,
  );
  assert.equal(leading.get('masterd_role{state="leader"}'), 1);
  assert.equal(leading.get("masterd_leaderships_total"), 1);
  assert.equal(leading.get("masterd_session_timeout_seconds"), sessionTimeoutS);
  const leaseLeft = leading.get("masterd_lease_left_seconds")!;
  assert.ok(leaseLeft > 0 && leaseLeft < sessionTimeoutS, String(leaseLeft));
  assert.ok(leading.get("process_open_fds")! > 3);
  await assertContent(["check", "metrics"], (await scrape(first)).text);
  await assertKnownToRules(first);

  await untilMeasured(second, (now) => now.has("masterd_leader_epoch"));
  const waiting = await scrape(second);
  assert.equal(waiting.values.has("masterd_lease_left_seconds"), false);
  await assertContent(["check", "metrics"], waiting.text);
  await untilHeartbeats(first, second);
  // A master that sees both changes of the leader at once measures no gap. The hook separates them.
  await Deno.writeTextFile(cluster.path("hold"), "");
  await leader.kill();
  await untilMeasured(second, (now) => !now.has("masterd_leader_epoch"));
  await Deno.remove(cluster.path("hold"));
  const next = await untilMeasured(second, (now) =>
    now.get('masterd_role{state="leader"}') === 1 &&
    now.get("masterd_leader_changes_total") === 1);
  assert.equal(next.get("masterd_failover_duration_seconds_count"), 1);
  assert.ok(next.get("masterd_failover_duration_seconds_sum")! > 0);
  assert.ok(next.get("masterd_leader_epoch")! > leading.get("masterd_leader_epoch")!);
});

Deno.test("metrics count storage failures and lost connections", async () => {
  // A file in place of the directory also stops root.
  await using cluster = await stateCluster(SHORT_SESSION, { storage: "" });
  const [port] = cluster.ports;
  cluster.master(port);
  await untilMeasured(port, (now) => now.get('masterd_state_health{state="healthy"}') === 1);
  const state = await stateClient(cluster, port);
  assert.equal((await state.put("entry", "content")).status, 503);
  const failed = (await scrape(port)).values;
  assert.equal(failed.get('masterd_state_health{state="degraded"}'), 1);
  assert.ok(failed.get("masterd_state_errors_total")! >= 1);
  // A busy machine can already have caused some.
  const losses = failed.get("masterd_connection_losses_total")!;
  await cluster.server.kill();
  const cutOff = await untilMeasured(
    port,
    (now) => now.get("masterd_connection_losses_total") === losses + 1,
  );
  assert.equal(cutOff.get('masterd_session_state{state="suspended"}'), 1);
  assert.equal(cutOff.has("masterd_session_timeout_seconds"), false);
});

fullTest(
  "Prometheus with the shipped files shows the leader, and alerts when there is none",
  async () => {
    await using cluster = await stateCluster(SHORT_SESSION);
    const [first, second] = cluster.ports;
    const masters: TestProcess[] = [];
    for (const port of cluster.ports) {
      masters.push(cluster.master(port));
      await untilMeasured(port, (now) => now.get("masterd_ready") === 1);
    }
    await using prometheus = await PrometheusServer.start([cluster.ports[0], cluster.ports[1]]);
    const leading =
      'max by (instance) (masterd_role{state="leader",job="masterd",cluster="cluster_one"})';
    const instances = [`localhost:${first}`, `localhost:${second}`] as const;
    await prometheus.untilFound(leading, { [instances[0]]: "1", [instances[1]]: "0" });
    await prometheus.untilFound("count by (instance) ({__name__=~'masterd_.+'}) > bool 10", {
      [instances[0]]: "1",
      [instances[1]]: "1",
    });
    const health = await until(
      () => prometheus.ruleHealth(),
      (health) => !health.includes("unknown"),
    );
    assert.ok(health.length > 10);
    assert.deepEqual([...new Set(health)], ["ok"]);
    const firing = 'max by (alertname) (ALERTS{alertstate="firing"})';
    await prometheus.untilFound(firing, {});
    await masters[0]!.kill();
    await prometheus.untilFound(leading, { [instances[1]]: "1" });
    await masters[1]!.kill();
    await prometheus.untilFound(firing, { MasterdNoLeader: "1" });
  },
);

/** Checks that a leader serves every metric used by an alert. */
async function assertKnownToRules(port: number): Promise<void> {
  const { values } = await until(
    () => scrape(port),
    ({ values }) => values.keys().some((key) => key.startsWith("masterd_finding")),
  );
  const served = new Set([...values.keys()].map((key) => key.replace(/\{.*/, "")));
  const rules = await Deno.readTextFile(RULES);
  const expressions = rules.replace(/^ *(#|- alert|summary|description).*$/gm, "");
  const used = new Set(expressions.match(/\bmasterd_\w+/g));
  assert.ok(used.size > 5);
  assert.deepEqual([...used].filter((name) => !served.has(name)), []);
}
