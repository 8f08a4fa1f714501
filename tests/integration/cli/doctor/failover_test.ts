import assert from "node:assert/strict";
import type { FailoverStatus } from "../../../../src/api/cluster_document.ts";
import { doctor, doctorFinds, namesOf } from "../../../support/daemons/doctor.ts";
import { LocalCluster } from "../../../support/daemons/local_cluster.ts";
import { until } from "../../../support/until.ts";
import { quickKind } from "../../../support/zookeeper_kind.ts";

/** Waits until all reports have this state, and returns their common answer. */
async function commonAnswer(
  cluster: LocalCluster,
  state: FailoverStatus["state"],
): Promise<FailoverStatus> {
  const json = async (command: string) =>
    JSON.parse((await cluster.home.run(command, "--json")).text);
  const readers: (() => Promise<FailoverStatus | undefined>)[] = [
    async () => (await doctor(cluster)).failover,
    async () => (await json("status")).failover,
    async () => (await json("clusters")).clusters[0].failover,
    ...cluster.ports.map((port) => async () => (await cluster.document(port)).failover),
  ];
  // Polling over HTTP starts no process.
  await until(
    () => cluster.document(cluster.ports[1]),
    ({ failover }) => failover?.state === state,
  );
  const [first, ...others] = await Promise.all(
    readers.map((read) => until(read, (failover) => failover?.state === state)),
  );
  for (const other of others) assert.deepEqual(other, first);
  for (const port of cluster.ports) {
    await until(
      async () => await (await cluster.fetch(port, "/metrics")).text(),
      (text) =>
        text.includes(`masterd_failover_state{state="${state}"} 1`) &&
        text.includes(`masterd_failover_standbys ${first!.masters.length}`),
    );
  }
  return first!;
}

Deno.test("with the only standby in maintenance, no report promises a failover, and a crash names the remedy", async () => {
  await using cluster = await LocalCluster.create({
    server: { kind: quickKind },
    conf: "masterd.jobmanager.command: sleep 600\n",
  });
  const { leader } = await cluster.start();
  const [, standby] = cluster.names;
  assert.deepEqual((await commonAnswer(cluster, "ready")).masters, [standby]);

  await cluster.operate(`maintenance on ${standby}`);
  const { sentence } = await commonAnswer(cluster, "planned");
  const { code, isWell, verdict } = await doctorFinds(cluster, "well");
  assert.deepEqual([code, isWell], [0, true]);
  assert.doesNotMatch(verdict.sentence, /All is well/);
  assert.ok(verdict.sentence.includes(sentence), verdict.sentence);
  assert.ok(verdict.advice!.includes(`masterd maintenance off ${standby}`), verdict.advice!);
  await cluster.operate("status");

  await leader.kill();
  await until(
    () => cluster.document(cluster.ports[1]),
    ({ verdict }) => verdict.name === "maintenance-without-leader",
  );
  const after = await doctorFinds(cluster, "maintenance-without-leader");
  assert.deepEqual(namesOf(after), ["maintenance-without-leader", "masters-missing"]);
  await cluster.operate(/`masterd (maintenance off \S+)`/.exec(after.verdict.advice!)![1]!);
  await cluster.untilStatus(cluster.ports[1], ({ role }) => role === "leader");
});
