import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { fakeFlink } from "../support/flink/fake_flink.ts";
import { freePorts } from "../support/ports.ts";
import { ZooKeeperServer } from "../support/zookeeper_server.ts";
import { fullTest } from "../support/full_run.ts";

fullTest("clusters on one ZooKeeper stay apart", async (test) => {
  await using server = await ZooKeeperServer.start({ kind: "embedded" });
  await using first = await fakeFlink(server.address, { jobManagers: 1 });
  await using second = await fakeFlink(server.address, { jobManagers: 1 });
  const append = (path: string, line: string) => Deno.writeTextFile(path, line, { append: true });
  const pids = async (options = ""): Promise<string> => {
    const { jobManagers, taskManagers } = JSON.parse(
      await first.masterd(`status --json${options}`),
    );
    return [...jobManagers, ...taskManagers].map(({ supervisor }) => supervisor.pid).join();
  };
  await using stack = new AsyncDisposableStack();
  for (const flink of [first, second]) {
    await flink.write("conf/workers", "localhost");
    stack.defer(async () => void await flink.masterd("stop-cluster"));
  }
  assert.match(await first.masterd("start-cluster"), /cluster-id: is not set/);
  const before = await pids();

  await test.step("a second installation with the same ID is reported, and stops only itself", async () => {
    assert.match(await second.masterd("start-cluster", 75), /two clusters use the id \/default/);
    assert.match(await first.masterd("doctor", 1), /A standby, .* two clusters use the id/);
    assert.match(await first.masterd("rolling-restart", 1), /belongs to another cluster/);
    assert.match(await second.masterd("stop-cluster"), /not stopping .* of another cluster/);
    await first.masterd("status --wait 60");
    assert.equal(await pids(), before);
  });

  await test.step("a second configuration directory has its own files", async () => {
    await cp(`${first.home}/conf`, `${first.home}/two`, { recursive: true });
    await first.write("two/masters", `localhost:${freePorts(1)[0]}`);
    await append(`${first.home}/two/config.yaml`, "high-availability.cluster-id: /two\n");
    try {
      await first.masterd("start-cluster --flink . --config-dir two");
      const names = [...Deno.readDirSync(`${first.home}/log`)].map(({ name }) => name);
      assert.equal(names.filter((name) => /taskmanager.*command\.log$/.test(name)).length, 2);
      assert.equal(names.filter((name) => /^masterd-.*taskexecutor.*\.log$/.test(name)).length, 2);
      assert.doesNotMatch(await first.masterd("logs"), /\/two\b/);
    } finally {
      await first.masterd("stop-cluster --flink . --config-dir two");
    }
    await first.masterd("status --wait 60");
  });

  await test.step("with a file that Flink rejects, only stop-cluster stops a daemon", async () => {
    await append(`${first.home}/conf/config.yaml`, "jobmanager.memory.process.size: 2g\n");
    for (
      const command of ["check-config", "rolling-restart --force", "switchover", "start-cluster"]
    ) {
      assert.match(await first.masterd(command, 78), /config\.yaml:7: .*already set in line 5/);
    }
    assert.match(await first.masterd("status"), new RegExp(`\\b${before.split(",")[0]}\\b`));
  });
});
