import assert from "node:assert/strict";
import { ENDLESS_RESTARTS, FlinkCluster, QUICK_JVMS } from "./flink_cluster.ts";

const KILLS = 20;

Deno.test("supervised daemons have the files that Flink's scripts give them, and leave none", async (test) => {
  await using cluster = await FlinkCluster.prepare({ hosts: 1 });
  await cluster.configure([...QUICK_JVMS, ...ENDLESS_RESTARTS, "taskmanager.compute.numa: true"]);
  await cluster.configure(
    (text) => text.replace("%x - %m", "%x - own layout: %m"),
    "log4j.properties",
  );
  // numactl reads the nodes there.
  await cluster.hosts[0]!.root("sh", "-c", "mkdir /sys && mount -t sysfs sysfs /sys");
  // Without the shared storage, which is mounted below /tmp.
  const temporaryBytes = async () =>
    Number(
      await cluster.run(
        "find /tmp -xdev -type f -printf '%s\\n' | awk '{ sum += $1 } END { print sum + 0 }'",
      ),
    );
  const emptyBytes = await temporaryBytes();

  assert.match(await cluster.masterd("start-cluster"), /taskmanager.compute.numa: .*conf\/workers/);
  await cluster.submit();
  await test.step("the web UI shows the output, and the log in the layout of log4j.properties", async () => {
    const { leader, taskManagers } = await cluster.settled();
    const get = (path: string) => cluster.run(`curl -fsS ${leader!.address}/${path}`);
    const worker = `taskmanagers/${taskManagers[0]!.id}`;
    const output = await get(`${worker}/stdout`);
    assert.match(output, /^0\n1\n2\n/m);
    assert.doesNotMatch(output, / INFO /);
    assert.match(await get("jobmanager/stdout"), /Starting standalonesession/);
    for (const daemon of [worker, "jobmanager"]) {
      assert.match(await get(`${daemon}/log`), /own layout: /);
    }
  });
  await test.step("the TaskManager is bound to a NUMA node", async () => {
    const [pid] = cluster.pids("taskmanager");
    assert.match(await Deno.readTextFile(`/proc/${pid}/numa_maps`), / bind:\d/);
  });
  await test.step(`the temporary files after ${KILLS} kills of the leader and the TaskManager in turn are those after two`, async () => {
    const sizes: number[] = [];
    for (let kill = 1; kill <= KILLS; kill++) {
      const ms = await cluster.resumesAfter((status) => {
        if (kill % 2 === 0) cluster.signalLeader(status, "SIGKILL");
        else Deno.kill(cluster.pids("taskmanager")[0]!, "SIGKILL");
      });
      console.log(`kill ${kill}: the job has resumed after ${ms} ms`);
      if (kill !== 2 && kill !== KILLS) continue;
      await cluster.settled();
      sizes.push(await temporaryBytes());
    }
    console.log(`after 2 kills: ${sizes[0]} bytes, after ${KILLS}: ${sizes[1]} bytes`);
    assert.ok(sizes[0]! > emptyBytes && sizes[1]! <= sizes[0]!);
  });
  await test.step("a stop leaves none", async () => {
    await cluster.masterd("stop-cluster");
    assert.ok(
      await temporaryBytes() <= emptyBytes,
      await cluster.run("find /tmp -xdev -type f -ls"),
    );
  });
});
