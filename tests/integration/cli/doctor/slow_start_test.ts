import assert from "node:assert/strict";
import { referencesIn } from "../../../../src/base/text/private_text.ts";
import type { Finding } from "../../../../src/diagnosis/rules/finding.ts";
import { until } from "../../../support/until.ts";
import type { LocalCluster } from "../../../support/daemons/local_cluster.ts";
import { PUBLISHED } from "../../../support/daemons/masterd_home.ts";
import { doctor, namesOf } from "../../../support/daemons/doctor.ts";
import { quickCluster } from "../quick_cluster.ts";
import { fullTest } from "../../../support/full_run.ts";

const CHECK = "exec: sh -c 'test -e recovered || { echo still recovering >&2; exit 1; }'";
const SLOW = "not ready after half of masterd.jobmanager.ready-timeout";
const ADVICE = /^If .* raise masterd.jobmanager.ready-timeout, and run `masterd apply`/;

async function recoveringCluster(): Promise<LocalCluster> {
  const cluster = await quickCluster({
    conf: `masterd.jobmanager.command: sleep 1000
masterd.jobmanager.ready: "${CHECK}"
masterd.jobmanager.ready-timeout: 1 h
`,
  });
  await Deno.writeTextFile(`${cluster.home.homeDir}/conf/workers`, "");
  return cluster;
}

async function writeTimeout({ home }: LocalCluster, time: string): Promise<void> {
  const file = `${home.homeDir}/conf/flink-conf.yaml`;
  await Deno.writeTextFile(
    file,
    (await Deno.readTextFile(file)).replace(/(?<=ready-timeout: ).*/, time),
  );
}

/** Doctor prints a reference and a note instead of the output if the master does not send that in time. */
async function verdictWithOutput(cluster: LocalCluster, name: string): Promise<Finding> {
  const { verdict } = await until(
    () => doctor(cluster),
    (found) => namesOf(found).includes(name) && referencesIn(found.verdict).size === 0,
  );
  return verdict;
}

Deno.test("doctor explains a start that was too slow", async () => {
  await using cluster = await recoveringCluster();
  const first = cluster.master(cluster.ports[0], "-D", "masterd.jobmanager.ready-timeout=1 s");
  await first.waitForLine((line) => /not ready in time.*its output: ⟦still recovering/.test(line));
  // While it is alone, it keeps trying.
  await first.waitForLine("no standby could serve");
  const second = cluster.master(cluster.ports[1]);
  await first.waitForLine("gave up leadership");
  const verdict = await verdictWithOutput(cluster, "command-failing");
  assert.match(verdict.sentence, /ready-timeout; last check: .* ⟦still recovering⟧\)$/);
  assert.match(verdict.advice!, ADVICE);

  await writeTimeout(cluster, "2 h");
  const { code, text } = await cluster.home.run("reload");
  assert.equal(code, 0, text);
  assert.match(text, new RegExp(`${second.pid} +applied: masterd.jobmanager.ready-timeout`));
});

fullTest("doctor explains a start that is slow", async () => {
  await using cluster = await recoveringCluster();
  await writeTimeout(cluster, "16 s");
  // A lone master repeats the start, so a doctor that misses one sees the next.
  await cluster.master(cluster.ports[0]).waitForLine(SLOW);
  const verdict = await verdictWithOutput(cluster, "slow-start");
  assert.match(verdict.sentence, /ready-timeout \(16 s\); last check: .* ⟦still recovering⟧$/);
  assert.match(verdict.advice!, ADVICE);
});

Deno.test("a reload extends a slow start", async () => {
  await using cluster = await recoveringCluster();
  await writeTimeout(cluster, "16 s");
  const master = cluster.master(cluster.ports[0]);
  await master.waitForLine(SLOW);
  const formerEnd = performance.now() + 8000;
  await writeTimeout(cluster, "1 h");
  // Unlike `masterd reload`, this starts no process, which can take long on a busy machine.
  master.signal("SIGHUP");
  await until(() => doctor(cluster), (found) => !namesOf(found).includes("slow-start"));
  await until(() => performance.now(), (now) => now > formerEnd + 500);
  await Deno.writeTextFile(`${cluster.home.homeDir}/recovered`, "");
  await master.waitForLine(PUBLISHED);
  assert.doesNotMatch(master.text, /command ended/);
});
