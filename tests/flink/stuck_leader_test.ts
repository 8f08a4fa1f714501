import assert from "node:assert/strict";
import type { Finding } from "../../src/diagnosis/rules/finding.ts";
import type { FlinkSnapshot } from "../../src/flink/snapshot.ts";
import { fakeFlink } from "../support/flink/fake_flink.ts";
import { until } from "../support/until.ts";
import { ZooKeeperServer } from "../support/zookeeper_server.ts";
import { fullTest } from "../support/full_run.ts";

fullTest(
  "a leader that does not answer for its jobs is reported, and replaced only on request",
  async () => {
    await using server = await ZooKeeperServer.start({ kind: "embedded" });
    await using flink = await fakeFlink(server.address, { jobManagers: 2 });
    await using stack = new AsyncDisposableStack();
    stack.defer(async () => void await flink.masterd("stop-cluster"));
    // The test reads both streams of doctor, which warns of a missing ID.
    await Deno.writeTextFile(
      `${flink.home}/conf/config.yaml`,
      "high-availability.cluster-id: /one\n",
      {
        append: true,
      },
    );
    await flink.masterd("start-cluster -D masterd.flink.unresponsive-timeout=15s");
    const leader = async () => {
      const status: FlinkSnapshot = JSON.parse(await flink.masterd("status --json --wait 120"));
      return status.jobManagers.find(({ role }) => role === "leader")!;
    };
    const { pid } = (await leader()).supervisor!;
    await flink.write(`stuck-${pid}`);

    const { verdict, jobManagers } = await until(
      async (): Promise<FlinkSnapshot & { verdict: Finding }> =>
        JSON.parse(await flink.masterd("doctor --json", 1)),
      ({ verdict }) => verdict.name === "jobmanager-stuck",
    );
    assert.equal(verdict.severity, "critical");
    assert.match(verdict.advice!, /`masterd switchover --force`/);
    assert.equal(jobManagers.find(({ role }) => role === "leader")!.supervisor!.pid, pid);
    assert.match(await flink.masterd("switchover", 1), /not answered for its jobs.* --force/);

    // This restarts the standby first, while the leader still hangs.
    await flink.masterd("rolling-restart --force");
    assert.notEqual((await leader()).supervisor!.pid, pid);
  },
);
