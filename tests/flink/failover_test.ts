import assert from "node:assert/strict";
import type { FlinkSnapshot } from "../../src/flink/snapshot.ts";
import { until } from "../support/until.ts";
import { ZooKeeperServer } from "../support/zookeeper_server.ts";
import { fakeFlink } from "../support/flink/fake_flink.ts";
import { fullStep, fullTest } from "../support/full_run.ts";

/** Each attempt starts a process. */
const POLL = { intervalMs: 1000 };

fullTest("commands say why they cannot act on a Flink", async () => {
  await using server = await ZooKeeperServer.start({ kind: "embedded" });
  await using flink = await fakeFlink(server.address);
  assert.match(await flink.masterd("pause", 1), /Flink elects its leader itself/);
  assert.match(await flink.masterd("apply", 1), /apply does not work with Flink/);
  assert.match(await flink.masterd("status --flink conf", 64), /not a Flink distribution/);
  assert.match(
    await flink.masterd("start-cluster -D high-availability.type=none", 78),
    /must be zookeeper/,
  );
  await Deno.remove(`${flink.home}/bin/java`);
  assert.match(await flink.masterd("start-cluster", 78), /Flink needs Java/);
  await server.kill();
  assert.match(
    await flink.masterd("doctor", 69),
    /^The state of the service is unknown.*\ncritical: ZooKeeper has no quorum/,
  );
  // Without its programs, the directory configures masterd, which does not support this storage.
  await Deno.remove(`${flink.home}/lib`, { recursive: true });
  assert.match(await flink.masterd("status", 78), /storageDir/);
});

Deno.test("with Flink 2, a leftover flink-conf.yaml is ignored", async () => {
  await using server = await ZooKeeperServer.start({ kind: "embedded" });
  await using flink = await fakeFlink(server.address);
  await flink.write("conf/flink-conf.yaml", "high-availability: none");
  await Deno.rename(
    `${flink.home}/lib/flink-dist-1.jar`,
    `${flink.home}/lib/flink-dist_2.12-1.14.6.jar`,
  );
  assert.match(await flink.masterd("status", 78), /flink-conf.yaml.*must be zookeeper/);
  await Deno.remove(`${flink.home}/lib/flink-dist_2.12-1.14.6.jar`);
  await flink.write("lib/flink-dist-2.3.0.jar");
  assert.match(await flink.masterd("status", 1), /No JobManager is running/);
  await Deno.remove(`${flink.home}/conf/config.yaml`);
  assert.match(await flink.masterd("status", 78), /migrate-config-file.sh/);
});

Deno.test("the systemd units of a Flink are used instead of background daemons", async () => {
  await using server = await ZooKeeperServer.start({ kind: "embedded" });
  await using flink = await fakeFlink(server.address);
  await flink.write("bin/sudo", "#!/bin/sh", 'shift; exec "$@"');
  await flink.write(
    "bin/systemctl",
    "#!/bin/sh",
    'case $1 in show) pwd ;; start | stop) echo "$*" >>calls ;; esac',
  );
  assert.match(await flink.masterd("start-cluster --wait=0.1", 75), /No JobManager is running/);
  await flink.masterd("stop-cluster");
  assert.deepEqual(
    (await Deno.readTextFile(`${flink.home}/calls`)).trim().split("\n"),
    ["start", "stop"].flatMap((verb) =>
      flink.ports.map((port) => `${verb} masterd-flink-jobmanager@${port}.service`)
    ),
  );
});

Deno.test("supervised JobManagers", async (test) => {
  await using server = await ZooKeeperServer.start({
    kind: "embedded",
    maxSessionTimeoutMs: 600_000,
  });
  await using flink = await fakeFlink(server.address);
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => void await flink.masterd("stop-cluster"));
  const queue = async () => {
    const { jobManagers }: FlinkSnapshot = JSON.parse(
      await flink.masterd("status --json --wait 120"),
    );
    return jobManagers.toSorted((one, other) => one.position! - other.position!);
  };
  assert.match(
    await flink.masterd("start-cluster -D masterd.flink.unresponsive-timeout=4s"),
    /leader +yes[^]*^counting[ -~]+ RUNNING/m,
  );

  await test.step("a frozen leader is killed and restarted, and its session is closed", async () => {
    const [leader] = await queue();
    Deno.kill(leader!.supervisor!.pid!, "SIGSTOP");
    const last = (await queue()).at(-1)!;
    assert.equal(last.name, leader!.name);
    assert.match(last.supervisor!.lastExit!, /^killed after 4 s/);
  });
  await test.step("a switchover needs --force without a checkpoint, and reaches the last standby", async () => {
    const { name } = (await queue()).at(-1)!;
    assert.match(await flink.masterd(`switchover ${name}`, 1), /has no checkpoint/);
    await flink.masterd(`switchover ${name} --force`);
    assert.equal((await queue())[0]!.name, name);
  });
  await fullStep(test, "a REST API that denies access is reported", async () => {
    await flink.write("deny");
    assert.match(await flink.masterd("doctor", 1), /REST API: .* HTTP status 401/);
    await Deno.remove(`${flink.home}/deny`);
  });
  await test.step("the JobManager and its session end with a killed supervisor", async () => {
    const [leader, next] = await queue();
    const [, pid] = new RegExp(`${leader!.port} is one of them \\(pid: (\\d+)`).exec(
      await flink.masterd("start-cluster"),
    )!;
    Deno.kill(Number(pid), "SIGKILL");
    await until(() => flink.masterd("leader"), (text) => text.endsWith(`:${next!.port}`), POLL);
    await until(
      () => flink.masterd("doctor", 1),
      (text) => text.includes("Run `masterd start-cluster`"),
      POLL,
    );
  });
});
