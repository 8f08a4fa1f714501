import assert from "node:assert/strict";
import { connect } from "#zookeeper";
import { latchQueue } from "../../src/election/latch_order.ts";
import { electionLayout } from "../../src/election/layout.ts";
import type { FlinkSnapshot } from "../../src/flink/snapshot.ts";
import { promtool } from "../support/promtool.ts";
import { freePorts } from "../support/ports.ts";
import { until } from "../support/until.ts";
import { ZooKeeperServer } from "../support/zookeeper_server.ts";
import { fakeFlink } from "../support/flink/fake_flink.ts";
import { fullStep } from "../support/full_run.ts";

const TOKEN = "0123456789abcdef";

Deno.test("check-config shows only what applies to Flink", async () => {
  await using flink = await fakeFlink("localhost:2181", { hasMemory: false });
  for (const command of ["check-config", "start-cluster"]) {
    assert.match(await flink.masterd(command, 78), /jobmanager.memory.process.size: is missing/);
  }
  const text = await flink.masterd("check-config -D jobmanager.memory.process.size=1g");
  assert.match(
    text,
    /^high-availability.storageDir: gs:\/\/only\/for\/flink +# conf\/config.yaml:3$/m,
  );
  assert.match(text, /^heartbeat.interval: \d+ +# masterd/m);
  assert.match(text, /^masterd.flink.lease: 8 s +# default; no lease, because conf\/masters has/m);
  assert.doesNotMatch(text, /^# .*lease|masterd.jobmanager|failsafe|no effect/m);
  assert.match(text, /warning: .*a job of bin.flink run that fails loses its state/);
  assert.doesNotMatch(text, /warning: (?!execution.checkpointing|.*cluster-id: is not set)/);
});

Deno.test("check-config compares Flink's zoo.cfg with the quorum, unless it is the stock file", async () => {
  await using flink = await fakeFlink("zk1:2181,zk2:2181");
  const stock = ["tickTime=2000", "initLimit=10", "syncLimit=5", "clientPort=2181"];
  await flink.write("conf/zoo.cfg", ...stock, "server.1=localhost:2888:3888");
  assert.doesNotMatch(await flink.masterd("check-config"), /warning: .*zoo\.cfg/);
  await flink.write("conf/zoo.cfg", ...stock, "dataDir=/run/zk", "server.1=zk1", "server.2=kz2");
  const text = await flink.masterd("check-config");
  for (const warning of [/two servers vote/, /kz2:2181 is not in/, /run.zk is a temporary/]) {
    assert.match(text, warning);
  }
});

Deno.test("the status port of Flink's supervisors", async (test) => {
  await using server = await ZooKeeperServer.start({ kind: "embedded" });
  await using flink = await fakeFlink(server.address, { jobManagers: 2 });
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => void await flink.masterd("stop-cluster"));
  const ports = freePorts(2);
  await Deno.writeTextFile(`${flink.home}/tokens`, `monitoring read ${TOKEN}\n`, { mode: 0o600 });
  const settings = [
    `masterd.flink.status-port: "${ports}"`,
    "masterd.token-file: tokens",
    "masterd.anonymous-read: false",
    "execution.checkpointing.dir: checkpoints",
  ];
  await Deno.writeTextFile(`${flink.home}/conf/config.yaml`, `${settings.join("\n")}\n`, {
    append: true,
  });
  const get = async (port: number, path: string, token = TOKEN) => {
    const headers: HeadersInit = token ? { authorization: `Bearer ${token}` } : {};
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers });
    return { status: response.status, text: await response.text() };
  };
  const codes = (path: string) =>
    Promise.all(ports.map(async (port) => (await get(port, path, "")).status));
  const answer = (path: string, expected: number[]) =>
    until(() => codes(path), (now) => `${now}` === `${expected}`);
  const measures = (name: string) =>
    until(
      () => get(ports[0]!, "/metrics"),
      ({ text }) => text.includes(`masterd_finding{name="${name}"`),
    );
  const script = await Deno.readTextFile(`${flink.home}/bin/jobmanager.sh`);

  await test.step("a crash loop ends start-cluster, and has the same cause everywhere", async () => {
    await flink.write(
      "bin/jobmanager.sh",
      "#!/bin/sh",
      "echo 'Caused by: a.BadException: no memory'",
      "exit 1",
    );
    assert.match(
      await flink.masterd("start-cluster --wait=600", 75),
      /Repeated crashes of JobManager .*: ⟦BadException: no memory⟧/,
    );
    await measures("jobmanagers-crashing");
    const { verdict } = JSON.parse((await get(ports[0]!, "/api/v1/status")).text);
    assert.match(verdict.sentence, /BadException: no memory/);
    // One crash loop ends start-cluster. The other JobManager may still be in its first run, for
    // which the advice about the firewall is correct. The next steps need both loops.
    await until(
      () => flink.masterd("status --json", 1),
      (text) => text.match(/"crashLoop"/g)?.length === 2,
      { intervalMs: 1000 },
    );
    assert.doesNotMatch(await flink.masterd("doctor", 1), /firewall/);
    assert.deepEqual([await codes("/live"), await codes("/ready")], [[200, 200], [503, 503]]);
    assert.deepEqual(await codes("/findings/jobs-failed"), [200, 200]);
  });
  await fullStep(test, "the next start has its own options and its own cause", async () => {
    await flink.write(
      "bin/jobmanager.sh",
      "#!/bin/sh",
      `echo "Caused by: a.BadException: $(echo "$@" | grep -o try=2)"`,
      "exit 1",
    );
    const text = await flink.masterd("start-cluster --wait=600 -D try=2", 75);
    assert.match(text, /BadException: try=2/);
    assert.doesNotMatch(text, /no memory/);
  });
  await test.step("after the fix, it shows the roles, and needs a token for the rest", async () => {
    await flink.write("bin/jobmanager.sh", script);
    await flink.masterd("start-cluster");
    const { jobManagers }: FlinkSnapshot = JSON.parse(await flink.masterd("status --json"));
    assert.deepEqual(jobManagers.map(({ supervisor }) => supervisor!.statusPort), ports);
    await answer("/ready", [200, 200]);
    for (const wanted of ["leader", "standby"]) {
      await answer(`/${wanted}`, jobManagers.map(({ role }) => role === wanted ? 200 : 503));
    }
    for (const path of ["/metrics", "/api/v1/status"]) {
      assert.deepEqual(await codes(path), [401, 401]);
    }
    const checked = await promtool(["check", "metrics"], (await measures("well")).text);
    assert.equal(checked.code, 0, checked.text);
  });
  await test.step("deleted reports return", async () => {
    await using zk = await connect(server.address, { signal: AbortSignal.timeout(60_000) });
    const parent = "/flink/default/masterd-supervisors";
    for (const name of (await zk.getChildren(parent)).children) {
      await zk.delete(`${parent}/${name}`);
    }
    await until(() => zk.getChildren(parent), ({ children }) => children.length === 2);
  });
  await fullStep(test, "a JobManager whose node was deleted is restarted", async () => {
    await using zk = await connect(server.address, { signal: AbortSignal.timeout(60_000) });
    const { latch } = electionLayout("/flink/default");
    const standby = async () => {
      const { jobManagers }: FlinkSnapshot = JSON.parse(
        await flink.masterd("status --json --wait 120"),
      );
      return jobManagers.find(({ role }) => role === "standby")!;
    };
    const { port } = await standby();
    await flink.masterd(
      `flink-daemon restart jobmanager --host localhost --instance ${port} -D masterd.flink.unresponsive-timeout=4s`,
    );
    await standby();
    await zk.delete(`${latch}/${latchQueue((await zk.getChildren(latch)).children).candidates[1]}`);
    assert.match((await standby()).supervisor!.lastExit!, /^killed after 4 s outside the election/);
  });
  await fullStep(test, "a standby with a directory of its own is not ready", async () => {
    const { jobManagers }: FlinkSnapshot = JSON.parse(await flink.masterd("status --json"));
    const { port } = jobManagers.find(({ role }) => role === "standby")!;
    await flink.masterd(
      `flink-daemon restart jobmanager --host localhost --instance ${port} -D execution.checkpointing.dir=own`,
    );
    assert.match(
      await flink.masterd("start-cluster --wait=600", 75),
      /do not share execution.checkpointing.dir/,
    );
    await measures("storage-not-shared");
    await answer("/ready", jobManagers.map(({ role }) => role === "leader" ? 200 : 503));
  });
});
