import assert from "node:assert/strict";
import { globSync } from "node:fs";
import type { FlinkJob } from "../../src/flink/rest_api.ts";
import { until } from "../support/until.ts";
import { FlinkCluster, LIMITS, QUICK_JVMS } from "./flink_cluster.ts";

const SLOW = { ...LIMITS, intervalMs: 2000 };

Deno.test("doctor's advice lets the other jobs run if a file of one is lost or damaged", async (test) => {
  await using cluster = await FlinkCluster.prepare({ hosts: 1 });
  const storage = `${cluster.shared}/ha`;
  await cluster.configure([...QUICK_JVMS, "taskmanager.numberOfTaskSlots: 2"]);
  await cluster.masterd("start-cluster --wait=300");
  const doomed = await cluster.submit({ runsFile: `${cluster.shared}/other-runs` });
  const [graph] = globSync(`${storage}/default/submitted*`);
  const healthy = await cluster.submit();

  const recovers = async (id: string, damage: () => Promise<void>) => {
    await cluster.masterd("stop-cluster");
    await damage();
    await cluster.masterd("start-cluster || true");
    const text = await until(
      () => cluster.masterd("doctor || true"),
      (text) => text.includes(`masterd job dismiss ${id}`),
      SLOW,
    );
    console.log(text);
    await cluster.masterd(`job dismiss ${id}`);
    await cluster.run(/(?<=delete the file: ).*/.exec(text)?.[0] ?? "true");
    const jobs = await until<FlinkJob[]>(
      async () => JSON.parse(await cluster.masterd("status --json 2>/dev/null || true")).jobs ?? [],
      (jobs) => jobs.some(({ state }) => state === "RUNNING"),
      SLOW,
    );
    assert.deepEqual(jobs.map(({ id }) => id), [healthy]);
  };

  await test.step("a lost job graph", () => recovers(doomed, () => Deno.remove(graph!)));
  await test.step("an empty result", async () => {
    const [id, directory] = ["e".repeat(32), `${storage}/job-result-store/default`];
    await Deno.mkdir(directory, { recursive: true });
    await recovers(id, () => Deno.writeTextFile(`${directory}/${id}_DIRTY.json`, ""));
  });
});
